// The cuts of a daemon that has no launcher.
//
// Both ends of a link store its state with a version. While the link is cut, each end sends its state to the other one
// several times a second, and the higher version wins. A daemon that was paused or restarted therefore learns of a cut
// or a repair that it has missed.
#ifndef SHARDLET_FAULTS_CUT_STATE_H
#define SHARDLET_FAULTS_CUT_STATE_H

#include "common/service/requests/command.h"

struct link_end {
  const char *id; // see daemon_names.h
  bool is_router;
};

// Returns the command _shardletLink, which sets the state of a link on its end `to`.
const bson_t *cut_link_command(struct arena *a, struct link_end to, struct link_end peer, bool cut, int64_t version);
// Runs that command. The reply has the link's resulting `cut` and `version`. Does not yield.
bool cut_run_link(struct request *r, bson_t *reply, struct error *err);
// Takes the process off the network or puts it back, and waits until that has taken effect.
bool cut_isolate(struct operation *op, bool isolated, struct error *err);
// Appends `isolated`, `cutFrom` and `linkVersion`, as faults.h describes them. Does not yield.
void cut_append_state(struct operation *op, bson_t *reply);

#endif
