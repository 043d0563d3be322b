// The rows of a small $sample, without reading the others. Nothing here yields.
//
// Every record id between a file's first and last one is as likely to be drawn, whether it has a document or not. The
// draws come at random times, on average one for each id in a unit of time, and a document's lot is the time of its
// first draw. So lots are distributed as if every document had drawn one, the least come first, and those of several
// shards can be compared. Where too many draws find nothing, the other documents are read after all: their times are
// later.
#ifndef SHARDLET_NODE_RANDOM_SAMPLE_H
#define SHARDLET_NODE_RANDOM_SAMPLE_H

#include "common/store/store.h"

struct draws;

// Whether drawing is likely to be less work than reading all.
bool draws_are_worth(const struct collection *c, int64_t size);
struct draws *draws_new(struct arena *a, struct collection *c);
// Where to look next; the same place may come again. false: there were enough tries, now and from now on.
bool draws_next(struct draws *d, uint32_t *file, int64_t *rid);
bool draws_given_up(const struct draws *d);
// Of the document that was drawn last; once they are given up, of one that was never drawn. Uniform, before the order.
uint64_t draws_lot(const struct draws *d);

#endif
