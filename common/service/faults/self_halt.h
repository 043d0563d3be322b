// The faults `kill`, `pause` and `restart` of a daemon without a launcher. The daemon injects them itself and stays the
// same process, so it needs neither a supervisor nor access to the container runtime. Only the first function yields.
#ifndef SHARDLET_SERVICE_SELF_HALT_H
#define SHARDLET_SERVICE_SELF_HALT_H

#include "common/service/requests/command.h"

// Injects the fault directly after the reply to `r`, which needs a connection. "kill" executes the program again without any cleanup, "stop" does
// so after a clean shutdown, and "pause" blocks the event loop. The daemon returns after `for_ms`.
// Fails if the daemon is already about to halt.
[[nodiscard]] bool self_halt_after_reply(struct operation *op, struct request *r, const char *fault, int64_t for_ms,
                                         struct error *err);
// Appends `halt: {fault, atMs, forMs, ended}` about the last such fault, if there was one. It survives the restart.
void self_halt_append_state(bson_t *reply);
// Ends the process without any cleanup, as a crash does. Executes the program again if self_restart_is_needed().
void self_halt_crash(struct loop *l) __attribute__((noreturn));

#endif
