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

struct store_file {   // lives while the catalog knows the file or a scan has it
  struct table table; // .db: own_db, or the store's internal one
  struct db own_db;
  struct store *store;
  struct collection_core *core;
  enum file_state state;
  uint64_t created;         // the entry that made it
  int64_t loaded_ms;        // when an entry of a bulk load last put a document into it
  size_t refs;              // generations, scans, and one while the catalog knows it or it waits for removal
  size_t scans;             // open ones that read it: its connection stays until they end
  bool forgotten;           // by the catalog
  bool kept_open;           // forgotten, but scans go on reading it
  struct store_file *heir;  // forgotten by a merge: the file that has its documents now (referenced)
  struct range_file *shown; // in the collection's newest generation, where the counters are shown
};

struct index_definition {
  uint32_t id;
  bson_t *spec;
  bool ready;
};

struct owned_interval { // from min to the next one's
  uint8_t *min;
  size_t min_len;
  uint32_t file;
};

struct intervals {
  struct owned_interval *list; // sorted; the first has min_len 0
  size_t n;
};

struct generation {        // what readers see: an immutable copy of a core's state
  struct collection shown; // first, so that one is the other
  struct arena *arena;
  struct collection_core *core;
  size_t refs;
  struct generation *next, *prev; // those of the core that somebody holds
};

struct collection_core { // one collection as it is now
  struct store *store;
  uint8_t uuid[16];
  uint32_t number;  // in this process; none is used again
  uint64_t adopted; // the time at which a range arrived last
  uint64_t written; // the time of the last entry that has changed a document in this process
  struct departures departures;
  uint64_t created;           // the time of its creation; 0 = before this process began
  uint64_t redefined;         // the time of view_note_definition(); 0 = none
  struct follower *followers; // open scans that follow relocations (reads/relocation.h)
  bool relocated;             // a new shard key or a merge has moved a document to another file in this process
  char *ns;
  bson_t *options, *shard_key;
  bool internal;
  bool new_files;                   // made since the directory was last fsynced
  struct index_definition *indexes; // by id; [0] is _id; none for a view
  size_t n_indexes;
  struct store_file **files; // by id
  size_t n_files;
  struct intervals intervals;
  struct ids *ids;     // NULL while no file needs it
  uint64_t ids_since;  // the entry from which on it has rows
  uint32_t next_index; // above every index id that was ever used
  // Counters that run ahead on a primary; 0 = to be taken from the applied state.
  int64_t rid_counter;
  uint32_t index_counter;
  struct slice_result slice;
  bool has_slice;
  struct generation *newest, *generations;
  bool stale; // to be shown anew at the end of the entry
  struct collection_core *next_stale;
  struct range_file draft_file; // of a draft (draft.h): where its documents are going to be; id 0 = it is none
  struct collection_core *next_draft;
  size_t refs; // generations, and one while the catalog knows it
};

struct removal { // files to unlink once the catalog that forgot them is durable
  struct removal *next;
  uint64_t entry;          // that forgot it
  uint8_t uuid[16];        // of the collection
  struct store_file *file; // or NULL:
  struct ids *ids;         // or NULL:
  bool stays;              // the ids file belongs to a new life of the collection
  char *directory;         // of a dropped collection, when empty
};

