// What is asked of a change stream on a router, and how it would be answered.
#ifndef SHARDLET_MONGOS_STREAM_REQUEST_H
#define SHARDLET_MONGOS_STREAM_REQUEST_H

#include "common/service/streams/spec.h"

// As stream_spec_parse(), but refuses what only members give.
bool stream_request_parse(struct request *r, struct arena *a, const bson_t *stages, struct stream_spec *out,
                          struct error *err);
// The explain command, of this aggregate command with these stages.
bool stream_request_explain(struct request *r, const bson_t *command, const bson_t *stages, bson_t *reply,
                            struct error *err);

#endif
