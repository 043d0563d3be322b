// Runs a shard's background tasks. Each task has its own fiber, and it is killed when the member's role changes or the
// process stops.
#ifndef SHARDLET_SHARDD_BACKGROUND_H
#define SHARDLET_SHARDD_BACKGROUND_H

#include "shardd/shard.h"

// Starts fn(op, arg) in its own operation. `what` names the task in the log, and must be a string literal.
void background_start(struct shard *sh, const char *what, void (*fn)(struct operation *op, void *arg), void *arg);
// Kills all tasks with this error code. Each task notices at its next wait, and can still clean up its state in memory.
void background_kill(struct shard *sh, int32_t code);
// Waits until all tasks have ended. No new task starts once sh->stopping is set.
void background_wait(struct operation *op, struct shard *sh);

#endif
