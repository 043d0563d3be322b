// Deletes documents whose time has come: those with a date in a TTL index that is expireAfterSeconds ago or longer.
//
// A pass over all such indexes begins every ttlMonitorSleepSecs, on the primary alone, unless ttlMonitorEnabled is off.
//
// Invariants
// - Documents go by the delete command, with a placement check as a router's: only those that this shard owns, never
//   in a range's critical section, and a range on its way to another shard takes the deletion along.
// - Whether a document has expired is decided again in the step that deletes it.
#ifndef SHARDLET_NODE_TTL_H
#define SHARDLET_NODE_TTL_H

#include "common/node/node.h"

#define EXPIRY_FIELD "$_expiry" // marks the monitor's delete commands

struct ttl_monitor *ttl_monitor_new(struct node *n); // adds its parameters
void ttl_monitor_free(struct ttl_monitor *m);        // NULL is allowed
void ttl_monitor_start(struct ttl_monitor *m);       // a fiber of the node's, which node_stop() ends

// Runs the command _shardletExpire: one pass, also if ttlMonitorEnabled is off. Replies with the count `deleted`.
bool ttl_run_expire(struct request *r, bson_t *reply, struct error *err);

void ttl_monitor_status(const struct ttl_monitor *m, bson_t *metrics); // serverStatus.metrics.ttl

// An index's expireAfterSeconds as it is kept. err InvalidOptions: no number, negative, or (unless what is above it
// becomes it) above INT32_MAX.
bool ttl_seconds(const bson_value_t *v, bool clamp, int32_t *out, struct error *err);

#endif
