// A member's data directory. It stores collections, their range files and their indexes in SQLite.
//
//   store.lock                            locked by the running daemon
//   catalog.sqlite                        collections, indexes, intervals, files and records of retryable writes
//   internal.sqlite                       the collections of config, admin and local, with their indexes
//   <collection uuid>/<file id>.sqlite    the documents of one or more shard key ranges, with their indexes
//   <collection uuid>/ids.sqlite          _id -> (file, rid), if the _id does not determine the file
//
// A rid is a record id. The Raft log, raft.sqlite, is in the same directory (common/repl/log/log_file.h). After an
// initial sync, the store's databases are in a subdirectory generation-<n> (files/copy.h).
//
// Data changes only when a log entry is applied (change.h), and readers see only applied data. Only the functions that
// take an operation may yield. If SQLite reports an error while an entry is applied, the process logs it and exits.
//
// Invariants
// - The effect of an entry on a file depends only on that file and that entry. Each file stores its own applied index
//   in the transaction that changes it, and it skips the entries that it already has. After a crash, the files can be
//   at different indexes.
// - A file id is never reused. A file changes its state in the catalog (staged, active, dropped), but never its name.
// - A file is unlinked only after the catalog commit that removes it is durable. Files that the catalog does not list
//   are removed after the replay.
// - No SQLite statement is active while another fiber can run. Scans are saved before a yield (reads/scan.h).
#ifndef SHARDLET_STORE_STORE_H
#define SHARDLET_STORE_STORE_H

#include <bson/bson.h>
#include <stdint.h>

#include "common/base/arena.h"
#include "common/base/error.h"
#include "common/bson/key.h"
#include "common/query/collection_kind.h"

struct store;
struct change_list;
struct log_summary;

struct store_options {
  const char *dbpath;
  const char *role;      // "shardd" or "configsvr"; a directory of the other role is rejected
  size_t cache_bytes;    // the total for all open files; 0 = it adapts to the load and the memory
  size_t max_open_files; // 0 = as many as the memory and the limit on descriptors allow (files/open_files.c)
  // Reads the summary of the Raft log (files/pairing.h). It is called after the directory has been locked. If it is
  // NULL, the store uses the first directory generation and does not compare the files with a log.
  bool (*read_log)(const char *dbpath, struct log_summary *out, struct error *err);
};

// Opens or creates the store in a directory. Fails if the directory is missing, not writable, locked by another
// process, made by another role, of a newer format or damaged, or if its files do not belong together. The message
// names the path and the remedy, and the uid if the directory is not writable.
[[nodiscard]] struct store *store_open(const struct store_options *o, struct error *err);
void store_close(struct store *s); // Commits all open transactions. Accepts NULL.

// --- Applying entries ---
//
// Applies an entry in the format of change.h. Entries must arrive in index order. A file that already has the entry
// skips it. Never waits, yields or returns an error.
void store_apply(struct store *s, uint64_t index, const bson_t *entry);
// Like store_apply(), but calls pause(ctx) about every millisecond. Use it for a large entry, such as a transaction's.
// No other code may read or write the store until it returns, because that code would see a part of the entry.
void store_apply_long(struct store *s, uint64_t index, const bson_t *entry, void (*pause)(void *ctx), void *ctx);
// Returns the index of the last applied entry. After start, this is the index of the last snapshot or clean shutdown,
// up to which every file is complete. The replay begins with the next entry.
uint64_t store_applied(const struct store *s);
// Returns the highest index that any file had at start. The member must not serve data before it has applied that
// index.
uint64_t store_replay_target(const struct store *s);
void store_replay_done(struct store *s); // Removes the files that no replayed entry has restored. Call it once.
// Sets the time of the last applied entry. The store cannot know it after a clean shutdown or an initial sync that
// replays no entry. A view of an earlier time then fails with SnapshotTooOld.
void store_set_time(struct store *s, uint64_t ts);

// --- Durability ---
//
// Commits the transactions that are due (files/commit_policy.h), and checkpoints WALs that exceed their limit. It
// releases the WALs of idle files, and all WALs if the disk is nearly full. The daemon calls it every 100 ms. May yield,
// because parts of the work run in the thread pool.
struct operation;
void store_tick(struct operation *op, struct store *s);
// Commits internal.sqlite and the catalog without a sync, so that they keep the applied entries if the process crashes.
// Does nothing if the disk is full. Call it only between two entries.
void store_commit_internal(struct store *s);
// Writes the index rows that bulk loads have left in memory, so that a restart need not compute them again. Returns early
// if it is interrupted or the disk is full. May yield.
void store_complete_indexes(struct operation *op, struct store *s);
// Syncs all files, and returns the index up to which they are durable and the log may be compacted. Returns 0 if it
// fails or is interrupted. May yield.
uint64_t store_snapshot(struct operation *op, struct store *s);
// Returns the total size of the documents that were patched since the last snapshot began. A replay reads them again.
uint64_t store_patched_bytes(const struct store *s);
// Returns the free space of the file system, less the space that checkpoints may still add to the files. If it is below
// the minimum, a primary rejects writes with OutOfDiskSpace (14031).
uint64_t store_free_bytes(struct store *s);

// --- Files that cannot be opened (no permission, a wrong file type or an I/O error) ---
//
// A read of such a file finds nothing and increments the counter that store_unread() returns. Code that acts on the
// absence of a document must first call store_all_read() with the earlier value of the counter. That function returns
// false, and names the file in err, if a read has failed since then.
uint64_t store_unread(const struct store *s);
[[nodiscard]] bool store_all_read(const struct store *s, uint64_t since, struct error *err);
// Returns true if all files that the entry changes can be opened. Do not propose the entry otherwise: applying can
// neither fail nor skip a change, so it would end the process.
[[nodiscard]] bool store_can_apply(struct store *s, const bson_t *entry, struct error *err);

