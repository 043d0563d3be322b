// The range deleter, which removes the orphans of donated ranges and of aborted incoming migrations. Its tasks are the
// documents of config.rangeDeletions. Only the functions that take an operation may yield.
//
// A task is `pending` while its migration is undecided, and ready afterwards. A ready task waits until no query uses a
// routing table in which this shard owned the range. Unless whenToClean is "now", it also waits for
// orphanCleanupDelaySecs, counted from when it became ready or this member became primary. One task runs at a time.
//
// On every member, the registry of tasks mirrors the applied documents. Dropping a collection ends its tasks. A snapshot
// from before the migration reads the deleted documents from the history, or it fails (common/store/mvcc/departure.h).
//
// Safety rules, which continue those of common/node/plans/ownership.h
// O3. A primary deletes nothing from a range while a reader with older metadata is running.
// O4. A pending task does not run.
// O5. The shard does not receive a range that overlaps a task, even if the collection does not exist here.
// O6. The deleter never removes a document that this shard owns, regardless of the task (range_ownership.c).
// O7. A secondary kills the older readers when it applies the task's `processing` mark, which precedes the deletions.
#ifndef SHARDLET_SHARDD_RANGE_DELETER_H
#define SHARDLET_SHARDD_RANGE_DELETER_H

#include "common/net/loop/trace.h"
#include "shardd/migration/migration_documents.h"
#include "shardd/shard.h"

struct range_deleter *range_deleter_new(struct shard *sh);
void range_deleter_free(struct range_deleter *d); // Accepts NULL.

// Loads the tasks from the applied documents, at start and at every step-up. All delays start again.
void range_deleter_load(struct range_deleter *d);
// Reloads the bounds after a shard key has changed. The delays continue.
void range_deleter_reread(struct range_deleter *d);
// Reports that a log entry has written a document of config.rangeDeletions. `doc` is NULL for a delete.
void range_deleter_applied(struct range_deleter *d, const bson_value_t *id, const bson_t *doc);
void range_deleter_wake(struct range_deleter *d); // Makes waiting tasks check their conditions again.

// Runs the tasks on a primary, in its own fiber, until its operation is killed.
void range_deleter_run(struct operation *op, void *deleter);

// Names the following waits for the deleter (see WAITING()).
#define AWAITING_DELETION(op, ns)                                                                                      \
  WAITING(op, work, "{detail}", .detail = "the deletion of orphaned documents", .on = (ns))
// Waits until no task overlaps the range. After `ms`, it sets *timed_out and returns false.
[[nodiscard]] bool range_deleter_wait_clear(struct operation *op, struct range_deleter *d, const uint8_t collection[16],
                                            struct key min, struct key max, int64_t ms, bool *timed_out,
                                            struct error *err);
// Returns true if a task overlaps the range. It ignores the task with the id `but`, which may be NULL.
bool range_deleter_overlaps(struct range_deleter *d, const uint8_t collection[16], struct key min, struct key max,
                            const uint8_t *but);
// Waits until the task has finished and its document is deleted.
[[nodiscard]] bool range_deleter_wait_task(struct operation *op, struct range_deleter *d, const uint8_t id[16],
                                           struct error *err);
// Waits until any task changes.
[[nodiscard]] bool range_deleter_wait_change(struct operation *op, struct range_deleter *d, struct error *err);
// Copies the task's current document into `a`. Returns false if there is no such task.
bool range_deleter_task(struct range_deleter *d, struct arena *a, const uint8_t id[16], struct range_deletion_doc *out);
// Returns true if this shard is the donor of an undecided migration of the collection.
bool range_deleter_is_donating(struct range_deleter *d, const char *ns);
// Returns true if the collection has a task, even under an earlier name.
bool range_deleter_has_any(struct range_deleter *d, const uint8_t collection[16]);
// Like range_deleter_has_any(), but ignores pending tasks.
bool range_deleter_has_ready(struct range_deleter *d, const uint8_t collection[16]);

// Returns the longest time in milliseconds for which orphanCleanupDelaySecs still delays a task that overlaps the range.
int64_t range_deleter_delay_ms(const struct range_deleter *d, const uint8_t collection[16], struct key min,
                               struct key max);
// Calls fn for each ready task of the collection that waits for more than `patience_ms` of its delay, and for each task
// that waits only for a reader. `delay_ms` is 0 in that case.
void range_deleter_each_waiting(const struct range_deleter *d, const uint8_t collection[16], int64_t patience_ms,
                                void (*fn)(void *ctx, const struct range_deletion_doc *task, int64_t delay_ms),
                                void *ctx);

// Returns the number of orphans in all tasks of the collection.
int64_t range_deleter_orphans(const struct range_deleter *d, const uint8_t collection[16]);
size_t range_deleter_count(const struct range_deleter *d);

#endif
