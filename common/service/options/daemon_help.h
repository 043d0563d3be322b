// The text that a daemon prints for --help.
#ifndef SHARDLET_SERVICE_DAEMON_HELP_H
#define SHARDLET_SERVICE_DAEMON_HELP_H

#include "common/base/options.h"

// Prints the options of `table`, an example and the pages of the manual on standard output.
void daemon_help_print(struct arena *a, const char *program, const char *summary, const struct option *table);

#endif
