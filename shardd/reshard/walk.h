// Scans the documents of a collection that this shard owns, while clients write to it and its files are merged or
// deleted. A document that stays unchanged during the whole scan is returned at least once. Only walk_next() may yield.
#ifndef SHARDLET_SHARDD_RESHARD_WALK_H
#define SHARDLET_SHARDD_RESHARD_WALK_H

#include "common/base/id_set.h"
#include "shardd/shard.h"

// The caller sets the first three fields, and optionally `once`. All other fields start as zero.
struct walk {
  struct shard *sh;
  const struct routing *routing; // must outlive the walk
  int64_t end_rid;     // this and later record ids are skipped; otherwise a bulk load could prolong the walk forever
  struct arena *arena; // holds the scan
  struct scan *scan;   // NULL between two files
  uint32_t file;
  struct id_set visited_files; // the ids of the files whose scan has started
  bool finished;
  bool once;              // return no document twice; this takes memory for each document
  struct id_set returned; // record ids, if `once` is set
};

// Advances by one row, which is selected with the probability `share`. *doc is a copy in `a`. It is NULL if the row is
// an orphan or is not selected, and at the end of a file or of the walk.
[[nodiscard]] bool walk_next(struct operation *op, struct walk *w, double share, struct arena *a, const bson_t **doc,
                             struct error *err);
void walk_save(struct walk *w); // Call it before yielding outside walk_next().
void walk_free(struct walk *w);
bool walk_owns(const struct walk *w, struct arena *a, const bson_t *doc); // Returns false for an orphan.
// Returns the collection, which is valid until the next yield. Fails with NULL if it was dropped.
[[nodiscard]] struct collection *walk_collection(const struct walk *w, struct error *err);

#endif
