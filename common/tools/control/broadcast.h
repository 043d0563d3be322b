// Sends a fault that the daemons store themselves, or its repair.
#ifndef SHARDLET_CONTROL_BROADCAST_H
#define SHARDLET_CONTROL_BROADCAST_H

#include "common/tools/control/roster.h"

struct broadcast_result {
  struct daemon_list done; // the daemons that have accepted the command, unless they replied with `changed: false`
  const char *later;       // see repair_later()
  const char *missed;      // a line, after a newline, about the daemons that a new fault has not reached, or ""
};

// Sends an idempotent command to the daemons in parallel. If it `repairs`, the paused daemons receive it later. Fails if
// it reaches no daemon, or if one that serves clients allows no faults. Sets *out even then. May yield.
[[nodiscard]] bool broadcast_fault(struct operation *op, const struct daemon_list *to, const bson_t *command,
                                   bool repairs, struct broadcast_result *out, struct error *err);
// Adds to an error that the command has already changed these daemons, if there are any. Returns false.
[[nodiscard]] bool fault_fail_partly(struct arena *a, const struct daemon_list *changed, struct error *err);

#endif
