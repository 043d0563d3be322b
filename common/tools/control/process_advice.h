// Without a launcher, `continue`, `revive`, and `kill` and `pause` without a time need access to the daemons' machines. These
// commands then fail with the command that the user must type instead. No function yields.
#ifndef SHARDLET_CONTROL_PROCESS_ADVICE_H
#define SHARDLET_CONTROL_PROCESS_ADVICE_H

#include "common/tools/control/roster.h"

bool is_process_command(const char *name);
// Sets the error for such a command, and returns false. The roster must come from discover_cluster().
[[nodiscard]] bool process_advise(const struct roster *r, const char *name, const bson_t *request, struct error *err);
// Returns the command that ends a state such as killed or paused, or NULL if there is none.
const char *process_repair_command(struct arena *a, const char *name, enum daemon_status state);

#endif
