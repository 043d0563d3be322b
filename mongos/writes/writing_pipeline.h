// $merge and $out on a router (common/service/aggregation/writer.h). The router sends the resulting commands to itself.
#ifndef SHARDLET_MONGOS_WRITING_PIPELINE_H
#define SHARDLET_MONGOS_WRITING_PIPELINE_H

#include "common/query/pipeline/writing.h"
#include "mongos/router.h"

// Runs the request's pipeline, whose last stage is `w`. Appends an empty cursor.
[[nodiscard]] bool run_writing_pipeline(struct request *r, const struct writing_stage *w, bson_t *reply,
                                        struct error *err);

#endif
