// The fields that describe faults in events and in the rows of `shardlet status`. No function yields.
#ifndef SHARDLET_OBSERVER_FAULT_FIELDS_H
#define SHARDLET_OBSERVER_FAULT_FIELDS_H

#include "common/bson/doc.h"

// Updates *kept, which the caller owns, with a daemon's reply to _shardletFaults. If `reply` is NULL, *kept retains only
// the faults that outlast the `failure` of the probe.
void faults_keep(bson_t **kept, const bson_t *reply, const char *failure);
// Copies delayMs, jitterMs, lagMs, clientCuts, stalled, fsyncLocked, quiescing and failCommand, if they are set. A
// launcher stores none of them. Also copies pendingWrites, rollbacks, lowDiskSpace and secondaryDelaySecs (see probe.h)
// if they are set.
void faults_copy_own(const bson_t *faults, bson_t *to);
// Copies the same fields, and also cutFrom, timers, ineligible, signaled, indexBuildWaits, majorityPoint, unreached,
// frozenWaits, shardWaits, uninitiated and balancerObstacles.
void faults_copy_all(const bson_t *faults, bson_t *to);
// Appends the array `daemons` of the event `launcher`, with [host, name, state, cutFrom, pid, timers] for each member of
// the launcher's status. A seventh element `true` marks a member that has died unexpectedly. The array is empty if `status` is NULL.
void launcher_rows_append(struct arena *a, const bson_t *status, bson_t *to);

#endif
