// Views. A view is a catalog entry without files or indexes, whose options are {viewOn, pipeline, collation}. The
// database's primary shard stores all its views.
#ifndef SHARDLET_NODE_VIEWS_H
#define SHARDLET_NODE_VIEWS_H

#include "common/node/node.h"
#include "common/query/pipeline/view_query.h"

// Returns true if `ns` is not a view. Otherwise sets the error that tells a reader how the view resolves (view_error()).
[[nodiscard]] bool views_redirect(struct arena *a, struct store *s, const char *ns, struct error *err);

// Checks that `ns` can be a view with these options, which include viewOn. It checks the pipeline and all views that
// the definition refers to. Fails with GraphContainsCycle, ViewDepthLimitExceeded, OptionNotSupportedOnView or an error
// of the pipeline's parser.
[[nodiscard]] bool view_check(struct arena *a, struct store *s, const char *ns, const bson_t *options,
                              struct error *err);

// Runs a read command. If a directly connected client reads a view, the command is executed as an aggregation.
[[nodiscard]] bool views_run(struct request *r, bson_t *reply, struct error *err,
                             bool (*run)(struct request *r, bson_t *reply, struct error *err));

// These functions serve <db>.system.views, which has a document for each view, as in MongoDB.
bool views_is_list(const char *ns);
size_t views_list(struct arena *a, struct store *s, const char *ns, const bson_t ***docs);

#endif
