// Selects a sharded cluster or a plain replica set (--shards 0), and lists the options and requests that need a router.
#ifndef SHARDLET_LAUNCHER_TOPOLOGY_H
#define SHARDLET_LAUNCHER_TOPOLOGY_H

#include "deploy/cli/command_line.h"

#define DEFAULT_SET_NAME "rs0"

// Makes --shards 0 the default if `folder` contains a plain set. `folder` is NULL for a temporary cluster. For a plain
// set, fails with BadValue if an option needs a router or if --replSet is not a valid name.
[[nodiscard]] bool topology_select(struct command_line *line, const char *folder, struct error *err);
// Returns true if the options describe a plain set.
bool topology_is_plain(const struct options *o);
// Fails with IllegalOperation if the control request of this name needs a router.
[[nodiscard]] bool topology_check_plain_request(const char *name, struct error *err);
// Fails with BadValue if the option is in force. The message names the option's place, and says that it needs a router.
[[nodiscard]] bool topology_reject_option(const struct command_line *line, const char *name, struct error *err);

#endif
