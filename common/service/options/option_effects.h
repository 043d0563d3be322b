// Translates MongoDB's options into the few forms that the daemons read.
#ifndef SHARDLET_SERVICE_OPTION_EFFECTS_H
#define SHARDLET_SERVICE_OPTION_EFFECTS_H

#include "common/base/options.h"

// Returns true if --configsvr or sharding.clusterRole selects this role, "configsvr" or "shardsvr".
bool options_select_role(const struct options *o, const char *role);

// Validates the values that the parser treats as strings, fills in mongod's defaults, and adds a --setParameter for
// each option that stands for a server parameter. Fails with BadValue.
[[nodiscard]] bool options_normalize(struct arena *a, struct options *o, struct error *err);

// Sets the log's verbosity, and logs one line for each option that is ignored. The log must be open.
[[nodiscard]] bool options_apply_to_log(struct arena *a, const struct option *table, const struct options *o,
                                        struct error *err);

// Returns the path of the file that a running daemon locks in its data directory.
const char *options_lock_path(struct arena *a, const struct options *o);
// Implements --shutdown: sends SIGTERM to the process that has locked the data directory, and blocks until it exits.
[[nodiscard]] bool options_shut_down_owner(struct arena *a, const struct options *o, struct error *err);

#endif
