// Only a launcher can run `kill`, `pause`, `continue`, `revive` and `restart`. In any other cluster, these commands fail
// with the command that the user must type instead. No function yields.
#ifndef SHARDLET_CONTROL_PROCESS_ADVICE_H
#define SHARDLET_CONTROL_PROCESS_ADVICE_H

#include "common/tools/control/roster.h"

bool is_process_command(const char *name);
// Sets the error for such a command, and returns false. The roster must come from discover_cluster().
bool process_advise(const struct roster *r, const char *name, const bson_t *request, struct error *err);

#endif
