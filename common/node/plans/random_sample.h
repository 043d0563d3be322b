// The rows of a small $sample, without reading the others. Nothing here yields.
//
// Every record id between a file's first and last one is equally likely to be drawn, whether or not it has a document.
// The draws happen at simulated random times, on average once for each id in a unit of time. A document's lot is the
// time of its first draw. The lots are therefore distributed as if every document had drawn one, they come in ascending
// order, and the lots of several shards can be compared.
// If too many draws find no document, the remaining documents are read after all, and they get later times.
#ifndef SHARDLET_NODE_RANDOM_SAMPLE_H
#define SHARDLET_NODE_RANDOM_SAMPLE_H

#include "common/store/store.h"

struct draws;

// Returns true if drawing is likely to be cheaper than reading all documents.
bool draws_are_worth(const struct collection *c, int64_t size);
struct draws *draws_new(struct arena *a, struct collection *c);
// Returns the next location to read, which may repeat an earlier one. Returns false once the tries are used up.
bool draws_next(struct draws *d, uint32_t *file, int64_t *rid);
bool draws_given_up(const struct draws *d);
// Returns the lot of the document that was drawn last or, after the draws are given up, of a document that was never
// drawn. Apart from their order, the lots are uniformly distributed.
uint64_t draws_lot(const struct draws *d);

#endif
