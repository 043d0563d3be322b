// The Raft log of a member. Recent entries are in memory, and all entries are in raft.sqlite (log_file.h), which the
// thread pool writes.
//
// Changes are written in order, by one job at a time. All changes that are queued meanwhile go into the next job's
// transaction, so they share one commit and one fdatasync. If no job is running, the call that queues a change starts
// one at once, without waiting for the loop's next iteration. Without syncFiles, the loop writes a small batch itself,
// after its ready fibers have run.
#ifndef SHARDLET_REPL_LOG_H
#define SHARDLET_REPL_LOG_H

#include "common/net/loop/operation.h"
#include "common/repl/consensus/consensus.h"
#include "common/repl/log/log_file.h"

struct raft_log;

struct raft_log_events { // called in the loop's thread, outside of fibers, after each batch
  void *ctx;
  void (*durable)(void *ctx, size_t votes, size_t appends, bool installed);
};

// Creates the log and takes ownership of the file. `found` is the result of log_file_load().
struct raft_log *raft_log_new(struct loop *l, struct log_file *f, const struct log_found *found,
                              const struct raft_log_events *events);
// Waits until all queued changes are written, and closes the file. No event is reported afterwards.
void raft_log_close(struct operation *op, struct raft_log *log);

void raft_log_vote(struct raft_log *log, uint64_t term, uint64_t voted_for);
void raft_log_append(struct raft_log *log, uint64_t first, struct entry *const *entries,
                     size_t n); // see struct consensus_output
// Works like raft_log_append(), and passes the replaced entries to `t` unless that is NULL.
void raft_log_replace(struct raft_log *log, uint64_t first, struct entry *const *entries, size_t n,
                      struct log_truncation *t);
// Replaces the whole log. The note (NULL = none) changes in the same write. A mark of all zeros gives the log of a new member.
void raft_log_install(struct raft_log *log, const struct snapshot_mark *mark, const char *note, const bson_t *doc);
// Records a snapshot, and makes the log begin with `first`. Earlier entries are removed in the background, except for
// those that raft_log_keep() retains for readers.
void raft_log_mark(struct raft_log *log, const struct snapshot_mark *mark, uint64_t first);
// Sets how many bytes the file may use before old entries are removed. With 0, they are all removed at once.
void raft_log_keep(struct raft_log *log, uint64_t bytes);
// Returns the file's unused space to the file system in the background, if it exceeds `slack` bytes. Call it periodically.
void raft_log_trim(struct raft_log *log, uint64_t slack);
// Returns the few megabytes of the WAL to the file system in the background. Writes are slower until it has grown again.
void raft_log_empty_wal(struct raft_log *log);
// Stores a copy of `doc` as the note `name`, which is a small document about this member. `done` may be NULL.
void raft_log_note(struct raft_log *log, const char *name, const bson_t *doc, void (*done)(void *ctx), void *ctx);

// Waits until all changes queued so far are durable, even if the operation is killed.
void raft_log_sync(struct operation *op, struct raft_log *log);
// While the log is corked, no change is written. The queued changes then form one batch, so either all or none of them
// become durable.
void raft_log_cork(struct raft_log *log, bool corked);

// --- reading ---
uint64_t raft_log_first(const struct raft_log *log);
// Returns the oldest index that can still be read, which is at most raft_log_first().
uint64_t raft_log_oldest(const struct raft_log *log);
uint64_t raft_log_last(const struct raft_log *log);
// Returns the last index up to which the disk has the log's current entries.
uint64_t raft_log_durable(const struct raft_log *log);
// Returns the entry without a new reference, or NULL if it is not in memory.
struct entry *raft_log_get(const struct raft_log *log, uint64_t index);
// Reads entries from the disk in the thread pool. Works like log_file_read(), but never reads beyond
// raft_log_durable(). Uncommitted entries may be replaced during the read.
size_t raft_log_read(struct operation *op, struct raft_log *log, uint64_t from, size_t max, size_t max_bytes,
                     struct entry **out);
// Allows the entries up to `applied` to be evicted from memory.
void raft_log_release(struct raft_log *log, uint64_t applied);
// Frees the oldest durable entries, even if they are not applied, until the entries in memory are within a fixed limit.
void raft_log_limit_backlog(struct raft_log *log);

// --- Sizes, for compaction. The error is at most 64 entries, or 1 MiB plus one entry, whichever is less. ---
// Returns the size of the data in the entries after `index`.
uint64_t raft_log_bytes_after(const struct raft_log *log, uint64_t index);
uint64_t raft_log_tail(const struct raft_log *log,
                       uint64_t bytes); // Returns the smallest index that is followed by at most `bytes` of data.
// Suspends or resumes checkpoints. While they are suspended, the database file is not written, and its WAL grows.
void raft_log_defer_checkpoints(struct raft_log *log, bool defer);

#endif
