// The reply and the event of a command on a region. Such a command affects many daemons and several replica sets, and describes
// them in one statement. Only the function that takes an operation may yield.
#ifndef SHARDLET_CONTROL_REGION_REPLY_H
#define SHARDLET_CONTROL_REGION_REPLY_H

#include "common/tools/control/controller.h"

struct set_outcomes {
  struct set_outcome {
    const char *set;
    struct election election;
  } *items;
  size_t n, capacity;
};

// Returns "3 daemons in region eu" for the noun "daemon".
const char *region_count_text(struct arena *a, const char *region, size_t n, const char *noun);
// Reports one event, whose name is "region:NAME".
void region_announce(const struct controller *c, const char *event, const char *region, const char *text);

// Adds or replaces the outcome of a set, and copies its text.
void set_outcomes_put(struct arena *a, struct set_outcomes *all, const char *set, struct election election);
// Calls the controller's hook `settle` for the sets of the daemons in parallel. Returns no outcomes unless it `waits`.
struct set_outcomes set_outcomes_settle(struct operation *op, const struct controller *c,
                                        const struct daemon_list *daemons, struct disturbance change, bool waits);
// Appends `text`, followed by sentences about the outcomes. If any is known, also appends `sets: [{set, leads, afterMs, text}]`.
// `text` has no final full stop.
void set_outcomes_append(struct arena *a, const struct set_outcomes *all, const char *text, bson_t *reply);

// Returns the smallest region that has one end of every link for which r->is_cut() is true, and such a link at each of its
// daemons. Returns NULL if there is none.
const char *region_of_cuts(const struct roster *r);

#endif
