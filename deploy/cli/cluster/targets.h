// Resolves the target of a control request, such as "sh1-2", "sh1" or "sh1-primary", to daemons.
#ifndef SHARDLET_LAUNCHER_TARGETS_H
#define SHARDLET_LAUNCHER_TARGETS_H

#include "deploy/cli/cluster/fleet.h"

struct targets {
  struct member **members; // in the operation's arena
  size_t n;
};

// Finds the daemons that `what` names, or all daemons if it is NULL. Fails with BadValue if there are none.
[[nodiscard]] bool targets_find(struct operation *op, struct fleet *f, const char *what, struct targets *out,
                                struct error *err);
// Returns the names, separated by commas.
const char *targets_text(struct arena *a, const struct targets *t);
// Appends the array `names`.
void targets_append(const struct targets *t, bson_t *reply);

#endif
