// Every option of MongoDB 8.0's mongod and mongos, and whether shardlet implements, ignores or rejects it. The option
// parser, --help and the manual's reference page all use this table.
#ifndef SHARDLET_SERVICE_OPTION_TABLE_H
#define SHARDLET_SERVICE_OPTION_TABLE_H

#include "common/base/options.h"

// Returns the options of a router or of a replica set member, including those for security. The table is in `a`.
const struct option *option_table(struct arena *a, bool router);

// Prints each option as one line of JSON on standard output.
void option_table_print(const struct option *table);

#endif
