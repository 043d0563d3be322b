// Projections of find, findAndModify and the simple forms of $project: inclusion, exclusion, computed fields, $slice,
// $elemMatch, the positional `$` and $meta. The find command handles {$meta: "sortKey"} itself.
#ifndef SHARDLET_QUERY_PROJECTION_H
#define SHARDLET_QUERY_PROJECTION_H

#include "common/query/match/match.h"

struct projection;

// Parses a projection. If `find` is set, it follows the rules of find, which allow the positional `$`, $slice and
// $elemMatch, and in which {} keeps all fields. Otherwise it follows those of $project. `m` is the query for `$`, and
// it may be NULL. Errors include Location31253 and 31254 for mixing inclusion and exclusion, and 31249 and 31250 for
// path collisions.
[[nodiscard]] struct projection *projection_parse(struct arena *a, const bson_t *spec, bool find, const struct match *m,
                                                  const struct match_options *o, struct error *err);
// Appends the projected fields to *out (initialised, empty).
[[nodiscard]] bool projection_apply(const struct projection *p, struct arena *scratch, const bson_t *doc, bson_t *out,
                                    struct error *err);
// Returns true if the projection has a positional `$`, which refers to the document that the query matched.
bool projection_is_positional(const struct projection *p);
// Returns true if the projection has expressions or conditions, whose evaluation may take long.
bool projection_evaluates(const struct projection *p);
// Returns true if the projection needs only fields of `pattern`, so that an index can cover the query.
bool projection_covered_by(const struct projection *p, const bson_t *pattern);

#endif
