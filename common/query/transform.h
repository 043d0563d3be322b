// The stages that transform each document: $project, $addFields and $set, $unset, $replaceRoot and $replaceWith. Both
// aggregations and update pipelines use them.
#ifndef SHARDLET_QUERY_TRANSFORM_H
#define SHARDLET_QUERY_TRANSFORM_H

#include "common/query/expression/expression.h"

struct transform;

bool transform_is_stage(const char *name);
[[nodiscard]] struct transform *transform_parse(struct arena *a, const char *stage, const bson_value_t *spec,
                                                struct variables *vars, struct error *err);
// Returns NULL if the stage replaces the whole document.
const struct projection *transform_projection(const struct transform *t);
// Transforms a document. *out is allocated from `scratch`.
[[nodiscard]] bool transform_apply(const struct transform *t, struct arena *scratch, const bson_t *doc,
                                   const bson_t **out, struct error *err);
// Works like transform_apply(). A projection takes the unchanged fields from `passed_on`, which is `doc` or a part of it.
// If `depth_is_checked` is true, the caller guarantees that `doc` nests within DOC_MAX_RESULT_DEPTH.
[[nodiscard]] bool transform_apply_part(const struct transform *t, struct arena *scratch, const bson_t *doc,
                                        const bson_t *passed_on, bool depth_is_checked, const bson_t **out,
                                        struct error *err);

#endif
