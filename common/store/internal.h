// Declarations that the source files of the store share.
//
//   files/db.h              one SQLite database
//   files/file.c            a file of a collection: its tables, and its database unless it is in internal.sqlite
//   tables/table.h          the documents and indexes of one file
//   tables/ids.h            the map from _id to file and record id
//   catalog/catalog.c       the stored catalog
//   catalog/collection.c    the catalog in memory, and the immutable versions of it that readers see
//   apply.c                 applying log entries
//   sessions.c              records of retryable writes
//   reads/                  scans and lookups
//   mvcc/                   snapshots and the views of transactions
//   maintenance.c           commits, checkpoints, snapshots and the removal of files
#ifndef SHARDLET_STORE_INTERNAL_H
#define SHARDLET_STORE_INTERNAL_H

#include "common/base/map.h"
#include "common/net/loop/operation.h"
#include "common/store/change.h"
#include "common/store/files/commit_policy.h"
#include "common/store/files/pairing.h"
#include "common/store/mvcc/departure.h"
#include "common/store/mvcc/history.h"
#include "common/store/tables/ids.h"
#include "common/store/reads/scan.h"
#include "common/store/store.h"
#include "common/store/tables/table.h"

struct collection_core;
struct sessions;
struct purge;

struct store_file {   // exists while the catalog lists the file or a reader refers to it
  struct table table; // table.db points to own_db or to the store's internal database
  struct db own_db;
  struct store *store;
  struct collection_core *core;
  enum file_state state;
  uint64_t created;  // the index of the entry that created the file
  int64_t loaded_ms; // when an entry of a bulk load last put a document into it
  // One for each generation and each scan, and one while the catalog lists the file or it waits for its removal.
  size_t refs;
  size_t scans;             // the open scans that read the file; its connection stays open until they end
  bool forgotten;           // the catalog no longer lists the file
  bool kept_open;           // the file is forgotten, but its connection is kept for scans
  struct store_file *heir;  // after a merge, a reference to the file that now has its documents
  struct range_file *shown; // the file in the collection's newest generation, where readers see its counters
};

struct index_definition {
  uint32_t id;
  bson_t *spec;
  bool ready;
};

struct owned_interval { // extends from its min to the min of the next interval
  uint8_t *min;
  size_t min_len;
  uint32_t file;
};

struct intervals {
  struct owned_interval *list; // sorted; the first has min_len 0
  size_t n;
};

struct generation {        // what readers see: an immutable copy of a core's state
  struct collection shown; // must be first, so that a pointer to it is also a pointer to the generation
  struct arena *arena;
  struct collection_core *core;
  size_t refs;
  struct generation *next, *prev; // the core's generations that are still referenced
};

struct collection_core { // the current, mutable state of a collection
  struct store *store;
  uint8_t uuid[16];
  uint32_t number;  // identifies the collection in this process, and is never reused
  uint64_t adopted; // the time at which the last range arrived
  uint64_t written; // the time of the last entry that has changed a document in this process
  struct departures departures;
  uint64_t created;           // the time of its creation; 0 = before this process began
  uint64_t redefined;         // the time of view_note_definition(); 0 = none
  struct follower *followers; // open scans that follow relocations (reads/relocation.h)
  bool relocated;             // a new shard key or a merge has moved a document to another file in this process
  char *ns;
  bson_t *options, *shard_key;
  bool internal;
  bool new_files;                   // files have been created since the directory was last synced
  struct index_definition *indexes; // by id; [0] is _id; none for a view
  size_t n_indexes;
  struct store_file **files; // by id
  size_t n_files;
  struct intervals intervals;
  struct ids *ids;     // NULL while no file needs it
  uint64_t ids_since;  // the index of the entry that created the ids file
  uint32_t next_index; // above every index id that was ever used
  // Counters that run ahead of the applied state on a primary. 0 means that a counter must first be set from that
  // state.
  int64_t rid_counter;
  uint32_t index_counter;
  struct slice_result slice;
  bool has_slice;
  struct generation *newest, *generations;
  bool stale; // a new generation is needed at the end of the entry
  struct collection_core *next_stale;
  struct range_file draft_file; // the file that a draft (draft.h) will have; its id is 0 for any other collection
  struct collection_core *next_draft;
  size_t refs; // one for each generation, and one while the catalog lists the collection
};

