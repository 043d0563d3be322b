// The faults of a whole region that a page can request, and the end of a delay between daemons.
#ifndef SHARDLET_LIVE_VIEW_REGION_FAULTS_H
#define SHARDLET_LIVE_VIEW_REGION_FAULTS_H

#include "common/tools/live_view/stage.h"

// Returns the command shardletFault for the action {do: "fault", name, what, from?, ms?}, allocated in `a`. Fails with
// BadValue and returns NULL if a page may not request it. Does not yield.
//
// A kill or a pause gets a time limit if the page could not repair it, because there is no launcher or because it stops the
// page's own router.
[[nodiscard]] const bson_t *region_fault_command(struct arena *a, const struct stage *s, const bson_t *order,
                                                 struct error *err);
// Runs such a command, and publishes a failure as the event `acted`. May yield.
void region_fault_run(struct operation *op, const struct stage *s, const bson_t *command);

#endif
