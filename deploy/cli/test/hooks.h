// Sets up the environment in which the command of `shardlet test` reports its source lines.
#ifndef SHARDLET_LAUNCHER_HOOKS_H
#define SHARDLET_LAUNCHER_HOOKS_H

#include "common/base/error.h"

// Names the working directory as the root of the source files. The routers must inherit that variable.
void hooks_name_sources(void);
// Writes the hooks for Node.js and Python into the run's directory, and names them in the environment of this process.
// Returns false and sets errno if a file cannot be written.
bool hooks_install(struct arena *a, const char *run);
// Adds the hooks that report unhandled errors to those that are installed. Returns false and sets errno if that fails.
bool hooks_install_escapes(struct arena *a, const char *run);

#endif
