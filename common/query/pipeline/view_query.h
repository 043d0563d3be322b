// Reads views. An error carries the view's definition, and the command is then rewritten as an aggregate on the
// underlying collection. Routers and members share this code.
#ifndef SHARDLET_QUERY_VIEW_QUERY_H
#define SHARDLET_QUERY_VIEW_QUERY_H

#include <bson/bson.h>

#include "common/base/arena.h"
#include "common/base/error.h"

struct resolved_view {     // a view that is resolved through all intermediate views to a collection
  const char *ns;          // the namespace of that collection
  const bson_t *pipeline;  // an array of stages
  const bson_t *collation; // NULL = simple
};

// Sets CommandOnShardedViewNotSupportedOnMongod with {resolvedView: {ns, pipeline, collation}}, and returns false.
[[nodiscard]] bool view_error(struct error *err, struct arena *a, const char *view, const struct resolved_view *v);
// Returns true if `err` is the error of view_error(). *out is allocated from `a`.
bool view_of_error(struct arena *a, const struct error *err, struct resolved_view *out);

// Rewrites a find, count, distinct or aggregate as an aggregate on the view's collection. An explain of such a command
// becomes an explain of the aggregate. Fails with OptionNotSupportedOnView if the command has a different collation,
// and with InvalidPipelineOperator for an option that only collections support.
[[nodiscard]] bool view_command(struct arena *a, const bson_t *command, const struct resolved_view *v,
                                const bson_t **out, struct error *err);
// Builds the command's reply from that of the aggregate. For find and aggregate, the cursor gets the view's namespace.
void view_reply(const bson_t *command, const char *view, const bson_t *aggregated, bson_t *reply);

#endif
