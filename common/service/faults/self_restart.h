// Restarts a daemon in its own process, and decides when that must replace Docker's restart.
//
// Docker takes `docker kill -s STOP` and `-s CONT` for a manual stop, so the policy unless-stopped no longer restarts
// that container. Every other policy treats a stopped and a running cluster alike when the engine restarts. A
// supervisor cannot help, because Docker sends SIGSTOP only to the container's first process.
//
// Call these functions on the main thread. None of them yields.
#ifndef SHARDLET_SERVICE_SELF_RESTART_H
#define SHARDLET_SERVICE_SELF_RESTART_H

#include <stdint.h>

// The last fault that the daemon has injected into itself (self_halt.h). It survives a restart.
extern struct last_halt {
  char fault[8]; // empty if there was none
  int64_t at_ms, for_ms;
} last_halt;

// Prepares the process before it starts any thread. `arguments` ends with NULL, and must outlive the other calls.
// After a restart, blocks until the fault is over, and returns true. Meanwhile, it exits with 0 at SIGTERM or SIGINT, and
// holds the lock at `lock_path` unless that is NULL, so that --shutdown finds the process.
bool self_restart_prepare(char **arguments, const char *lock_path);

// Makes the daemon restart instead of exiting, and stay down until `last_halt` is over.
void self_restart_request(void);
// Returns true after self_restart_request(). Also returns true if SHARDLET_SELF_RESTART is 1 and the process has received
// SIGCONT, even before an earlier restart.
bool self_restart_is_needed(void);

// Executes the program again, without any cleanup. Returns only after a failure, with errno set.
void self_restart_execute(void);

#endif
