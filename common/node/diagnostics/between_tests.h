// shardletReset and shardletExpire for a replica set that belongs to no sharded cluster. Routers have their own versions.
#ifndef SHARDLET_NODE_BETWEEN_TESTS_H
#define SHARDLET_NODE_BETWEEN_TESTS_H

#include "common/service/requests/command.h"

extern const struct command node_between_tests_commands[];

#endif
