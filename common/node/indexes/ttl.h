// The TTL monitor deletes expired documents. A document has expired if its date in a TTL index is at least
// expireAfterSeconds in the past.
//
// The primary starts a pass over all TTL indexes every ttlMonitorSleepSecs, unless ttlMonitorEnabled is off.
//
// Invariants
// - The monitor uses the delete command, with the same version check as a routed request. It therefore deletes only
//   documents that this shard owns, it never writes during a critical section, and a running migration transfers its
//   deletions to the recipient.
// - The step that deletes a document checks again that the document has expired.
#ifndef SHARDLET_NODE_TTL_H
#define SHARDLET_NODE_TTL_H

#include "common/node/node.h"

#define EXPIRY_FIELD "$_expiry" // marks the monitor's delete commands

struct ttl_monitor *ttl_monitor_new(struct node *n); // also adds the monitor's parameters to the node
void ttl_monitor_free(struct ttl_monitor *m);        // NULL is allowed
void ttl_monitor_start(struct ttl_monitor *m);       // Starts a background fiber, which node_stop() ends.

// Runs the command _shardletExpire: one pass, also if ttlMonitorEnabled is off. Replies with the count `deleted`.
[[nodiscard]] bool ttl_run_expire(struct request *r, bson_t *reply, struct error *err);

void ttl_monitor_status(const struct ttl_monitor *m, bson_t *metrics); // serverStatus.metrics.ttl

// Converts an index's expireAfterSeconds to the stored value. Fails with InvalidOptions if it is not a number or is
// negative. A value above INT32_MAX is reduced to that limit if `clamp` is set, and rejected otherwise.
[[nodiscard]] bool ttl_seconds(const bson_value_t *v, bool clamp, int32_t *out, struct error *err);

#endif
