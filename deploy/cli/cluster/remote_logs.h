// `shardlet logs` for a cluster without a launcher. It reads the lines that each daemon keeps in memory for getLog.
#ifndef SHARDLET_CLI_CLUSTER_REMOTE_LOGS_H
#define SHARDLET_CLI_CLUSTER_REMOTE_LOGS_H

#include "deploy/cli/command_line.h"

// Prints the logs, and names the daemons that do not answer on standard error. Returns the exit code, which is 1 if no
// selected daemon has answered.
int remote_logs_print(const struct command_line *line);

#endif
