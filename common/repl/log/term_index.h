// Maps each index of a log to its term. It stores one run for each term, so it stays small however long the log is.
#ifndef SHARDLET_REPL_TERM_INDEX_H
#define SHARDLET_REPL_TERM_INDEX_H

#include <stddef.h>
#include <stdint.h>

struct trail {
  uint64_t first, last;             // the range of indexes; it is empty if last == first - 1
  uint64_t snapshot, snapshot_term; // index and term that the last snapshot ends with, 0 = none
  struct trail_run {
    uint64_t first, term;
  } *runs;
  size_t n, cap;
};

void trail_reset(struct trail *t, uint64_t first, uint64_t snapshot, uint64_t snapshot_term); // Empties the index.
void trail_append(struct trail *t, uint64_t term);   // Adds an entry at last + 1.
void trail_truncate(struct trail *t, uint64_t from); // Removes the entries from `from` on.
void trail_cut(struct trail *t, uint64_t first);     // Removes the entries before `first`.
// Returns the entry's term, or 0 if it is unknown. The term of the snapshot's last entry is always known.
uint64_t trail_term(const struct trail *t, uint64_t index);
void trail_free(struct trail *t);

#endif
