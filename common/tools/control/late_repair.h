// Delivers a repair to the daemons that are paused, as soon as they resume.
#ifndef SHARDLET_CONTROL_LATE_REPAIR_H
#define SHARDLET_CONTROL_LATE_REPAIR_H

#include "common/tools/control/roster.h"

// Sends `command` in the background to each silent daemon of the list, until it replies or exits. The command must only
// end a fault, because several such commands can arrive in any order. Returns a sentence about these daemons,
// or NULL if there are none. Does not yield.
const char *repair_later(struct operation *op, const struct daemon_list *daemons, const bson_t *command);
// Waits for a few seconds at most until a daemon that has resumed has received these commands. One of them could
// otherwise end the next fault.
void late_repairs_await(struct operation *op, const struct roster_daemon *d);

#endif