struct store {
  char *base, *dbpath; // the data directory; the generation in it that counts (copy.h)
  char *role;
  int lock_fd;
  struct pairing pairing;
  struct db_limits limits;
  struct commit_policy policy;
  uint64_t patched_bytes;  // see store_patched_bytes()
  uint64_t uncopied_bytes; // of all WALs, as of the last tick: what checkpoints may add to the files
  uint64_t wal_bytes;      // the size of all WALs and open transactions at that tick
  uint64_t free_bytes;     // of the file system, as of free_ms
  int64_t free_ms;
  int64_t give_back_ms;      // clock_mono_ms() from which WALs may be given back to a nearly full disk
  int64_t gave_back_ms;      // when that began the last time that it has ended
  int64_t wasteful_since_ms; // clock_mono_ms() since which a WAL has waited for an early checkpoint; 0 = none has
  struct db catalog, internal;
  struct db *all;             // every database, open or not
  struct db *newest, *oldest; // open range and ids files, by last use
  size_t n_open, max_open;
  size_t most_open; // the limit while an entry needs more than max_open; it follows the limit on descriptors
  struct memory_pool spare_dbs;
  size_t n_known;                      // databases in `all`
  uint64_t unread;                     // reads of files that could not be opened
  struct error unread_why;             // of the last one
  size_t n_kept;                       // forgotten files whose connections stay for their scans
  struct map *by_ns, *by_uuid, *files; // collection_core, collection_core, file_handle
  struct collection_core *drafts;      // in none of these
  struct store_file *last_file;        // the last one an entry named
  struct scan *active;                 // scans with statements that are not saved
  struct store_watcher *watchers;      // watch.h
  struct sessions *sessions;
  uint64_t applied, replay_target;
  uint64_t snapshot; // all of this and before is durable
  bool replayed;
  bool holds;       // the last pass of a checkpoint, or the commit of a deferred transaction
  bool delays_bulk; // a file with scattered writes is being checkpointed
  uint64_t generation;
  struct history history;
  struct map *floors; // namespace -> time (view_raise_floor())
  uint64_t floors_raised;
  struct map *shared_parts;   // by collection number (mvcc/shared_versions.h); NULL = none yet
  uint64_t view_stamp;        // the last stamp that a part of a view has got
  struct map *names;          // of collections that were dropped or renamed since history.since -> when
  uint64_t last_ts;           // of the last entry
  uint64_t entry_at;          // the time from which snapshots contain all its changes
  uint64_t change_at;         // the same for the change that is being applied
  uint64_t last_change_index; // see store_last_change()
  uint32_t numbers;
  uint32_t next_file, file_counter; // as applied; running ahead (0 = to be taken from it)
  // The entry that is being applied.
  uint64_t entry;
  int64_t entry_wall;
  int64_t entry_ms;         // clock_mono_ms() when its application began
  uint32_t change;          // the number of the change that is being applied, from 1
  bool last_change;         // the change being applied is its last
  bool in_group;            // it is a part of an entry group (entry_group.h)
  void (*pause)(void *ctx); // as passed to store_apply_long()
  void *pause_ctx;
  struct db **touched;
  size_t n_touched, touched_cap;
  struct collection_core *stale;
  struct arena *arena; // for one change
  // Maintenance.
  struct mutex maintenance; // one of store_tick() and store_snapshot() at a time
  struct removal *removals, **removals_end;
  uint64_t copies;     // temporary files made
  bool stale_ids;      // the catalog has rows of them
  struct purge *purge; // the pass that is on its way
};

// --- the store itself (store.c) ---
struct store *store_alloc(const char *base, uint64_t generation, const char *role); // not loaded
void store_place(struct store *s, uint64_t generation);                             // its paths
bool store_load(struct store *s, struct error *err);
void store_free(struct store *s); // databases that are still open are closed as they are

// --- open databases (open_files.c) ---
void store_add_db(struct store *s, struct db *d);
void store_remove_db(struct store *s, struct db *d);
void store_opened(struct store *s, struct db *d); // enters it among the open ones; may close others
void store_closed(struct store *s, struct db *d);
void store_used(struct store *s, struct db *d);
void store_trim_open(struct store *s);
// After a database could not be opened: whether that was for want of descriptors, and another one is closed for it.
bool store_free_descriptors(struct store *s);

