// Verifies at start that the files of a data directory belong together.
//
// A member skips the log entries that a file already has, and replays only the entries after its last snapshot. A file
// or a log that is missing, older or foreign would therefore lose writes without any error. These values prevent that:
//
// - The catalog and the log store the same random member id.
// - Every commit stores in its file an identity, derived from the member id and the file's name, and an index up to
//   which the log was durable. The log must reach that index.
// - Every snapshot stores in the catalog a manifest with the applied index and the identity of each other file. The
//   catalog is durable before the log records the snapshot, so its snapshot index is at least the log's.
//
// Files of format 1, and files that an initial sync copied, keep their old identity until they are written.
#ifndef SHARDLET_STORE_PAIRING_H
#define SHARDLET_STORE_PAIRING_H

#include "common/store/store.h"

// A summary of the directory's Raft log at start.
struct log_summary {
  bool exists;
  uint64_t member;     // 0 if the log is new or of format 1
  uint64_t generation; // of the data files (copy.h)
  uint64_t snapshot;   // the index after which the replay starts
  uint64_t last;       // the highest index that the log has reached
};

// Returns the member id, which the log must store before it receives entries.
uint64_t store_member(const struct store *s);
// Sets the function that returns the index up to which the log is durable. Passing NULL before the log is closed
// keeps the last value.
void store_watch_log(struct store *s, uint64_t (*durable)(void *ctx), void *ctx);

// --- for the store itself ---

struct db;

struct pairing {
  uint64_t member;
  uint64_t logged; // the log has all entries up to this index, and they are applied
  uint64_t (*durable)(void *ctx);
  void *durable_ctx;
  // These are set only while the store is loaded.
  const struct log_summary *log; // NULL if the log is not checked
  struct map *manifest;          // file name -> struct manifest_row
  bool copied;                   // an initial sync wrote the files, and no snapshot has followed
};

// The three checks fail with UserDataInconsistent and a message that says how to recover.
// Checks the directory before any file is opened. `empty`: the generation has no data files.
[[nodiscard]] bool pairing_check_directory(const struct store *s, bool empty, struct error *err);
// Checks the open catalog against the log, reads the manifest, and raises an older catalog to STORE_FORMAT.
[[nodiscard]] bool pairing_check_catalog(struct store *s, struct error *err);
// Checks a file that was just opened, before anything writes to it. Does nothing after the store is loaded.
[[nodiscard]] bool pairing_check_file(const struct store *s, struct db *d, struct error *err);
void pairing_end_load(struct store *s);

// Writes the identity and the log's index into a transaction that is about to commit.
void pairing_stamp(void *store, struct db *d);
// Adds the committed state of a file to a manifest.
void pairing_list_file(const struct store *s, const struct db *d, bson_t *manifest);
// Writes the manifest into the catalog's transaction. All files in it must be durable.
void pairing_write_manifest(struct store *s, const bson_t *manifest);

#endif