struct removal { // a file to unlink when the catalog's commit that removes it is durable
  struct removal *next;
  uint64_t entry;          // the index of the entry that removed it from the catalog
  uint8_t uuid[16];        // of the collection
  struct store_file *file; // exactly one of `file`, `ids` and `directory` is set
  struct ids *ids;
  bool stays;      // the collection has been created again, and it uses this ids file
  char *directory; // the directory of a dropped collection, which is removed if it is empty
};

struct store {
  char *base, *dbpath; // the data directory, and the path of its current generation (copy.h)
  char *role;
  int lock_fd;
  struct pairing pairing;
  struct db_limits limits;
  struct commit_policy policy;
  uint64_t patched_bytes;  // see store_patched_bytes()
  uint64_t uncopied_bytes; // the space that checkpoints of all WALs may add to the files, as of the last tick
  uint64_t wal_bytes;      // the size of all WALs and open transactions at that tick
  uint64_t free_bytes;     // of the file system, as of free_ms
  int64_t free_ms;
  int64_t give_back_ms;      // clock_mono_ms() from which the WALs may next be truncated to free disk space
  int64_t gave_back_ms;      // when the last completed truncation of the WALs began
  int64_t wasteful_since_ms; // clock_mono_ms() since which a WAL has waited for an early checkpoint; 0 = none has
  struct db catalog, internal;
  struct db *all;             // every database, open or not
  struct db *newest, *oldest; // open range and ids files, by last use
  struct db *awake;           // the databases that the tick visits, because a visit to thousands takes milliseconds
  size_t n_awake;
  uint64_t rested_wal_bytes; // the size of the WALs of all others
  struct db *next_due;       // where store_commit_due() continues; NULL = at the start of `awake`
  struct db *checkpointed;   // the database whose checkpoint is running, or NULL; the mutex `maintenance` allows one
  size_t n_open, max_open;
  size_t withheld;  // how far max_open has been lowered because memory is scarce
  size_t most_open; // the limit while an entry needs more than max_open; it follows the limit on descriptors
  struct memory_pool spare_dbs;
  size_t n_known;          // databases in `all`
  uint64_t unread;         // the number of reads that failed because a file could not be opened
  struct error unread_why; // the error of the last such read
  size_t n_kept;           // the number of forgotten files that are kept open for scans
  // The first two maps have struct collection_core, and the third has struct store_file.
  struct map *by_ns, *by_uuid, *files;
  struct collection_core *drafts; // the drafts (draft.h), which are in none of these maps
  struct store_file *last_file;   // caches the result of the last file_find()
  struct scan *active;            // scans with statements that are not saved
  struct store_watcher *watchers; // watch.h
  struct sessions *sessions;
  uint64_t applied, replay_target;
  uint64_t snapshot; // all entries up to this index are durable in the files
  bool replayed;
  bool holds;       // entries wait for the last pass of a checkpoint, or for the commit of a deferred transaction
  bool delays_bulk; // a file with scattered writes is being checkpointed
  uint64_t generation;
  struct history history;
  struct map *floors; // namespace -> time (view_raise_floor())
  uint64_t floors_raised;
  struct map *shared_parts;   // by collection number (mvcc/shared_versions.h); NULL = none yet
  uint64_t view_stamp;        // the last stamp that a part of a view has got
  struct map *names;          // namespace -> the time at which it was dropped or renamed, since history.since
  uint64_t last_ts;           // the time of the last applied entry
  uint64_t entry_at;          // the time from which snapshots contain all changes of that entry
  uint64_t change_at;         // the same for the change that is being applied
  uint64_t last_change_index; // see store_last_change()
  uint32_t numbers;
  uint32_t next_file, file_counter; // the applied value, and a counter that runs ahead of it (0 = not set yet)
  // The entry that is being applied.
  uint64_t entry;
  int64_t entry_wall;
  int64_t entry_ms;         // clock_mono_ms() when its application began
  uint32_t change;          // the number of the change that is being applied, from 1
  bool last_change;         // the change that is being applied is the entry's last
  bool in_group;            // the entry is a part of an entry group (entry_group.h)
  void (*pause)(void *ctx); // as passed to store_apply_long()
  void *pause_ctx;
  struct db **touched;
  size_t n_touched, touched_cap;
  struct collection_core *stale;
  struct arena *arena; // for one change
  // Maintenance.
  struct mutex maintenance; // one of store_tick() and store_snapshot() at a time
  struct removal *removals, **removals_end;
  uint64_t copies;     // counts the temporary files, to give them unique names
  bool stale_ids;      // the catalog's table stale_ids may have rows
  struct purge *purge; // the running purge of an ids file, or NULL
};

