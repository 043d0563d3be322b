// Merges several range files. Their documents are copied, with their record ids, into a staged file that replaces them.
//
//   1. Create the staged file, and remember the collection's definitions.
//   2. Copy the documents in batches, file by file. Track concurrent changes from the applied entries.
//   3. Copy the changed documents again, until few are left.
//   4. Under the exclusive namespace lock, log the remaining documents and the merge in one entry.
//
// Invariants
// - In step 4, the namespace has no unapplied proposals and no prepared transactions. The tracked changes are therefore
//   all that the copy lacks. If the copy's document count or size differs from that of the files, the merge is abandoned.
// - Open transactions continue during step 4, and their changes go to the new file (common/repl/writes/redirects.h).
//   Other writes wait until the entry is applied.
// - A write that has waited for the namespace lock, or has yielded at all, locates its documents again, with
//   collection_file_now() (write_targets.c) or from the start. Every member would skip a change that names a removed
//   file, and the write would be lost.
// - A file that overlaps a task of config.rangeDeletions is not merged, because the task works on the files that the
//   range had when it began. A migration registers its task before it begins.
// - No files are merged while an index is being built, because the build works on the files that existed when it began.
//   A staged file whose definitions have become outdated is discarded.
// - Until step 4 is logged, the only effect is the staged file. A new primary drops that file.
#ifndef SHARDLET_SHARDD_FILE_MERGE_H
#define SHARDLET_SHARDD_FILE_MERGE_H

#include "shardd/ranges/file_merge_changes.h"
#include "shardd/ranges/file_merge_policy.h"
#include "shardd/shard.h"

struct file_merge {
  struct shard *sh;
  struct arena *arena;
  uint8_t collection[16];
  const char *ns;
  struct merge_run run;
  struct file_changes *changes; // during the merge, it must receive every applied entry (file_changes_entry())

  uint32_t target; // the staged file; 0 until it is created
  const bson_t *shard_key;
  uint32_t *indexes; // the ids of the indexes when the staged file was created
  size_t n_indexes;
  size_t at;    // the file that is being copied
  size_t few;   // the maximum number of changed documents that may remain for step 4
  size_t slack; // multiplies the limits of step 4
  int setbacks; // how often step 3 has made no progress, or has left too much
  struct scan *scan;
  int switches; // the number of earlier attempts at step 4
  bool done;
  int64_t batch_began_ms;
  int64_t documents, bytes; // the amount copied
  int64_t recopied;         // documents that were copied again because they changed
  int64_t blocked_us;       // how long step 4 blocked writes
};

// Returns true if the collection's files may be merged now. Does not yield.
bool file_merge_possible(const struct shard *sh, const struct collection *c);
// Returns true if the file must not be merged, because an overlapping range is migrating or awaits deletion. Does not
// yield.
bool file_merge_excluded(const struct shard *sh, const struct collection *c, uint32_t file);

// Runs all steps. The caller sets the first group of m's fields. May yield. On failure nothing has changed, except that
// the next primary cleans up if the operation was killed or the member stepped down. Fails with
// ConflictingOperationInProgress if another operation interferes.
[[nodiscard]] bool file_merge_run(struct operation *op, struct file_merge *m, struct error *err);

#endif
