// Resolves the target of a fault command.
#ifndef SHARDLET_CONTROL_TARGET_H
#define SHARDLET_CONTROL_TARGET_H

#include "common/tools/control/roster.h"

// Selects the daemons that `what` names, or all daemons if it is NULL. A target is a daemon's name or address, a service
// of the compose file ("sh1a"), a replica set ("sh1", "cfg"), "mongos", a role ("sh1-primary", "sh1-secondary"), or a
// region ("region:eu"). Fails with BadValue if there are none. Does not yield.
[[nodiscard]] bool target_select(const struct roster *r, const char *what, struct daemon_list *out, struct error *err);
// Returns the name of a shard or of the plain set, for the examples in messages.
const char *target_example_set(const struct roster *r);
// Fails with BadValue, and says that this command needs a target.
[[nodiscard]] bool target_fail_missing(const struct roster *r, const char *command, struct error *err);
// Returns "sh1" for a role such as "sh1-primary", and NULL for any other target.
const char *target_set_of_role(struct arena *a, const char *what);
// Returns "eu" for "region:eu", and NULL for any other target or for NULL.
const char *target_region(const char *what);

#endif
