// raft.sqlite, the Raft log on disk. These functions block, so call them in the thread pool or at start.
//
//   entries(idx INTEGER PRIMARY KEY, term, type, data BLOB)    the log; entry.h defines the types
//   state(id, term, vote, snapshot_index, snapshot_term,       one row with the Raft state, and with the end of the
//         members, members_index)                              last snapshot and its configuration
//   notes(name PRIMARY KEY, value BLOB)                        small BSON documents about this member
//
// If the data of an entry is compressed (compression.h), its `type` also contains the original length, times 256. The
// note "saved" has the total number of bytes that compression has saved in the present rows.
//
// The notes include the member's identity and a requested configuration. The note "begins" has the first index of the
// Raft log. Earlier rows are kept for local.oplog.rs and change streams while space allows, and a starting member
// ignores them.
//
// The database uses WAL mode with synchronous=FULL. A commit costs one write and one fdatasync if it overwrites
// existing space in the WAL file. It was measured at 230 us, compared with 222 us for a bare fdatasync of 4 KiB and 410
// us while the file grows. The WAL is therefore filled once when it is created. It is kept across restarts, and it is reused
// from its start after each checkpoint. It shrinks only if it has grown beyond 32 MiB, as it can under an fsync lock.
//
// If the disk is full, a write waits for space. After any other write error the process logs it and exits, because it
// can no longer guarantee durability. A crash leaves each batch either complete or absent.
#ifndef SHARDLET_REPL_LOG_FILE_H
#define SHARDLET_REPL_LOG_FILE_H

#include "common/repl/consensus/consensus.h"

struct log_file;

enum log_op_kind { LOG_PUT_NOTHING, LOG_PUT_VOTE, LOG_PUT_ENTRIES, LOG_PUT_SNAPSHOT, LOG_PUT_MARK, LOG_PUT_NOTE };

// Receives the entries that an append replaces, before they are deleted.
struct log_truncation {
  const char *note;
  // These two functions run in the thread that writes the log. end() follows the last entry, and returns the new value of
  // the note or NULL. That value is stored in the same transaction as the append.
  void (*entry)(struct log_truncation *t, const struct entry *e);
  const bson_t *(*end)(struct log_truncation *t);
  void (*done)(void *t); // runs in the loop's thread when the append is durable
};

struct log_op {
  enum log_op_kind kind;
  uint64_t term, voted_for; // LOG_PUT_VOTE
  // The first index for LOG_PUT_ENTRIES; for LOG_PUT_MARK, earlier entries may be removed once the mark is durable.
  uint64_t first;
  bool replaces;                     // the new entries replace existing ones from `first` on
  struct log_truncation *truncation; // receives the replaced entries; may be NULL
  struct entry **entries;            // holds a reference to each
  size_t n;
  struct snapshot_mark mark; // LOG_PUT_SNAPSHOT also removes all entries, and LOG_PUT_MARK keeps them
  char *name; // the note for LOG_PUT_NOTE; for LOG_PUT_SNAPSHOT, a note to write atomically with it, or NULL
  bson_t *doc;
  void (*done)(void *ctx); // called in the loop's thread when the write is durable; may be NULL
  void *ctx;
};

// Opens or creates the log. Fails if the file is not readable, not writable, damaged or of a newer format.
[[nodiscard]] struct log_file *log_file_open(const char *dbpath, struct error *err);
void log_file_close(struct log_file *f); // Checkpoints and closes the log. Accepts NULL.
bool log_file_exists(const char *dbpath);

// The durable state at the time when the file was opened. The caller owns `heads`, `lengths` and the references to
// membership changes, and releases them with log_found_free().
struct log_found {
  struct consensus_state state;
  struct log_head *heads;
  uint32_t *lengths; // the length of each entry's data
  uint64_t oldest;   // the index of the first row; 0 = none
};
void log_file_load(struct log_file *f, struct log_found *out); // Reads that state. A damaged row ends the process.
void log_found_free(struct log_found *found);
// Reads the index of the last snapshot and the highest index that the log has reached. Both are 0 for a new log.
void log_file_extent(struct log_file *f, uint64_t *snapshot, uint64_t *last);

void log_file_write(struct log_file *f, struct log_op *const *ops, size_t n); // Writes a batch in one transaction.
// Removes some of the entries before `below` if more than `keep` bytes of the file would be in use without compression. Returns true if more should be removed. If it removes any, it sets *oldest to the first remaining index.
bool log_file_cut(struct log_file *f, uint64_t below, uint64_t keep, uint64_t *oldest);
// Returns the disk space that the file occupies without using it, and that log_file_trim() could return.
uint64_t log_file_spare_bytes(struct log_file *f);
// Checkpoints the log, and returns a part of that space to the file system. Returns true if more is left.
bool log_file_trim(struct log_file *f);
bool log_file_checkpoint_due(const struct log_file *f);
void log_file_checkpoint(struct log_file *f, bool empties_wal);

// Reads up to `max` entries from index `from` on, within `max_bytes` but at least one if it exists. Returns their
// number, and the caller owns the references. Any thread may call it, concurrently with a writer.
size_t log_file_read(struct log_file *f, uint64_t from, size_t max, size_t max_bytes, struct entry **out);
// Reads a note, which the caller owns. Returns false if there is none.
bool log_file_note(struct log_file *f, const char *name, bson_t **out);

#endif
