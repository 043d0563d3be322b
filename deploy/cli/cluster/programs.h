// Where the launcher finds the daemons, and how it starts them.
#ifndef SHARDLET_LAUNCHER_PROGRAMS_H
#define SHARDLET_LAUNCHER_PROGRAMS_H

#include "common/base/arena.h"
#include "common/base/error.h"

// Returns the absolute path of the folder with the daemons: `given` if it is not NULL, otherwise the folder of this
// program or the one that `make install` uses. If the combined program has no links there, returns the path of the
// program itself. Returns NULL if the daemons are not found.
const char *programs_find(struct arena *a, const char *given);

// Writes the one or two words that start the daemon `name` to `argv`, and returns the position after them. `programs` is
// a result of programs_find().
const char **programs_command(struct arena *a, const char *programs, const char *name, const char **argv);

// If `*programs` is the combined program itself, makes links to it in a subfolder of the data folder and sets `*programs`
// to that subfolder. The daemons then appear under their own names in process lists. Fails with OperationFailed.
[[nodiscard]] bool programs_link(struct arena *a, const char **programs, const char *data, struct error *err);

#endif
