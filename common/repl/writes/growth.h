// The effect of unapplied changes on the size of a capped collection. An insert adds it to the stored size, so it can
// choose its evictions without waiting for the earlier writes. No function here yields.
#ifndef SHARDLET_REPL_GROWTH_H
#define SHARDLET_REPL_GROWTH_H

#include <stdint.h>

struct write;

struct growth {
  int64_t count, bytes; // negative if the collection shrinks
  int64_t inserts, evictions;
  int64_t last_evicted; // the highest record id among the evictions, or 0
};

// Records the effect of the changes that were just added to the write's open entry.
void write_note_growth(struct write *w, struct growth g);
// Returns the effect of this write's unproposed changes, and of the pending entries of all writes on its collection
// (write_set_collection()).
struct growth write_pending_growth(const struct write *w);

#endif
