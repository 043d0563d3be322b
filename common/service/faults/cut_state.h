// The cuts of a daemon that has no launcher.
//
// Both ends of a link store its state with a version. While the link is cut, each end sends its state to the other one
// several times a second, and the higher version wins. A daemon that was paused or restarted therefore learns of a cut
// or a repair that it has missed. The state includes the remaining time of the cut, and both ends run a timer.
#ifndef SHARDLET_FAULTS_CUT_STATE_H
#define SHARDLET_FAULTS_CUT_STATE_H

#include "common/service/requests/command.h"

struct link_end {
  const char *id; // see daemon_names.h
  bool is_router;
};

struct link_state {
  bool cut;
  int64_t version;
  int64_t for_ms; // the remaining time of the cut, or 0 if it has no limit
};

// Returns the command _shardletLink, which sets the state of a link on its end `to`.
const bson_t *cut_link_command(struct arena *a, struct link_end to, struct link_end peer, struct link_state state);
// Runs that command. The reply has the link's resulting `cut`, `version` and `forMs`. Does not yield.
[[nodiscard]] bool cut_run_link(struct request *r, bson_t *reply, struct error *err);
// Takes the process off the network or puts it back, and waits until that has taken effect. If `for_ms` is not 0,
// the cut ends after that time.
[[nodiscard]] bool cut_isolate(struct operation *op, bool isolated, int64_t for_ms, struct error *err);
// Appends `isolated`, `cutFrom` and `linkVersion`, as faults.h describes them. Does not yield.
void cut_append_state(struct operation *op, bson_t *reply);

#endif
