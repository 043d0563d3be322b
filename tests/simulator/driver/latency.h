// The latency workloads check that no request waits for a timer while the cluster is healthy.
//
// One client sends each kind of request after pauses of many lengths. A request passes if messages, syncs and
// computation account for all of its virtual time.
#ifndef SHARDLET_SIMULATOR_LATENCY_H
#define SHARDLET_SIMULATOR_LATENCY_H

#include "tests/chaos/actor.h"

enum { MAX_REQUEST_STEPS = 5 };

// A step is a command as actor_call() takes it, in which these characters are replaced:
//
//   @  the session and its transaction number, which is the same in all steps of a request
//   ~  a read concern that includes the client's earlier writes
//   &  the id of the cursor that the request has opened
struct request_step {
  const char *db, *command;
  bool on_secondary;
};

struct request_kind {
  const char *name;
  struct request_step steps[MAX_REQUEST_STEPS];
};

// Each list ends with an entry that has no name. A round sends the requests in the order of the lists.
extern const struct request_kind general_requests[], sharding_requests[];

int latency_main(int argc, char **argv);

#endif
