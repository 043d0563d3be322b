// shardletReset and shardletExpire for a replica set that belongs to no sharded cluster. Routers have their own versions.
#ifndef SHARDLET_NODE_BETWEEN_TESTS_H
#define SHARDLET_NODE_BETWEEN_TESTS_H

#include "common/service/requests/command.h"

extern const struct command node_between_tests_commands[];

// Rejects these commands on a stalled or locked primary, where they would wait and then delete the documents of a later
// test. Accepts all other commands. Does not yield.
[[nodiscard]] bool between_tests_admit(struct request *r, struct error *err);
// Fails with IllegalOperation if this member belongs to a sharded cluster. Does not yield.
[[nodiscard]] bool node_check_unsharded(struct request *r, struct error *err);

#endif
