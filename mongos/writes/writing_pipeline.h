// $merge and $out on a router (common/service/aggregation/writer.h): it gives the commands to itself.
#ifndef SHARDLET_MONGOS_WRITING_PIPELINE_H
#define SHARDLET_MONGOS_WRITING_PIPELINE_H

#include "common/query/pipeline/writing.h"
#include "mongos/router.h"

// Runs the request's pipeline, of which w is the last stage. Appends an empty cursor.
bool run_writing_pipeline(struct request *r, const struct writing_stage *w, bson_t *reply, struct error *err);

#endif
