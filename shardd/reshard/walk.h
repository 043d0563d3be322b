// Going through the documents of a collection that this shard owns, while it is written to and its files are merged or
// deleted. Each that is there unchanged all the time comes at least once.
#ifndef SHARDLET_SHARDD_RESHARD_WALK_H
#define SHARDLET_SHARDD_RESHARD_WALK_H

#include "common/base/id_set.h"
#include "shardd/shard.h"

struct walk { // all zero but for the first three and `once`
  struct shard *sh;
  const struct routing *routing; // outlives it
  int64_t end_rid;     // documents from this one on are newer than the walk, which would never end behind a loader
  struct arena *arena; // of the scan
  struct scan *scan;   // NULL: between two files
  uint32_t file;
  struct id_set begun; // files
  bool over;
  bool once;           // return no document twice; this takes memory for each document
  struct id_set given; // record ids, if `once` is set
};

// One row further. *doc: a copy in `a`; NULL when it is an orphan, was not picked, or the walk is over. share: the
// chance of each to be picked, up to 1.
bool walk_next(struct operation *op, struct walk *w, double share, struct arena *a, const bson_t **doc,
               struct error *err);
void walk_save(struct walk *w); // before the caller yields
void walk_free(struct walk *w);
bool walk_owns(const struct walk *w, struct arena *a, const bson_t *doc);
// As it is now. NULL: err, it was dropped.
struct collection *walk_collection(const struct walk *w, struct error *err);

#endif
