// Chooses how a query is answered: by which index, over which ranges, in which direction.
//
// Rules, in this order: the hint; a unique index all of whose fields are fixed to single values (_id first); the index
// with most leading fields fixed to points; then most constrained fields; then one that gives the sort; then the one
// with fewer fields. An index that nothing constrains is used only for its order. Otherwise all documents are scanned.
// A plan is never wrong: whatever the bounds leave open is decided by the filter, which is applied to every document.
//
// Where no index is of use for the whole filter, but one bounds each alternative of its $or, these are read one after
// the other, and what was given already is left out.
//
// Documents are not read where an index says all that is asked (plan_keys.h): how many match, or which of them have a
// value that another one gave already.
#ifndef SHARDLET_NODE_PLANNER_H
#define SHARDLET_NODE_PLANNER_H

#include "common/node/node.h"
#include "common/node/plans/query.h"
#include "common/query/match/bounds.h"
#include "common/store/scan.h"

// Where documents that this shard does not own are left out, as explain shows it.
enum ownership_filter {
  OWNERSHIP_NONE,      // the request sees everything: no versions, read concern available, not sharded
  OWNERSHIP_KEY_FIXED, // the filter fixes the whole shard key: explain shows no stage, the document is checked silently
  OWNERSHIP_ON_KEY,    // by the index key's bytes, before the document is read
  OWNERSHIP_ON_DOC,
};

struct plan {
  bool empty;             // the filter contradicts itself: nothing is read
  const char *index_name; // NULL: a scan of all documents
  uint32_t index_id;
  const bson_t *index_key;
  bool unique, sparse, partial, multikey, all_points;
  bool collated; // the index has a collation: its keys are no bytes of the documents' strings
  struct index_bounds bounds;
  struct key_range *ranges; // n_ranges 0: all of the index
  size_t n_ranges;
  const bson_t *min, *max; // where the ranges are the query's own and not the filter's
  bool backward;
  const struct near *near; // the query's: the index has its field; NULL = none
  bool by_distance;        // rows come by their distance from it, not in the index's order
  bool by_order;           // rows of several files are merged by key (or by insertion)
  bool gives_sort;         // rows come in the order that the query's sort asks for
  bool needs_sort;         // rows have to be sorted afterwards
  bool covers_filter;      // the bounds say all that the filter says
  enum ownership_filter ownership;
  bool keys_alone;       // the keys say which documents match, and nothing more is asked: their rows come without them
  struct plan *branches; // the alternatives of an $or, each by an index; n_branches 0 = there are none
  size_t n_branches;
  size_t value_fields; // rows whose keys are the same in so many fields give the same value; one will do. 0 = all
};

enum { PLAN_MAX_RANGES = 200000 }; // of one scan; more $in values than this are answered by wider ranges and the filter
// An $or of more is answered by a scan of all documents.
enum { PLAN_MAX_BRANCHES = 100, PLAN_MAX_BYTES = 4 << 20 };

// Everything in *out lives in `a`; it refers to the index by id and name, not by pointer, so that it outlives catalog
// changes. err BadValue for a hint that names no index; NoQueryExecutionPlans, Location51174, 51175: the query's min
// and max do not go with it; NoQueryExecutionPlans also for $near without a geo index.
bool plan_choose(struct arena *a, const struct collection *c, const struct query *q, const struct access *x,
                 struct plan *out, struct error *err);
// Tells the log of slow commands of it.
void plan_note(struct request *r, const struct plan *p);
// The scan for a plan. err QueryPlanKilled when the index is gone.
bool plan_scan(const struct collection *c, const struct plan *p, struct scan_spec *out, struct error *err);

// Another index with the same key, set apart by an option; NULL = none.
const struct index *index_beside(const struct collection *c, const struct index *index);

// The pieces, for tests.
bool plan_gives_sort(const bson_t *index_key, const struct index_bounds *b, const bson_t *sort, bool *backward);
bool plan_filter_implies(struct arena *a, const struct match *m, const struct collation *c,
                         const bson_t *partial_filter);

#endif
