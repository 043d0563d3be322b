// Waits for daemons that have just been started. A member that rebuilds indexes can take any time, so the limits apply
// only to the time without progress (common/service/start_progress.h).
#ifndef SHARDLET_LAUNCHER_START_WAIT_H
#define SHARDLET_LAUNCHER_START_WAIT_H

#include "deploy/cli/cluster/fleet.h"

enum start_outcome {
  START_RESPONDS,
  START_EXITED,
  START_SILENT, // it has neither responded nor reported progress within the caller's limit
  START_FAILED, // it has stopped making progress, or the operation was interrupted
};

// Waits for the member's current process, and meanwhile shows the progress of all members. Sets `err` for START_FAILED.
[[nodiscard]] enum start_outcome member_wait_for_start(struct operation *op, const struct member *m, int64_t limit_ms,
                                                       struct error *err);
// Waits until the daemon responds. Fails if it exits, or after a minute without progress.
[[nodiscard]] bool member_await(struct operation *op, const struct member *m, struct error *err);
// Returns a sentence about the work of a starting member, or NULL if it reports none. Does not yield.
const char *member_progress_text(struct arena *a, const struct member *m);

#endif