// --- the store itself (store.c) ---
// Allocates a store without loading it.
struct store *store_alloc(const char *base, uint64_t generation, const char *role);
void store_place(struct store *s, uint64_t generation); // Sets the store's paths to those of a generation.
[[nodiscard]] bool store_load(struct store *s, struct error *err);
void store_free(struct store *s); // Frees the store, and closes any open databases without a checkpoint.

// --- open databases (open_files.c) ---
void store_add_db(struct store *s, struct db *d);
void store_remove_db(struct store *s, struct db *d);
// Registers an opened database. May close others to stay within the limit.
void store_opened(struct store *s, struct db *d);
void store_closed(struct store *s, struct db *d);
void store_used(struct store *s, struct db *d);
void store_trim_open(struct store *s);
// A database rests while it needs no maintenance. A transaction, a checkpoint, opening and closing wake it.
void store_rest_db(struct store *s, struct db *d);
void store_wake_db(void *store, struct db *d); // Does nothing unless the database rests.
void store_limit_open(struct store *s); // Sets the limits of a new store from the process's descriptors and memory.
void store_adapt_open(struct store *s); // Lowers or restores the limit as the free memory changes. May close databases.
// Call it after a database could not be opened. If descriptors were short, it closes another database and returns true.
bool store_free_descriptors(struct store *s);

// --- files (file.c) ---
struct store_file *file_find(struct store *s, uint32_t id);
struct store_file *file_new(struct collection_core *c, uint32_t id, enum file_state state, uint64_t created);
// Loads the state of a file. A missing or damaged file is accepted if it is newer than the last snapshot, because the
// replay creates it again.
[[nodiscard]] bool file_load(struct store_file *f, const bson_t *definitions, struct error *err);
// Opens the file's database and begins a read transaction. Returns false if there is nothing to read.
bool file_read(struct store_file *f);
// Returns true if the file lacks the change that is being applied. The file is then created if necessary, open and in a
// write transaction.
bool file_touch(struct store_file *f);
// Ends a scan for which the caller has incremented f->scans and taken a reference.
void file_scan_ends(struct store_file *f);
// Call it when the catalog removes the file. `dropped` means that the whole collection is removed.
void file_forget(struct store_file *f, bool dropped);
// Works like file_forget() for a file whose documents were merged into `heir`.
void file_merged(struct store_file *f, struct store_file *heir);
char *file_path(const struct store *s, const uint8_t uuid[16], const char *name); // The caller frees the result.
bool ids_read(struct collection_core *c);
bool ids_touch(struct collection_core *c);
[[nodiscard]] bool ids_load(struct collection_core *c, struct error *err);
void ids_forget(struct collection_core *c);
[[nodiscard]] bool make_directory(const char *path, struct error *err);

// --- references to files (file_refs.c) ---
struct store_file *file_ref(struct store_file *f);
void file_unref(struct store_file *f);
// Returns the file that now has the documents of `f`, which is `f` itself unless it was merged.
struct store_file *file_now(struct store_file *f);

// --- the entry being applied (touched.c) ---
bool store_touch(struct store *s,
                 struct db *d); // Returns true, in a write transaction, if the open database lacks the change.
