// What one index can do for a query, and which of two the rules of planner.h prefer.
#ifndef SHARDLET_NODE_CANDIDATE_H
#define SHARDLET_NODE_CANDIDATE_H

#include "common/node/plans/plan.h"

struct planning {
  struct arena *arena;
  const struct collection *collection;
  const struct query *query;
  const struct access *access; // NULL: everything is seen, as it is now
  const char *required;        // special_path() of the filter
  bool whole_indexes;          // an index may be scanned without bounds, because a collection scan is forbidden
};

struct candidate {
  const struct index *index;
  struct plan plan;   // without its ranges; it borrows from the index
  size_t points;      // leading fields that are fixed to single values or lists of them
  size_t constrained; // leading fields with bounds
  size_t split;       // it gives the sort when each point of so many leading fields is read apart; 0: as it is
  bool unique_point;
};

// false: the index is of no use. hinted: it is used whatever it offers, also when a sparse or partial one lacks
// documents that the filter matches. choice: as of struct bounds_index.
bool candidate_consider(const struct planning *g, const struct index *index, bool hinted, size_t choice,
                        struct candidate *out);
bool candidate_better(const struct candidate *x, const struct candidate *y);

// The field that an index must answer for: that of $near, or the words of $text. NULL: any index will do, or none.
const char *special_path(const struct match *m);
bool index_is_text(const struct index *index);

#endif
