// Builds the shell command that repeats a run of `shardlet test` with the same seed.
#ifndef SHARDLET_LAUNCHER_REPETITION_H
#define SHARDLET_LAUNCHER_REPETITION_H

#include "deploy/cli/command_line.h"

// Returns a heading and the command as two lines, which contain no passwords and are safe to print on a terminal.
const char *repetition_text(const struct command_line *line);

#endif
