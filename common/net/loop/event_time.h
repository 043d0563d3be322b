// The cluster time of the last change event that an operation has caused. A command reports it as its operationTime, so
// that a change stream that starts at that time returns the event. The time of the last applied log entry would not do,
// because other clients' writes and the daemons' own records can follow the event. Only a write that has read later changes
// reports a later time (`read_time` in concern_state.h).
//
// A member notes the time when a write commits. It passes the time to a calling daemon in the reply's field
// EVENT_TIME_FIELD, and remote_call() notes it for the caller. Work that runs in another operation must pass the time on
// to the operations that wait for it. No function here yields.
#ifndef SHARDLET_NET_EVENT_TIME_H
#define SHARDLET_NET_EVENT_TIME_H

#include "common/net/loop/operation.h"

#define EVENT_TIME_FIELD "$eventTime"

// Raises the event time of the operation and of its parents to `ts`.
void operation_note_event(struct operation *op, uint64_t ts);
// Returns the event time, or 0 if the operation has caused no event.
uint64_t operation_event_time(const struct operation *op);

#endif
