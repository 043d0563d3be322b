// Views: collections of the catalog that have neither files nor indexes, but {viewOn, pipeline, collation} among their
// options. The database's primary shard has them all.
#ifndef SHARDLET_NODE_VIEWS_H
#define SHARDLET_NODE_VIEWS_H

#include "common/node/node.h"
#include "common/query/pipeline/view_query.h"

// Returns true if `ns` is not a view. Otherwise sets the error that tells a reader how the view resolves (view_error()).
bool views_redirect(struct arena *a, struct store *s, const char *ns, struct error *err);

// Whether `ns` can have these options, which have viewOn: its pipeline, and what it leads to. err GraphContainsCycle,
// ViewDepthLimitExceeded, OptionNotSupportedOnView, what parsing the pipeline says.
bool view_check(struct arena *a, struct store *s, const char *ns, const bson_t *options, struct error *err);

// Runs a command that reads; on a view, for a client that is connected to this member, it is done by an aggregate.
bool views_run(struct request *r, bson_t *reply, struct error *err,
               bool (*run)(struct request *r, bson_t *reply, struct error *err));

// <db>.system.views: a document for each view, as MongoDB keeps them.
bool views_is_list(const char *ns);
size_t views_list(struct arena *a, struct store *s, const char *ns, const bson_t ***docs);

#endif
