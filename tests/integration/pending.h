// A command that is under way, through a router, while the test goes on.
#ifndef SHARDLET_TESTS_PENDING_H
#define SHARDLET_TESTS_PENDING_H

#include <pthread.h>

#include "tests/support/harness.h"

struct pending {
  pthread_t thread;
  const struct process *through;
  const char *db, *json; // as command() takes it
  int64_t code, n;       // of its reply, after the join; code 0: ok, -1: there was none
};

void pending_start(struct pending *p, const struct process *through, const char *db, const char *json);
// The same on admin; returns when it stands at the named failpoint of `at`.
void pending_start_until(struct pending *p, const struct process *through, const char *json, const struct process *at,
                         const char *point);
int64_t pending_join(struct pending *p); // its code

#endif
