// Chooses the split points of a shard key range. MongoDB's algorithms are implemented as a pure state machine, which
// receives the keys of an index scan.
//
// The caller runs the scan, so it may yield between two keys, and this module does the counting:
//
//   s = split_points_new(a, &spec);                               // NULL: nothing to split, no scan is needed
//   do {
//     scan the shard key index over the range (from split_points_restart()'s key on, when it is set), for each entry:
//       if (split_points_feed(s, key)) split_points_take(s, key, document of the key);
//       if (split_points_enough(s)) break;
//   } while (!split_points_end(s));                               // false: scan once more, the last points move
//   keys = split_points_result(s, &n);
//
// The unit test compares the results with figures from a real cluster.
#ifndef SHARDLET_SHARDING_SPLIT_POINTS_H
#define SHARDLET_SHARDING_SPLIT_POINTS_H

#include "common/base/arena.h"
#include "common/bson/key.h"

enum split_policy {
  SPLIT_BY_SIZE,   // autoSplitVector: pieces of about chunk_bytes, the last few evened out
  SPLIT_HALF_SIZE, // splitVector: a point every half chunk size
  SPLIT_MEDIAN,    // splitVector with force: the median key; the scan is made twice
};

struct split_spec {
  enum split_policy policy;
  int64_t records, bytes; // the totals of the local collection, including orphans
  int64_t chunk_bytes;
  int64_t limit;       // the most points to return; 0 = no limit
  int64_t max_objects; // SPLIT_HALF_SIZE: the most documents in a piece; 0 = 250000
  bool backward;       // the keys are fed in descending order, but the result is still ascending
};

struct split_points; // belongs to its arena

// Returns NULL if there is nothing to split, because the collection is empty or smaller than a chunk. SPLIT_MEDIAN
// ignores the chunk size, and needs only records > 0.
struct split_points *split_points_new(struct arena *a, const struct split_spec *spec);
// Counts the shard key of the next index entry. Returns true if it is a split point, in which case the caller must pass
// its document to split_points_take().
bool split_points_feed(struct split_points *s, struct key key);
// Records the split point, and copies `document`, which is its key as values, such as {customerId: 3784}.
void split_points_take(struct split_points *s, struct key key, const bson_t *document);
bool split_points_enough(const struct split_points *s); // Returns true if the scan may stop.
// Ends a scan. Returns true if the result is complete, and false if another scan is needed from the key of
// split_points_restart() on.
bool split_points_end(struct split_points *s);
struct key split_points_restart(const struct split_points *s); // Inclusive; len 0 = the start of the range.
const bson_t *const *split_points_result(const struct split_points *s, size_t *n);
// Returns true if the first scan has found entries that all have the same key, so that the range cannot be split.
bool split_points_single_key(const struct split_points *s);
int64_t split_points_total(const struct split_points *s); // Returns the first scan's count of entries.
// Returns true if the result was truncated because the reply would have exceeded 16 MiB.
bool split_points_continuation(const struct split_points *s);

// Returns the number of documents above which a range is too large to migrate. `average_bytes` is the average size of the
// collection's documents, or 0 if it has none.
int64_t chunk_most_documents(int64_t chunk_bytes, int64_t average_bytes);

#endif
