// Serves the suites that start their own servers with mongodb-memory-server. Such a suite gets a link to this program
// as its mongod. Each start of the link runs a separate sharded cluster with the settings of the run. Under
// --shards 0, it runs one mongod instead. Both kinds of server enforce the protections in mongod's options.
//
// That mongod skips quiesce mode at SIGTERM unless the run sets its parameter, because the wait would delay the suite.
#ifndef SHARDLET_LAUNCHER_OWN_SERVERS_H
#define SHARDLET_LAUNCHER_OWN_SERVERS_H

#include "deploy/cli/test/test_cluster.h"

#define OWN_SERVER_PROGRAM "shardlet-mongod"

// Creates the link in the run's directory, and names it in the environment of this process. Returns false and sets errno
// if that fails. `configure` is NULL for a plain set without a report.
[[nodiscard]] bool own_servers_offer(const struct command_line *line, const bson_t *configure, const char *run);

// Acts as mongod until a signal arrives, and returns the exit code. argv[0] is the link.
int own_server_main(struct arena *a, int argc, char **argv);

#endif
