// One SQLite database file of the store, with its connection, its transaction and its statements.
//
// Each file has one connection, which only the loop's thread uses. Reads and writes run in a transaction that stays
// open across many log entries, because a read outside a transaction costs 4 us more for two locks and the WAL's index.
// Call db_read() or db_write() before you read or write. store_tick() ends the transactions.
//
// An error of SQLite ends the process, because an I/O error rolls back the whole open transaction, including entries
// that have been acknowledged. The log has these entries, and the next start applies them again. A full disk is not
// such an error (disk_space.h).
#ifndef SHARDLET_STORE_DB_H
#define SHARDLET_STORE_DB_H

#include <sqlite3.h>
#include <stddef.h>
#include <stdint.h>

#include <bson/bson.h>

#include "common/base/error.h"
#include "common/bson/key.h"
#include "common/store/files/memory_db.h"

enum db_transaction { DB_IDLE, DB_READ, DB_WRITE };

enum db_commit_mode { // see commit_policy.h
  COMMIT_PROMPT,
  COMMIT_DEFERRED,     // the open transaction may exceed the usual age and size
  COMMIT_WAS_DEFERRED, // the last committed transaction was deferred, and no open one is
};

enum db_checkpoint_phase { // see maintenance.c
  CHECKPOINT_NONE,
  CHECKPOINT_RUNNING,   // the thread pool is copying the WAL
  CHECKPOINT_THROTTLED, // earlier passes have not kept up with the writes, so writers wait for this one
};

// The bytes of a page. Pages of 8 KiB make scans 5% faster, but scattered writes to a large index half as fast.
enum { DB_PAGE = 4096, DB_FRAME = DB_PAGE + 24 }; // a frame of a WAL is a header and a page
enum {
  // An open database has descriptors for the file, its WAL and the WAL's index. SQLite also keeps the descriptor of a
  // closed second connection, such as a checkpoint's, because closing it would release the first connection's locks.
  DB_DESCRIPTORS = 4,
};

struct db_limits {     // bytes
  size_t commit_dirty; // a transaction is committed when it has this many dirty bytes
  // A checkpoint begins when the WAL is this large. A bulk load has an allowance beyond it (commit_policy.h).
  size_t checkpoint_wal;
  size_t wal;              // beyond this size, a commit runs a checkpoint in the event loop, however long that takes
  size_t checkpoint_again; // after an incomplete checkpoint, the next one waits until the WAL has grown by this much
  size_t scarce;           // with less free disk space, the WAL files are truncated
  size_t defer_from;       // a transaction with fewer dirty bytes is not deferred (commit_policy.h)
  size_t defer_until;      // the limit for the dirty bytes of all deferred transactions; 0 = none is deferred
  size_t pending_from;     // a smaller index has no pending rows (tables/pending_rows.h)
  size_t pending_cost;     // the limit for the pending rows of all indexes; 0 = no row is pending
};
// Returns the limits that follow from the tunables. The result is static.
const struct db_limits *db_default_limits(void);

struct db;
struct db_owner {
  // Writes the state that the owner keeps in memory, such as counters and definitions.
  void (*before_commit)(void *owner);
  void (*closing)(void *owner);       // finalizes its statements
  void (*before_create)(void *owner); // creates the directory for a database that has been in memory
};

// The first changes of a log entry. A file stores this if it is committed in the middle of that entry (touched.c).
struct entry_prefix {
  uint64_t entry;   // it has no meaning unless it is above the file's applied index
  uint32_t changes; // the file has the effects of this many changes
};

