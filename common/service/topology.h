// Implements topologyVersion, which lets clients wait for a change of a server's hello instead of polling.
//
// If a hello has maxAwaitTimeMS and the current topologyVersion, the reply waits until the version changes or the time
// has passed. With the exhaust flag, further replies follow without new requests (dispatch.c).
#ifndef SHARDLET_SERVICE_TOPOLOGY_H
#define SHARDLET_SERVICE_TOPOLOGY_H

#include "common/service/requests/command.h"

struct topology { // zeroed at first
  bson_oid_t process;
  int64_t counter;
  struct event changed;
};

void topology_init(struct topology *t);
// Notes that the reply of hello has changed, and wakes the waiting requests.
void topology_bump(struct topology *t);
void topology_append(const struct topology *t, bson_t *reply);
// Waits as the request's topologyVersion and maxAwaitTimeMS ask, and returns at once if both are absent. Fails with the
// code 31368 if only one is present, with TypeMismatch (14) or BadValue (2) for an invalid value, and with the
// operation's error if it is killed.
[[nodiscard]] bool topology_await(struct request *r, struct topology *t, struct error *err);

#endif