// --- files (file.c) ---
struct store_file *file_find(struct store *s, uint32_t id);
struct store_file *file_new(struct collection_core *c, uint32_t id, enum file_state state, uint64_t created);
// At start: reads what the file has. A file that is not there, or not usable, but newer than the last snapshot will be
// made again from the log.
bool file_load(struct store_file *f, const bson_t *definitions, struct error *err);
// Opens its database for reading, in a transaction. false: there is nothing to read.
bool file_read(struct store_file *f);
// For the entry being applied: whether the file needs it. Then it is open (made, if necessary) and in a write
// transaction.
bool file_touch(struct store_file *f);
void file_scan_ends(struct store_file *f);                       // one of f->scans, which the caller counted
void file_forget(struct store_file *f, bool dropped);            // the catalog does, with the whole collection or alone
void file_merged(struct store_file *f, struct store_file *heir); // the same, when its documents went to another file
char *file_path(const struct store *s, const uint8_t uuid[16], const char *name); // malloc'd
bool ids_read(struct collection_core *c);
bool ids_touch(struct collection_core *c);
bool ids_load(struct collection_core *c, struct error *err);
void ids_forget(struct collection_core *c);
bool make_directory(const char *path, struct error *err);

// --- references to files (file_refs.c) ---
struct store_file *file_ref(struct store_file *f);
void file_unref(struct store_file *f);
// Where the documents of a file are now: itself, or what it was merged into.
struct store_file *file_now(struct store_file *f);

// --- the entry being applied (touched.c) ---
bool store_touch(struct store *s,
                 struct db *d); // whether the open database needs the entry; then in a write transaction
// Returns true if the database already has the change that is being applied. It need not be open.
bool store_has_change(const struct store *s, const struct db *d);
// Lets a database be committed and closed in the middle of the entry. Its last change must be complete.
void store_suspend_file(struct db *d);
// Reports that the database needs nothing more of the change that is being applied, so that it can be closed.
void store_end_file(struct store *s, struct db *d);
void core_mark_stale(struct collection_core *c);
// A collection of this name is gone, with this entry: views of earlier times cannot say what it was.
void store_name_changed(struct store *s, const char *ns);
void store_end_entry(struct store *s); // all its changes are applied: readers see them from now on

// --- collections in memory (collection.c) ---
struct collection_core *core_new(struct store *s, const uint8_t uuid[16], const char *ns, const bson_t *options,
                                 const bson_t *shard_key);
// The same, but neither its name nor its uuid leads to it.
struct collection_core *core_unlisted(struct store *s, const uint8_t uuid[16], const char *ns, const bson_t *options,
                                      const bson_t *shard_key);
void core_free(struct collection_core *c);              // forgets it: readers keep their generations
bool core_has_history(const struct collection_core *c); // all that users may use in transactions
void core_unref(struct collection_core *c);
void core_show(struct collection_core *c); // makes a new generation
void core_set_dropped(struct collection_core *c);
struct collection_core *core_of(const struct collection *c);
struct index_definition *core_index(const struct collection_core *c, uint32_t id);
void core_add_index(struct collection_core *c, uint32_t id, const bson_t *spec, bool ready);
void core_add_id_index(struct collection_core *c); // as its options have it
void core_remove_index(struct collection_core *c, uint32_t id);
void core_add_file(struct collection_core *c, struct store_file *f);
void core_remove_file(struct collection_core *c, struct store_file *f);
struct store_file *core_file(const struct collection_core *c, uint32_t id);
struct store_file *core_lowest_active(const struct collection_core *c);
bool ns_is_internal(const char *ns);
void core_show_counters(struct store_file *f);

// --- intervals (intervals.c): always sorted and covering ---
void intervals_init(struct intervals *v, uint32_t file); // one for everything
void intervals_append(struct intervals *v, struct key min, uint32_t file);
void intervals_set(struct intervals *v, struct key min, struct key max,
                   uint32_t file); // cuts what is there; len 0 = without bound
void intervals_replace(struct intervals *v, uint32_t file, uint32_t by);
void intervals_extend(struct intervals *v); // the shard key has one more field: MinKey in every bound
uint32_t intervals_find(const struct intervals *v, struct key k);
void intervals_free(struct intervals *v);

