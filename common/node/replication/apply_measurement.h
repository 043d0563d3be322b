// The operations of applyOps on a time series collection.
//
// An _id does not identify a measurement. The oplog entry of an update or a delete therefore also has the measurement's
// time, its meta field and its time_series_hash(). Measurements that agree in all four count as one.
//
// A replay can begin on a later state of the collection. An insert therefore ensures that a measurement exists, a delete
// that it does not, and an update does both. The last entry about a measurement then decides, whatever the first state was.
#ifndef SHARDLET_NODE_APPLY_MEASUREMENT_H
#define SHARDLET_NODE_APPLY_MEASUREMENT_H

#include "common/query/time_series.h"
#include "common/service/requests/oplog_operation.h"

// Runs a command of applyOps, and reports a write error as the command's error. *reply lives in the operation's arena.
typedef bool (*replay_command_fn)(struct request *r, const char *db, const bson_t *command, bson_t **reply,
                                  struct error *err);

// Applies an insert, an update or a delete. Sets *again if another client has changed the measurement meanwhile. May yield.
[[nodiscard]] bool apply_measurement(struct request *r, const struct oplog_operation *o,
                                     const struct time_series *series, replay_command_fn run, bool *again,
                                     struct error *err);

#endif
