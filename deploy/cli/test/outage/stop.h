// Carries out the real stop of `shardlet test --outage`. The functions that take a cluster block until its launcher has
// replied, and they fail if a caught signal interrupts them.
#ifndef SHARDLET_CLI_TEST_OUTAGE_STOP_H
#define SHARDLET_CLI_TEST_OUTAGE_STOP_H

#include "deploy/cli/test/test_cluster.h"

// Kills every daemon of the cluster. The launcher keeps their data and their ports.
[[nodiscard]] bool stop_kill_daemons(const struct test_cluster *c, struct error *err);
// Starts the daemons again, and waits for their elections.
[[nodiscard]] bool stop_revive_daemons(const struct test_cluster *c, struct error *err);

// Announces the beginning or the end of the stop to the servers that the service has started itself (../own_servers.h).
// `run` is the run's directory.
[[nodiscard]] bool stop_announce(const char *run, bool is_in_force, struct error *err);
// Returns true between the two announcements.
bool stop_is_in_force(const char *run);

#endif