// Returns true if the database already has the change that is being applied. It need not be open.
bool store_has_change(const struct store *s, const struct db *d);
// Lets a database be committed and closed in the middle of the entry. Its last change must be complete.
void store_suspend_file(struct db *d);
// Reports that the database needs nothing more of the change that is being applied, so that it can be closed.
void store_end_file(struct store *s, struct db *d);
void core_mark_stale(struct collection_core *c);
// Records that the current entry drops or renames a collection with this name, so that earlier views cannot read that
// name.
void store_name_changed(struct store *s, const char *ns);
void store_end_entry(struct store *s); // Completes the entry, and makes its changes visible to readers.

// --- collections in memory (collection.c) ---
struct collection_core *core_new(struct store *s, const uint8_t uuid[16], const char *ns, const bson_t *options,
                                 const bson_t *shard_key);
// Works like core_new(), but the collection cannot be found by its name or its UUID.
struct collection_core *core_unlisted(struct store *s, const uint8_t uuid[16], const char *ns, const bson_t *options,
                                      const bson_t *shard_key);
void core_free(struct collection_core *c); // Removes the collection from the store. Readers keep their generations.
// Returns true if old versions are kept for it, as for every collection that users' transactions may use.
bool core_has_history(const struct collection_core *c);
void core_unref(struct collection_core *c);
void core_show(struct collection_core *c); // Publishes the current state as a new generation.
void core_set_dropped(struct collection_core *c);
struct collection_core *core_of(const struct collection *c);
struct index_definition *core_index(const struct collection_core *c, uint32_t id);
void core_add_index(struct collection_core *c, uint32_t id, const bson_t *spec, bool ready);
void core_add_id_index(struct collection_core *c); // Adds the _id index that the collection's options imply.
void core_remove_index(struct collection_core *c, uint32_t id);
void core_add_file(struct collection_core *c, struct store_file *f);
void core_remove_file(struct collection_core *c, struct store_file *f);
struct store_file *core_file(const struct collection_core *c, uint32_t id);
struct store_file *core_lowest_active(const struct collection_core *c);
bool ns_is_internal(const char *ns);
void core_show_counters(struct store_file *f);

// --- intervals (intervals.c), which are always sorted and cover all keys ---
void intervals_init(struct intervals *v, uint32_t file); // Creates one interval that covers all keys.
void intervals_append(struct intervals *v, struct key min, uint32_t file);
void intervals_set(struct intervals *v, struct key min, struct key max,
                   uint32_t file); // Assigns [min, max) to the file. A key of length 0 is unbounded.
void intervals_replace(struct intervals *v, uint32_t file, uint32_t by);
void intervals_extend(struct intervals *v); // Appends MinKey to every bound, for a shard key that has gained a field.
uint32_t intervals_find(const struct intervals *v, struct key k);
void intervals_free(struct intervals *v);

// --- The stored catalog (catalog.c and catalog_load.c). Changes require its write transaction. ---
[[nodiscard]] bool catalog_open(struct store *s, bool fresh, struct error *err);
[[nodiscard]] bool catalog_load(struct store *s, struct error *err);
void catalog_put_collection(const struct collection_core *c);
void catalog_remove_collection(const struct collection_core *c);
void catalog_put_index(const struct collection_core *c, const struct index_definition *i);
void catalog_remove_index(const struct collection_core *c, uint32_t id);
void catalog_put_file(const struct store_file *f, const bson_t *definitions, struct key min, struct key max);
void catalog_set_file_active(const struct store_file *f);
void catalog_remove_file(const struct store_file *f);
void catalog_put_intervals(const struct collection_core *c);
void catalog_put_next_file(struct store *s);
void catalog_add_stale_ids(const struct collection_core *c,
                           uint32_t file); // Schedules a purge of the rows of the ids file that name this file.
const bson_t *catalog_file_definitions(struct store *s, uint32_t id, struct arena *a);

// --- catalog changes of an entry (catalog_changes.c) ---
// Returns false if the change is not a catalog change.
bool apply_catalog_change(struct store *s, const struct change *c);
bool changes_each_file(const struct change *c); // Returns true if the change affects every file of its collection.

