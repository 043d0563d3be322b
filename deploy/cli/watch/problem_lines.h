// Prints the lasting problems of common/tools/control/problems.h. A command is never wrapped, so that it can be pasted.
// No function yields.
#ifndef SHARDLET_CLI_WATCH_PROBLEM_LINES_H
#define SHARDLET_CLI_WATCH_PROBLEM_LINES_H

#include "deploy/cli/watch/output.h"

// Prints the `problems` field of a status.
void problems_print(struct arena *a, const bson_t *status);
// Prints the problems that have begun or ended since the last call. Both documents have the `problems` field. `reported`
// holds the state between the calls, and it must be empty before the first.
void problems_report(struct arena *a, const struct output *out, const bson_t *current, bson_t *reported);

#endif
