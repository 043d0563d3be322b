// The errors for commands that a daemon does not have.
#ifndef SHARDLET_SERVICE_MISSING_COMMANDS_H
#define SHARDLET_SERVICE_MISSING_COMMANDS_H

#include "common/base/error.h"

// Sets the error for the command `name`, and returns false. If the command belongs to an unsupported feature of
// MongoDB, the message names that feature and the alternative. Does not yield.
[[nodiscard]] bool missing_command(const char *name, bool on_router, struct error *err);

#endif
