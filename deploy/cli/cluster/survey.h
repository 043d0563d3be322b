// Reads the configuration of a replica set whose members may run at other addresses than the configured ones.
#ifndef SHARDLET_LAUNCHER_SURVEY_H
#define SHARDLET_LAUNCHER_SURVEY_H

#include "deploy/cli/cluster/fleet.h"

struct survey_result {
  const struct member *newest; // has the newest configuration, and is listed if possible; NULL if none has data
  const char *original;        // an address at which another process runs on a copy of a member's data, or NULL
};

// Adopts the newest configuration that the launcher's running members or the external members have (membership.h). Sets
// `listed_as` and `empty` of the launcher's members, and `silent` of the external ones. The result is in op's arena.
// May yield.
[[nodiscard]] bool survey_set(struct operation *op, struct set *set, struct survey_result *out, struct error *err);

#endif
