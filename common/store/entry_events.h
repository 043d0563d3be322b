// Finds out whether a log entry contains change events, for the operationTime of a write
// (common/net/loop/event_time.h).
#ifndef SHARDLET_STORE_ENTRY_EVENTS_H
#define SHARDLET_STORE_ENTRY_EVENTS_H

#include "common/store/change.h"

// Returns the entry's cluster time, or 0 if the entry has no events. Changes of migrations and of internal databases
// do not count. The writes to a time series collection count, although streams skip them. Does not yield.
uint64_t entry_event_time(const bson_t *entry);

#endif
