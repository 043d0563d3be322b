// Holds: `shardlet hold` stops one migration, two-phase commit or resharding at a named step.
//
// Each step is a fail point's place in the code. Unlike a fail point, a hold stops only one operation, and it can
// follow that operation from step to step. A process has at most one hold.
#ifndef SHARDLET_SERVICE_HOLDS_H
#define SHARDLET_SERVICE_HOLDS_H

#include "common/service/faults/fail_points.h"

struct hold_step {
  const char *operation; // "migration", "commit" or "resharding"
  const char *name;
  enum fail_point point;
  const char *description;
};

// The steps of each operation are consecutive and in the order in which they occur. The last row has no name.
extern const struct hold_step hold_steps[];

// Finds a step by its name, by its fail point's name, or by its number counted from 1. `step` may be NULL. Returns NULL
// with a BadValue error that lists the valid choices.
[[nodiscard]] const struct hold_step *hold_step_find(struct arena *a, const char *operation, const char *step,
                                                     struct error *err);

// Waits while the hold stops the operation at this point. Returns false if the operation ends while it waits.
[[nodiscard]] bool hold_pause(struct operation *op, enum fail_point point, struct error *err);

// Runs {_shardletHold: "set" | "next" | "release" | "status", operation, step}. The reply has `state`, which is "none",
// "waiting" (for an operation), "held", "advancing" or "finished". Unless the state is "none", it also has `operation`
// and `step`, and `ns` if that is known.
[[nodiscard]] bool hold_run(struct request *r, bson_t *reply, struct error *err);
// Appends the fields of that reply. Does not yield.
void hold_append_state(struct loop *l, bson_t *reply);

#endif
