// The replicated log of a member: recent entries in memory, all of it in raft.sqlite (log_file.h), written in the
// thread pool.
//
// What is put is written in order. One job runs at a time; all that is put meanwhile goes into the next one's
// transaction, so a commit (one fdatasync) is shared by everybody who waits. The job starts inside the call that puts
// something, when none runs: not in the loop's next turn. Without syncFiles, the loop writes a small batch itself, after
// its ready fibers.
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

// Takes the file over. found: as loaded from it.
struct raft_log *raft_log_new(struct loop *l, struct log_file *f, const struct log_found *found,
                              const struct raft_log_events *events);
// Waits until all is written and closes the file; events no longer come.
void raft_log_close(struct operation *op, struct raft_log *log);

void raft_log_vote(struct raft_log *log, uint64_t term, uint64_t voted_for);
void raft_log_append(struct raft_log *log, uint64_t first, struct entry *const *entries,
                     size_t n); // as struct consensus_output
// Works like raft_log_append(), and passes the replaced entries to `t` unless that is NULL.
void raft_log_replace(struct raft_log *log, uint64_t first, struct entry *const *entries, size_t n,
                      struct log_truncation *t);
// Replaces the whole log. The note (NULL = none) changes in the same write. A mark of all zeros gives the log of a new member.
void raft_log_install(struct raft_log *log, const struct snapshot_mark *mark, const char *note, const bson_t *doc);
// Remembers a snapshot; the log begins with `first` from now on. Entries before it are removed in the background, but
// for what raft_log_keep() leaves to readers.
void raft_log_mark(struct raft_log *log, const struct snapshot_mark *mark, uint64_t first);
// How many bytes the file may have in use before old entries are removed; 0 = all of them are, at once.
void raft_log_keep(struct raft_log *log, uint64_t bytes);
// Returns the file's unused space to the file system in the background, if it exceeds `slack` bytes. Call it periodically.
void raft_log_trim(struct raft_log *log, uint64_t slack);
// Returns the few megabytes of the WAL to the file system in the background. Writes are slower until it has grown again.
void raft_log_empty_wal(struct raft_log *log);
// A small document about this member, replaced. doc is copied. done may be NULL.
void raft_log_note(struct raft_log *log, const char *name, const bson_t *doc, void (*done)(void *ctx), void *ctx);

// Waits until everything put so far is durable; also when the operation is killed.
void raft_log_sync(struct operation *op, struct raft_log *log);
// Nothing is written while it is corked; what was put meanwhile is then one batch: all of it is durable, or none.
void raft_log_cork(struct raft_log *log, bool corked);

// --- reading ---
uint64_t raft_log_first(const struct raft_log *log);
uint64_t raft_log_oldest(const struct raft_log *log); // that can be read: at most the first
uint64_t raft_log_last(const struct raft_log *log);
uint64_t raft_log_durable(const struct raft_log *log); // the last index up to which the disk has what the log has
struct entry *raft_log_get(const struct raft_log *log, uint64_t index); // borrowed; NULL = not in memory (any more)
// In the pool: reads what is not in memory. As log_file_read(), but never beyond raft_log_durable(). Entries that are
// not committed may be replaced while they are read.
size_t raft_log_read(struct operation *op, struct raft_log *log, uint64_t from, size_t max, size_t max_bytes,
                     struct entry **out);
// Entries up to `applied` are kept in memory only as a cache from now on.
void raft_log_release(struct raft_log *log, uint64_t applied);
// Frees the oldest durable entries, even if they are not applied, until the entries in memory are within a fixed limit.
void raft_log_limit_backlog(struct raft_log *log);

// --- sizes, for pacing; exact to within 64 entries or 1 MiB and an entry, whichever is less ---
uint64_t raft_log_bytes_after(const struct raft_log *log, uint64_t index); // of data in the entries after it
uint64_t raft_log_tail(const struct raft_log *log,
                       uint64_t bytes); // the smallest index whose followers have at most so many bytes
// Meanwhile the file itself is not written, and its WAL grows.
void raft_log_defer_checkpoints(struct raft_log *log, bool defer);

#endif
