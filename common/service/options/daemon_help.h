// The text that a daemon prints for --help.
#ifndef SHARDLET_SERVICE_DAEMON_HELP_H
#define SHARDLET_SERVICE_DAEMON_HELP_H

#include "common/base/options.h"

// Says where a page of the manual is: in the installation that contains this program, or else in the repository.
const char *manual_location(struct arena *a, const char *page);
// Prints the options of `table`, an example and the pages of the manual on standard output.
void daemon_help_print(struct arena *a, const char *program, const char *summary, const struct option *table);

#endif
