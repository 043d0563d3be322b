// The operationTime that a member reports for a request.
#ifndef SHARDLET_NODE_OPERATION_TIME_H
#define SHARDLET_NODE_OPERATION_TIME_H

#include "common/net/loop/concern_state.h"
#include "common/net/loop/event_time.h"
#include "common/node/internal.h"

// Returns the cluster time for the reply, or 0 if there is none. `succeeded` is false if the request has failed. Does
// not yield.
static inline uint64_t request_operation_time(const struct request *r, bool succeeded) {
  uint64_t event = r->conn && succeeded ? operation_event_time(r->op) : 0;
  if (event) return BSON_MAX(event, operation_concern(r->op)->read_time);
  return r->operation_time ? r->operation_time : repl_last_applied(request_node(r)->repl).ts;
}

#endif