// --- The catalog ---
enum file_state { FILE_STAGED, FILE_ACTIVE };

struct range_file {
  uint32_t id;
  enum file_state state;
  struct collection *collection;
  int64_t count, bytes;      // the number of applied documents and their BSON size
  struct store_file *handle; // private to the store
};

struct index_form; // common/query/index/index_form.h

struct index {
  uint32_t id; // 0 is _id
  const char *name;
  const bson_t *spec; // as listIndexes returns it: {v: 2, key, name, unique...}
  const bson_t *key;
  const struct index_form *form; // determines the keys of a document
  bool unique, sparse, hidden;
  bool prepare_unique;          // writes may not add duplicates, but some may exist
  const bson_t *partial_filter; // NULL = none
  bool multikey;                // some file has had an array key; never reset
  bool ready;                   // false during the build, when writes maintain the index but reads do not use it
  bool in_ids_file;             // this is the _id index, and it is stored in ids.sqlite
};

struct interval_entry { // maps [min, max) of the encoded shard key to the file for new documents
  struct key min;       // max is the next entry's min
  uint32_t file;
};

struct collection { // immutable between two applied entries; use collection_ref() to keep it across a yield
  uint8_t uuid[16];
  const char *ns, *db, *name;
  enum collection_kind kind;              // see catalog/description.h
  const struct collection_traits *traits; // the traits of that kind
  const bson_t *collation_spec;           // the default collation; NULL = simple
  const bson_t *options;                  // the options of the create command; {} = none
  const bson_t *shard_key;                // {} = not sharded
  bool internal;          // in config, admin or local; it has one file, whose tables are in internal.sqlite
  bool dropped;           // check this after every yield
  uint64_t generation;    // the catalog version; changes with each change of an index, file or interval
  struct index **indexes; // [0] is _id
  size_t n_indexes;
  struct range_file **files;
  size_t n_files;
  struct interval_entry *intervals; // sorted; they cover all keys
  size_t n_intervals;
  struct store *store;
};

// Returns the collection with this namespace. Returns NULL if there is none or if the namespace is a view.
struct collection *store_collection(struct store *s, const char *ns);
// Returns the view with this namespace, or NULL. A view has viewOn in its options, and has no files or indexes.
struct collection *store_view(struct store *s, const char *ns);
struct collection *store_collection_by_uuid(struct store *s, const uint8_t uuid[16]);
struct collection *collection_ref(struct collection *c); // Keeps the struct, but not the data, valid across yields.
void collection_unref(struct collection *c);
// Calls fn for each collection and view in namespace order, until fn returns false.
void store_each_collection(struct store *s, bool (*fn)(void *ctx, struct collection *c), void *ctx);
// Calls fn for the namespace of each collection and view, in any order, until fn returns false. fn must not yield.
void store_each_namespace(struct store *s, bool (*fn)(void *ctx, const void *ns, size_t len, void *unused), void *ctx);
const struct index *collection_index(const struct collection *c, const char *name);
const struct index *collection_index_by_key(const struct collection *c, const bson_t *key);
struct range_file *collection_file(const struct collection *c, uint32_t id);
size_t range_file_mean_bytes(const struct range_file *f); // Returns the mean size of its documents, or 0.
// Returns the id of the file that now has the documents of file `id`. It differs from `id` if that file has been merged
// into another one since this version of the collection.
uint32_t collection_file_now(const struct collection *c, uint32_t id);
// Returns true if every document of the file has its keys in all unique indexes. Returns false if the file does not
// exist, or if two documents have had the same key, which can happen because copies arrive in any order (change.h).
bool collection_file_whole(const struct collection *c, uint32_t id);
// Returns the file that receives a new document with this shard key. An unsharded collection has only one.
struct range_file *collection_file_for(const struct collection *c, struct shard_point at);
// Computes the encoded shard key of a document. Hashed fields are hashed, and missing fields count as null. Fails with
// ShardKeyNotFound if a field is an array.
[[nodiscard]] bool collection_point_of(const struct collection *c, struct arena *a, const bson_t *doc,
                                       struct shard_point *out, struct error *err);

// Allocate ids ahead of the applied state. Only a primary uses these functions. After each step-up,
// store_reset_counters() restarts the counters from the applied state.
int64_t collection_next_rid(struct collection *c);
uint32_t store_next_file_id(struct store *s);
uint32_t collection_next_index_id(struct collection *c);
void store_reset_counters(struct store *s);

// --- Statistics. Applying keeps them current, so reading them is cheap. ---
struct collection_stats {
  int64_t count, bytes;  // in active files, including orphans
  int64_t storage_bytes; // the size of the files on disk
  int64_t index_bytes;   // the total of all indexes
};
void collection_stats(const struct collection *c, struct collection_stats *out);
int64_t collection_index_bytes(const struct collection *c, const struct index *i);

// --- Records of retryable writes ---
//
// Returns the stored reply of a statement, or NULL if the statement has not been executed under this transaction
// number.
const bson_t *store_session_statement(struct store *s, struct arena *a, const uint8_t lsid[16], int64_t txn_number,
                                      int32_t stmt_id);
// Copies the encoded shard key of the document that the statement wrote. Returns false if the statement has no record
// or its record has no key.
bool store_session_key(struct store *s, struct arena *a, const uint8_t lsid[16], int64_t txn_number, int32_t stmt_id,
                       struct shard_point *out);
// Returns the session's highest transaction number, or -1.
int64_t store_session_txn_number(struct store *s, const uint8_t lsid[16]);

#endif
