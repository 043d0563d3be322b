// The environment variables through which `shardlet test` sets up its routers.
#ifndef SHARDLET_WORKLOAD_TEST_RUN_H
#define SHARDLET_WORKLOAD_TEST_RUN_H

// The private directory of the run. It holds the hooks, the files PORT.sites and the files *.records.
#define RUN_VARIABLE "SHARDLET_RUN"
// Set if the router stands in for a mongod that the suite has started. The value is the name of the replica set that
// its clients expect, or is empty.
#define STAND_IN_VARIABLE "SHARDLET_STAND_IN"

#endif
