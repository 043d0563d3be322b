// Sets up the environment in which the command of `shardlet test` reports its source lines.
#ifndef SHARDLET_LAUNCHER_HOOKS_H
#define SHARDLET_LAUNCHER_HOOKS_H

#include "common/base/error.h"

// Names the working directory as the root of the source files. The routers must inherit that variable.
void hooks_name_sources(void);
// Node.js exits if it cannot read a file in NODE_OPTIONS, and only its owner can read the run's directory. Writes a
// temporary file that every user can read, and that loads the hook if possible. Returns its path, or NULL on failure.
// The caller deletes the file.
[[nodiscard]] const char *hooks_write_loader(struct arena *a);
// Writes the hooks for Node.js and Python into the run's directory, and names them in the environment of this process.
// If `loader` is not NULL, a process that cannot load the hook runs without it. Returns false and sets errno if a file
// cannot be written.
[[nodiscard]] bool hooks_install(struct arena *a, const char *run, const char *loader);
// Adds the hooks that report unhandled errors to those that are installed. The parts that slow down the command are
// added only if the run injects errors. Returns false and sets errno if that fails.
[[nodiscard]] bool hooks_install_escapes(struct arena *a, const char *run, bool injects);

#endif
