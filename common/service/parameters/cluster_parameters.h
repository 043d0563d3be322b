// Settings of a whole cluster or replica set. Each parameter that was set is a document in config.clusterParameters.
// Routers and members both read and write these documents with commands that they send to themselves.
#ifndef SHARDLET_SERVICE_CLUSTER_PARAMETERS_H
#define SHARDLET_SERVICE_CLUSTER_PARAMETERS_H

#include "common/service/requests/command.h"

#define CLUSTER_PARAMETERS "clusterParameters"
#define CHANGE_STREAM_OPTIONS "changeStreamOptions"
#define DEFAULT_MAX_TIME "defaultMaxTimeMS"

// These functions implement getClusterParameter and setClusterParameter. `time` is the current cluster time.
[[nodiscard]] bool cluster_parameters_get(struct dispatcher *d, struct request *r, bson_t *reply, struct error *err);
[[nodiscard]] bool cluster_parameter_set(struct dispatcher *d, struct request *r, uint64_t time, struct error *err);

// Returns the milliseconds in the stored defaultMaxTimeMS, or 0 if there is no limit. `stored` is NULL if the parameter
// was never set.
int64_t default_max_time_of(const bson_t *stored);
// Limits a client's read that has no maxTimeMS, unless the client may bypass the default. May yield.
void default_max_time_apply(int64_t ms, struct request *r);

// A pre-image is a part of its entry in the Raft log, so it cannot be removed by itself. A stream omits it instead if the
// entry's wall time is before the result of this function, which is 0 if nothing has expired. `stored` is the document of
// changeStreamOptions, or NULL. Does not yield.
int64_t images_expired_before_ms(const bson_t *stored);
// Returns the document that replaces `stored` when the options become `wanted`. Its field expiredBefore keeps expired
// pre-images from returning under a longer expiry. Either argument may be NULL, and the result is `stored` itself if
// nothing changes. Does not yield.
const bson_t *change_stream_options_after(struct arena *a, const bson_t *stored, const bson_t *wanted);

#endif