// --- what is written of them (catalog.c; catalog_load.c reads it): in a write transaction of the catalog ---
bool catalog_open(struct store *s, bool fresh, struct error *err);
bool catalog_load(struct store *s, struct error *err);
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
                           uint32_t file); // rows of the ids file that name it are to be purged
const bson_t *catalog_file_definitions(struct store *s, uint32_t id, struct arena *a);

// --- catalog changes of an entry (catalog_changes.c) ---
bool apply_catalog_change(struct store *s, const struct change *c); // false: not of this kind
bool changes_each_file(const struct change *c);                     // of its collection

// --- sessions (sessions.c) ---
struct sessions *sessions_load(struct store *s);
void sessions_free(struct sessions *t);
void sessions_finalize(struct sessions *t);
// A record may wait in memory until sessions_end_run(), which must precede a change of the catalog and the end of the entry.
void sessions_apply(struct store *s, const struct change *c);
void sessions_end_run(struct sessions *t);
void sessions_forget_keys(struct store *s, const uint8_t collection[16]); // its shard key is another one now

// --- stale rows of ids files (ids_purge.c) ---
void ids_purge_free(struct purge *p);
void ids_purge(struct store *s); // a slice of the work there is; only after replay

// --- scans ---
void scans_save_all(struct store *s);

// --- removal of files (removal.c) ---
// Takes over what the catalog has forgotten in this entry: a file, an ids file, or a directory (malloc'd path).
void removal_add(struct store *s, const uint8_t uuid[16], struct store_file *f, struct ids *i, char *directory);
// Those that were forgotten up to this entry, which the catalog has durably. The list is the caller's.
struct removal *removal_take(struct store *s, uint64_t durable);
// The same, to remove them: takes away the names that may be used again. Then removal_unlink(), which needs nothing of
// the store and may take long (for the pool), and removal_end() in the loop's thread again, which also frees the list.
struct removal *removal_begin(struct store *s, uint64_t durable);
void removal_unlink(const struct removal *list);
void removal_end(struct removal *list);
void unlink_database(const char *path); // and what SQLite has beside it
// Returns true if the text is empty, or is a suffix of the files that SQLite creates beside a database.
bool database_has_suffix(const char *text);
void removal_free(struct removal *list);
bool directory_has_data(const char *dbpath);
bool store_has_later_generation(const char *dbpath); // whether a generation-<n> directory exists (generation.c)
bool store_is_directory(const char *name);           // of a collection
bool store_is_file(const char *name);                // a database in one
void remove_unknown_files(struct store *s);
void remove_unknown_tables(struct store *s);     // of internal.sqlite
uint64_t unknown_files_applied(struct store *s); // the highest index any file that the catalog does not know has

// --- maintenance.c ---
void store_checkpoint(struct operation *op, struct store *s, struct db *d); // for who has the mutex `maintenance`
// Checkpoints and truncates the WAL of one file that is no longer being written. The caller must hold that mutex.
void store_release_idle_wal(struct operation *op, struct store *s, int64_t now_ms);

// --- pending index rows (pending_upkeep.c) ---
// Writes and commits some pending rows of a file that is no longer being loaded. Returns false if there is no such file.
// May yield. The caller must hold the mutex `maintenance`.
bool store_write_pending(struct operation *op, struct store *s, int64_t now_ms);

// --- durability (sync.c) ---
struct sync_job { // what the pool is to fsync
  struct path_list {
    char **paths;
    size_t n;
  } files, databases, names; // databases: only through SQLite; names: the directory in which each is
};
bool db_has_transaction(const struct db *d); // one that may be ended
void store_commit_all(struct store *s);
void store_commit_due(struct store *s, int64_t now_ms);
void sync_add_wal(struct db *d, struct sync_job *j);
void sync_add_database(struct db *d, struct sync_job *j);       // itself if it is fresh, and its WAL
void sync_add_directories(struct store *s, struct sync_job *j); // in which files were made, and the one above
void sync_run(void *job);
void sync_free(struct sync_job *j);

#endif
