// Suggests what a user has meant by a wrong command line. A suggestion is only printed, and never run.
#ifndef SHARDLET_CLI_SUGGESTIONS_H
#define SHARDLET_CLI_SUGGESTIONS_H

#include "common/base/arena.h"

// Returns a sentence for a word that is no command. `commands` ends with NULL.
const char *suggest_command(struct arena *a, const char *word, const char *const *commands);
// Returns a sentence if the arguments of `shardlet kill` name a signal as those of kill(1) do, and otherwise NULL.
// `arguments` ends with NULL.
const char *suggest_for_signal(struct arena *a, char *const *arguments);

#endif
