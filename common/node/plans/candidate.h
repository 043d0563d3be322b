// Evaluates how well an index can serve a query, and compares two candidates by the rules in planner.h.
#ifndef SHARDLET_NODE_CANDIDATE_H
#define SHARDLET_NODE_CANDIDATE_H

#include "common/node/plans/plan.h"

struct planning {
  struct arena *arena;
  const struct collection *collection;
  const struct query *query;
  const struct access *access; // NULL = read all current documents, without filtering orphans
  const char *required;        // special_path() of the filter
  bool whole_indexes;          // an index may be scanned without bounds, because a collection scan is forbidden
};

struct candidate {
  const struct index *index;
  struct plan plan;   // without its ranges; it borrows from the index
  size_t points;      // leading fields that are fixed to single values or lists of them
  size_t constrained; // leading fields with bounds
  // The index gives the sort if each point of this many leading fields is scanned separately. 0 = no split is needed.
  size_t split;
  bool unique_point;
};

// Evaluates an index, and returns false if it is of no use. A `hinted` index is used even if it narrows nothing, and
// even if it is sparse or partial and lacks matching documents. `choice` is the field of that name in struct
// bounds_index.
bool candidate_consider(const struct planning *g, const struct index *index, bool hinted, size_t choice,
                        struct candidate *out);
bool candidate_better(const struct candidate *x, const struct candidate *y);

// Returns the path that requires a special index: the field of $near, or the words of $text. Returns NULL if the filter
// needs no particular index.
const char *special_path(const struct match *m);
bool index_is_text(const struct index *index);

#endif
