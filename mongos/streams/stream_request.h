// Checks and explains the request for a change stream on a router.
#ifndef SHARDLET_MONGOS_STREAM_REQUEST_H
#define SHARDLET_MONGOS_STREAM_REQUEST_H

#include "common/service/streams/spec.h"

// Like stream_spec_parse(), but rejects the options that only replica set members support.
[[nodiscard]] bool stream_request_parse(struct request *r, struct arena *a, const bson_t *stages,
                                        struct stream_spec *out, struct error *err);
// Explains the change stream of the aggregate `command`, whose pipeline is `stages`.
[[nodiscard]] bool stream_request_explain(struct request *r, const bson_t *command, const bson_t *stages, bson_t *reply,
                                          struct error *err);

#endif
