// The code that is shared by the stages that read other collections. It is internal to the pipeline's stages.
#ifndef SHARDLET_QUERY_FOREIGN_H
#define SHARDLET_QUERY_FOREIGN_H

#include "common/query/pipeline/pipeline_internal.h"

const struct pipeline_host *stage_host(const struct stage *s);
// The values of the variables that the stage's pipeline sees; may be NULL.
const bson_t *stage_let(const struct stage *s);

// Validates a sub-pipeline of `stage` by parsing it. `variables` adds names to the existing variables, and its values
// are ignored.
bool stage_check_sub_pipeline(struct stage_parser *p, const char *stage, const bson_t *stages, const bson_t *variables);
// Reads the option `name` of `stage`, which names a collection of the same database.
bool stage_take_collection(struct stage_parser *p, const char *stage, const char *name, const bson_value_t *v,
                           const char **to);
// Checks that the string `path` is a valid field path. The fields of a DBRef are allowed.
[[nodiscard]] bool stage_check_path(const bson_value_t *path, struct error *err);
// Whether a sub-pipeline begins with $documents and needs no collection.
bool stages_make_documents(const bson_t *stages);
// Returns true if the stages, or a part of a stage, contain $sample, $sampleRate or $rand.
bool stages_are_random(const bson_t *stages);
// Returns false if they are random, or if they contain a script or $meta, which can be random too.
bool stages_are_repeatable(const bson_t *stages);

// Returns the pipeline [{$match: filter}].
const bson_t *match_stages(struct arena *a, const bson_t *filter);
// Returns a copy of the stages with {$match: filter} at the end.
const bson_t *stages_with_match(struct arena *a, const bson_t *stages, const bson_t *filter);

#endif