// --- sessions (sessions.c) ---
struct sessions *sessions_load(struct store *s);
void sessions_free(struct sessions *t);
void sessions_finalize(struct sessions *t);
// A record may wait in memory until sessions_end_run(), which must precede a change of the catalog and the end of the entry.
void sessions_apply(struct store *s, const struct change *c);
void sessions_end_run(struct sessions *t);
// Removes the shard keys from the collection's records, because its shard key has changed.
void sessions_forget_keys(struct store *s, const uint8_t collection[16]);

// --- stale rows of ids files (ids_purge.c) ---
void ids_purge_free(struct purge *p);
void ids_purge(struct store *s); // Does one slice of the pending purge. Does nothing during the replay.

// --- scans ---
void scans_save_all(struct store *s);

// --- removal of files (removal.c) ---
// Schedules the removal of a file, an ids file or a directory that the current entry removes from the catalog. Takes
// ownership of it, including the directory's allocated path.
void removal_add(struct store *s, const uint8_t uuid[16], struct store_file *f, struct ids *i, char *directory);
// Takes the removals of the entries up to `durable`, which the catalog has durably stored. The caller owns the list.
struct removal *removal_take(struct store *s, uint64_t durable);
// Works like removal_take(), and also renames the files whose names may be used again. Then call removal_unlink(),
// which may be slow but does not use the store and can run in the thread pool. Finally, call removal_end() in the
// loop's thread, which also frees the list.
struct removal *removal_begin(struct store *s, uint64_t durable);
void removal_unlink(const struct removal *list);
void removal_end(struct removal *list);
void unlink_database(const char *path); // Also unlinks the files that SQLite keeps beside the database.
// Returns true if the text is empty, or is a suffix of the files that SQLite creates beside a database.
bool database_has_suffix(const char *text);
void removal_free(struct removal *list);
bool directory_has_data(const char *dbpath);
bool store_has_later_generation(const char *dbpath); // whether a generation-<n> directory exists (generation.c)
bool store_is_directory(const char *name);           // Returns true for the name of a collection's directory.
bool store_is_file(const char *name);                // Returns true for the name of a database in such a directory.
void remove_unknown_files(struct store *s);
void remove_unknown_tables(struct store *s); // Drops the tables of internal.sqlite that the catalog does not list.
// Returns the highest applied index of the files that the catalog does not list.
uint64_t unknown_files_applied(struct store *s);

// --- maintenance.c ---
// The caller must hold the mutex `maintenance`.
void store_checkpoint(struct operation *op, struct store *s, struct db *d);
// Checkpoints and truncates the WAL of one file that is no longer being written. The caller must hold that mutex.
void store_release_idle_wal(struct operation *op, struct store *s, int64_t now_ms);

// --- pending index rows (pending_upkeep.c) ---
// Writes and commits some pending rows of a file that is no longer being loaded. Returns false if there is no such file.
// May yield. The caller must hold the mutex `maintenance`.
bool store_write_pending(struct operation *op, struct store *s, int64_t now_ms);

// --- durability (sync.c) ---
struct sync_job { // the paths that the thread pool must sync
  struct path_list {
    char **paths;
    size_t n;
  } files, databases, names; // `databases` are synced through SQLite; for `names`, the parent directory is synced
};
bool db_has_transaction(const struct db *d); // Returns true if it has a transaction that may be committed now.
// Runs a job in the thread pool in several parts, so that a stop need not wait for thousands of syncs. Fails if the
// operation is interrupted. Yields.
[[nodiscard]] bool sync_in_pool(struct operation *op, const struct sync_job *j, struct error *err);
void store_commit_all(struct store *s);
// Commits the transactions that are due. If there are too many for one step, the next call continues with the others.
void store_commit_due(struct store *s, int64_t now_ms);
void sync_add_wal(struct db *d, struct sync_job *j);
// Adds the WAL, and also the database file if it has never been synced.
void sync_add_database(struct db *d, struct sync_job *j);
// Adds the directories with new files, and their parent.
void sync_add_directories(struct store *s, struct sync_job *j);
void sync_run(void *job);
void sync_free(struct sync_job *j);

#endif
