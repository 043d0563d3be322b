// Decides when the store commits a file, and how much memory its page cache may use.
//
// The Raft log makes a write durable, so a commit only limits the memory for dirty pages and the replay after a crash.
// A transaction is normally committed after one second or at 16 MiB. That is wasteful for random writes into large
// indexes, because each commit then writes a whole page for each changed row. The commit of such a transaction is
// deferred, so that its pages collect many rows. A deferred transaction is committed when the first of these holds:
//
// - Replaying it would take two seconds, judged by the time that the store has spent applying entries. Pending index
//   rows (tables/pending_rows.h) reduce this to as little as one second, because a restart must also compute them.
// - The deferred transactions fill three quarters of the page cache, or a sixteenth of the free disk space.
// - Its entries are half as large as its dirty pages, so that further waiting would save little.
// - It has lasted for 32 writes of single documents, and it has 48 MiB of dirty pages or has not been written for one
//   second. Such writes wait for a commit, so it should be short or fall into a pause.
// - It is 30 seconds old. A pause in a bulk load is no reason, because the load would dirty the same pages again.
//
// The cache first grows to 64 MiB. If reads need more pages, or if writes are scattered over large indexes, it grows to
// a sixteenth of the memory, up to 1 GiB. Pending index rows can take another five eighths of that limit. The limit
// is lower while the container or the machine is short of memory (page_cache.h).
//
// A deferred transaction is written to the WAL in slices of a millisecond. Reads and Raft messages are served between
// the slices, but no entry is applied.
//
// A checkpoint can finish only while little is being written. Bulk writes therefore wait for the checkpoint of a file
// with deferred commits. If there are few other writes, the WAL first collects several commits.
#ifndef SHARDLET_STORE_COMMIT_POLICY_H
#define SHARDLET_STORE_COMMIT_POLICY_H

#include <stddef.h>
#include <stdint.h>

struct db;
struct operation;
struct store;

struct commit_policy {
  size_t disk_share;           // the disk space that deferred transactions may need, as of the last tick
  size_t cache_limit;          // the page cache's limit from which the store's limits were derived, in bytes
  int64_t apply_us;            // the total time spent applying entries
  uint64_t single_writes;      // the total number of entries that changed exactly one document of a user's collection
  size_t entry_bytes;          // the size of the entry that is being applied
  size_t entry_documents;      // the number of users' documents that it has changed so far
  bool bulk_entry;             // that entry has many changes
  unsigned completions;        // running calls of store_complete_indexes()
  bool defers;                 // false if no open transaction is deferred
  int64_t deferred_ms;         // when a transaction was last seen to be deferred
  int64_t window_ms;           // when the current period of observing the cache began
  size_t window_accesses;      // page_cache_stats().accesses at that time
  int64_t busy_ms;             // when the last period with many accesses ended
  unsigned quiet_windows_left; // the number of quiet periods after which memory is still returned
};

// Sizes the page cache. If `cache_bytes` is 0, the size depends on the memory of the machine or the container.
void policy_start(struct store *s, size_t cache_bytes);
void policy_transaction_begins(const struct store *s, struct db *d);
// Accounts for an entry that has been completely applied to the file, and commits if that cannot wait for a tick.
void policy_entry_applied(struct store *s, struct db *d);
// Returns a deferred transaction that should be committed now, or NULL.
struct db *policy_next_due(struct store *s, int64_t now_ms);
// Commits the transaction of a pinned database. May yield. The caller must hold the mutex `maintenance`.
void policy_commit(struct operation *op, struct store *s, struct db *d);
void policy_start_writeback(struct operation *op, struct db *d); // Call it after such a commit. May yield.
// Returns true if a deferred transaction must not grow until the running maintenance has finished.
bool policy_holds(const struct store *s);
// Returns true if a snapshot would force a large commit that is not nearly due.
bool policy_defers_commits(const struct store *s);
size_t policy_checkpoint_bytes(const struct db *d); // Returns the size of the WAL from which a checkpoint is due.
// Returns memory to the system if the recent load has not needed it, or if other processes need it. May yield.
void policy_release_memory(struct operation *op, struct store *s, int64_t now_ms);

#endif
