// Words the problems that do not end by themselves, each with its remedy. `status`, `watch` and the page all print these
// texts. The verdict on a set (health.h) already explains the injected faults, locks and full disks.
#ifndef SHARDLET_CONTROL_PROBLEMS_H
#define SHARDLET_CONTROL_PROBLEMS_H

#include "common/tools/control/roster.h"

// Returns an array of {kind, set?, name?, ns?, summary, text, commands}, as deploy/npm/formats.d.ts describes it. The roster
// must have all daemons with their faults and links. The result is in its arena. Does not yield.
const bson_t *problems_find(const struct roster *r);

#endif