// A database is always in one of these states, which db_check_state() asserts:
//
//   state       sql    in_memory   txn        commit_mode      prepared   entry
//   closed      NULL   NULL        DB_IDLE    not DEFERRED     false      0
//   idle        set    NULL        DB_IDLE    not DEFERRED     false      0
//   reading     set    NULL        DB_READ    not DEFERRED     false      0
//   writing     set    any         DB_WRITE   any              any        0
//   applying    set    any         DB_WRITE   any              false      above `applied`
//
// A database is in the state "applying" only while no other code uses the store. A checkpoint can run in every state. It
// pins the database. `fresh`, `unsynced` and `named` record
// what a snapshot still has to sync, and are independent of these states.
struct db {
  char *path;
  sqlite3 *sql;                // NULL = closed
  bool missing;                // the file does not exist, or not yet
  uint64_t applied;            // the index of the last entry that it has, including the open transaction
  uint64_t entry;              // the entry that is being applied to it, or 0; it becomes `applied` when it is complete
  uint32_t change;             // the number of the last change of that entry that has written to it
  struct entry_prefix partial; // the part that it has of an entry after `applied`
  uint64_t committed;          // `applied` as of the last commit
  uint64_t identity;           // as stored in the file (pairing.h); 0 = none
  enum db_transaction txn;
  enum db_commit_mode commit_mode;
  enum db_checkpoint_phase checkpoint;
  int64_t since_ms;   // when the transaction began to write
  size_t dirty_bytes; // an estimate of the bytes that the transaction has written
  size_t wal_bytes;   // the bytes of the WAL that are not known to be checkpointed, as of the last commit
  bool wal_uncopied;  // the WAL certainly has a frame that no checkpoint has copied
  size_t wal_tried;   // wal_bytes when an external reader kept the last checkpoint from finishing; otherwise 0
  int64_t file_bytes; // the size of the database's pages, including those in the WAL, as of the last commit
  bool fresh;         // the file is new and has never been synced, which the next snapshot does (sync.c)
  bool unsynced;      // committed since the WAL was last fsynced
  bool named;         // the directory has been synced since the file and its WAL were created
  bool awaits_pool;   // an entry group has written it since its last checkpoint, so a commit must not run one
  unsigned pins;      // the jobs in the thread pool and the active scans that keep the database from being closed
  unsigned lists;     // may be closed but not freed, because maintenance has it in a list
  bool prepared;      // db_prepare_commit() has run, and nothing has been written since
  // The state of the commit policy (commit_policy.h).
  bool written;                 // an entry has been applied since the last tick
  int64_t written_ms;           // the last tick that found `written` set
  size_t entry_bytes;           // the size of the entries in the open transaction
  int64_t began_apply_us;       // commit_policy.apply_us when the transaction began
  uint64_t began_single_writes; // commit_policy.single_writes at that time
  bool bulk_load;               // the last deferred transaction had few writes of single documents
  size_t wal_allowance;         // raises the limits of the WAL while commits are deferred
  // The connection.
  struct memory_db *in_memory;     // not NULL while the file is not created yet (db_open_in_memory())
  int reserved[DB_DESCRIPTORS];    // descriptors that are held for that file
  struct cached_statement *cached; // the statements of db_cached()
  sqlite3_stmt *begin, *commit, *set_meta, *get_meta, *page_count, *first_meta;
  const struct db_limits *limits;
  const struct db_owner *owner_ops;
  void *owner;
  void (*stamp)(void *store, struct db *d); // called before each commit of a write; may be NULL
  void (*wake)(void *store, struct db *d);  // called when a transaction begins while `rests` is set
  void *store;
  bool rests;                         // the tick has nothing to do for it, so it is not in the store's list `awake`
  size_t rested_wal_bytes;            // wal_bytes when it began to rest
  struct db *next_awake, *prev_awake; // that list
  struct db *next, *prev;             // the list of all databases of the store
  struct db *newer, *older;           // the open databases by last use, except the catalog and internal.sqlite
};

// Opens the database. With `create`, it creates the file and its meta table if necessary. On failure, it also sets
// `missing` if the file does not exist, or if it has no meta table because a crash has interrupted its creation.
[[nodiscard]] bool db_open(struct db *d, bool create, struct error *err);
// Opens a new database in memory and reserves the descriptors for its file. The caller must call db_write() next. The
// first commit creates the file and replaces the connection, so only the owner may hold statements at that time.
// Returns false if the process has too few descriptors.
[[nodiscard]] bool db_open_in_memory(struct db *d, struct memory_pool *pool);
// Commits and closes. Without `checkpoint`, the WAL stays beside the file.
void db_close(struct db *d, bool checkpoint);
void db_discard(struct db *d); // Closes a database that is no longer needed, and discards its open transaction.
void db_free(struct db *d);    // Frees the memory of a closed database, but not the struct.

// Advances `applied` and `partial` to the values that an open file stores. Returns false if neither has advanced.
bool db_follow_position(struct db *d);
uint64_t db_newest_entry(const struct db *d); // Returns the last entry of which the file has any change.

void db_check_state(const struct db *d); // Aborts unless the database is in a state that struct db lists.

