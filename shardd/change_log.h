// Writes this shard's events to config.changelog. This is best effort: a row that cannot be written is logged and
// dropped.
#ifndef SHARDLET_SHARDD_CHANGE_LOG_H
#define SHARDLET_SHARDD_CHANGE_LOG_H

#include "shardd/shard.h"

struct change_log *change_log_new(struct shard *sh);
void change_log_free(struct change_log *l);

// Queues a row with the current time and a copy of `details`. A background task writes the rows in the order of these
// calls, and it combines queued rows into one write.
void log_change_soon(struct operation *op, struct shard *sh, const char *what, const char *ns, const bson_t *details);
// Does the same, but lets the row wait for up to 100 ms. A short operation then logs its start and its end in one write.
void log_change_later(struct operation *op, struct shard *sh, const char *what, const char *ns, const bson_t *details);
// Waits until all rows queued so far have been written or dropped, or until the operation ends.
void log_changes_wait(struct operation *op, struct shard *sh);
// Calls log_change_soon() and then log_changes_wait().
void log_change(struct operation *op, struct shard *sh, const char *what, const char *ns, const bson_t *details);

#endif
