// Reading a view: the error that says what a namespace stands for, and the commands on it as aggregates on its
// collection. Routers and members do the same with them.
#ifndef SHARDLET_QUERY_VIEW_QUERY_H
#define SHARDLET_QUERY_VIEW_QUERY_H

#include <bson/bson.h>

#include "common/base/arena.h"
#include "common/base/error.h"

struct resolved_view {     // down to a collection, through all views between
  const char *ns;          // the collection's
  const bson_t *pipeline;  // an array of stages
  const bson_t *collation; // NULL = simple
};

// CommandOnShardedViewNotSupportedOnMongod, with {resolvedView: {ns, pipeline, collation}}. Returns false.
bool view_error(struct error *err, struct arena *a, const char *view, const struct resolved_view *v);
// Whether err is that one. *out lives in `a`.
bool view_of_error(struct arena *a, const struct error *err, struct resolved_view *out);

// {aggregate: the collection, pipeline...} for a find, count, distinct or aggregate. err OptionNotSupportedOnView: with
// another collation; InvalidPipelineOperator: an option that only collections have. For an explain of such a command,
// the result is an explain of the aggregate.
bool view_command(struct arena *a, const bson_t *command, const struct resolved_view *v, const bson_t **out,
                  struct error *err);
// What the command answers, from the aggregate's reply: of find and aggregate the cursor under the view's name.
void view_reply(const bson_t *command, const char *view, const bson_t *aggregated, bson_t *reply);

#endif