void db_read(struct db *d);
void db_write(struct db *d);
// Writes the owner's state and the applied index into the write transaction, so that db_commit() changes no page.
void db_prepare_commit(struct db *d);
void db_commit(struct db *d); // ends the transaction, if one is open
bool db_due(const struct db *d, int64_t now_ms);
// Copies as much of the WAL as possible into the file. That is all of it if no transaction is open and no other process
// is reading.
void db_checkpoint(struct db *d);
bool db_wal_past(const struct db *d, size_t limit);
size_t db_wal_file_bytes(const struct db *d); // Returns the size of the WAL file on disk, including its unused part.
// Truncates a WAL that has been completely checkpointed, unless it has a reader. Does not sync.
void db_truncate_wal(struct db *d);
void db_allow_wal(struct db *d, size_t bytes); // Sets `wal_allowance` of an open database.
size_t db_wal_limit(const struct db *d);       // Returns the size at which a commit runs a checkpoint itself.
void db_access_page(struct db *d);             // Makes SQLite request a page from its cache.

// Statements live until the connection is closed. The text is trusted.
sqlite3_stmt *db_prepare(struct db *d, const char *sql) __attribute__((nonnull));
sqlite3_stmt *db_preparef(struct db *d, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
void db_exec(struct db *d, const char *sql);
void db_execf(struct db *d, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
// Create and drop a table in a write transaction. `definition` is the text after the table's name.
void db_create_table(struct db *d, const char *name, const char *definition);
void db_drop_table(struct db *d, const char *name);
// Returns a statement that the connection keeps for later calls. `sql` must be a string constant. The caller must reset
// the statement and must not finalize it.
sqlite3_stmt *db_cached(struct db *d, const char *sql);
void db_finalize_cached(struct db *d); // Finalizes those statements before the connection is closed.
// Binds and runs the statement of db_cached(). types: i int64_t, t const char *, k struct key, d const bson_t *.
void db_do(struct db *d, const char *sql, const char *types, ...);
bool db_step(struct db *d, sqlite3_stmt *s); // Returns true if the statement has produced a row.
void db_run(struct db *d, sqlite3_stmt *s);  // Steps the statement to its end, and resets it.
// Works like db_run() for an INSERT, but returns false if the row's key already exists.
bool db_run_unique(struct db *d, sqlite3_stmt *s);

// The data must stay valid until the statement is reset.
void bind_blob(sqlite3_stmt *s, int n, const void *data, size_t len);
void bind_key(sqlite3_stmt *s, int n, struct key k);
struct key column_key(sqlite3_stmt *s, int n); // valid until the next step or reset

// These functions access the values of the meta table by name. A missing integer is returned as `otherwise`, and a
// missing blob has NULL data. A blob is valid until the next call.
int64_t db_meta_i64(struct db *d, const char *name, int64_t otherwise);
struct key db_meta_blob(struct db *d, const char *name);
void db_meta_set_i64(struct db *d, const char *name, int64_t value);
void db_meta_set_blob(struct db *d, const char *name, const void *data, size_t len);
void db_meta_remove(struct db *d, const char *name);

// Ends the process with a line that names the file, what was being done, SQLite's message and what to do about it.
void db_fatal(const struct db *d, const char *operation) __attribute__((noreturn));
const char *db_advice(int code); // Returns what a user can do about an error code of SQLite.

// Returns true if the process has too few descriptors left to open a database.
bool file_no_descriptors(void);
// Opens the WAL of a database for reading, on any thread. Returns the descriptor, which the caller closes, or -1.
[[nodiscard]] int file_open_wal(const char *path);
// Syncs a file that is not a database, such as a WAL or a directory. Ignores a missing file, and ends the process after
// any other error.
void file_sync(const char *path);
void file_sync_directory(const char *path); // Syncs the directory that contains `path`.
// Makes all committed transactions durable. Syncing the WAL by its name is enough, because SQLite has written all
// frames when a commit returns (wal_vfs.h), and the name stays valid while the database is open.
void db_sync_wal(struct db *d);
// Syncs the directory unless that has been done. Call it before a checkpoint writes to the file. SQLite syncs the WAL's
// content then, but a power loss could still remove the WAL's directory entry, and a half-written file can be repaired
// only from its WAL.
void db_sync_names(struct db *d);

#endif
