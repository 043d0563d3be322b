// How a query is answered: by which index, over which ranges, in which direction.
//
// A plan refers to its index by id and name, not by pointer, so that it outlives changes of the catalog.
#ifndef SHARDLET_NODE_PLAN_H
#define SHARDLET_NODE_PLAN_H

#include "common/bson/key_fields.h"
#include "common/node/node.h"
#include "common/node/plans/query.h"
#include "common/query/match/match_part.h"

// Where documents that this shard does not own are left out, as explain shows it.
enum ownership_filter {
  OWNERSHIP_NONE,      // the request sees everything: no versions, read concern available, not sharded
  OWNERSHIP_KEY_FIXED, // the filter fixes the whole shard key: explain shows no stage, the document is checked silently
  OWNERSHIP_ON_KEY,    // by the index key, before the document is read
  OWNERSHIP_ON_DOC,
};

// What is concluded from an index's keys without the documents (plan_keys.h). Sets of fields have bit i for field i.
struct key_use {
  struct match_part filter; // judged by the key before the document is read
  bool alone;               // the keys say all that is asked: documents are read only where a value is unclear
  bool picks;               // they say which rows a sort with a limit gives: only those documents are read (top_k.h)
  uint32_t fields;          // the values that are needed for either
  bool shard_points;        // the keys begin with these, which say whose the document is
  size_t value_fields;      // rows whose keys are the same in so many fields give the same value; one will do. 0 = all
};

struct plan {
  bool empty; // the filter contradicts itself: nothing is read
  bool drawn; // a scan of all documents that begins with random ones, and mostly ends there (random_sample.h)
  const char *index_name; // NULL: a scan of all documents
  uint32_t index_id;
  const bson_t *index_key;
  const bson_t *index_collation; // for explain; NULL = simple
  const char *summary;           // index_summary()
  bool unique, sparse, partial, multikey, all_points;
  bool plain;                     // its keys are values or hashes of the pattern's fields, and `arrays` is known
  uint8_t arrays[KEY_MAX_FIELDS]; // as of now (struct key_traits)
  bool collated;                  // the index has a collation: its keys are no bytes of the documents' strings
  struct index_bounds bounds;
  struct key_range *ranges; // n_ranges 0: all of the index
  size_t n_ranges;
  const struct sieve *sieve; // NULL: the ranges say all that the bounds say
  const bson_t *min, *max;   // where the ranges are the query's own and not the filter's
  bool backward;
  const struct near *near; // the query's: the index has its field; NULL = none
  bool by_distance;        // rows come by their distance from it, not in the index's order
  bool by_order;           // rows of several files are merged by key (or by insertion)
  bool gives_sort;         // rows come in the order that the query's sort asks for
  bool needs_sort;         // rows have to be sorted afterwards
  bool covers_filter;      // the bounds say all that the filter says
  enum ownership_filter ownership;
  struct key_use keys;
  const struct match *series_filter; // a measurement that fails it excludes its series (series_plan.h); may be NULL
  // Read in its place: the alternatives of an $or, each by an index, or parts of its own index. One after the other;
  // merged if it gives the sort. n_branches 0 = there are none.
  struct plan *branches;
  size_t n_branches;
  struct plan *rivals; // others that may be better: the executor tries them (trial.h)
  size_t n_rivals;
};

enum {
  PLAN_MAX_RANGES = 200000, // of one scan; more $in values than this are answered by wider ranges and the sieve
  PLAN_MAX_BRANCHES = 200,
  PLAN_MAX_RIVALS = 7,
};

// Makes ranges and sieve from the bounds.
void plan_set_ranges(struct arena *a, struct plan *p);
// The number of the index's field with this path; the number of its fields if there is none.
size_t plan_field(const struct plan *p, const char *path);
// Tells the log of slow commands of it.
void plan_note(struct request *r, const struct plan *p);
// The scan for a plan. err QueryPlanKilled when the index is gone.
bool plan_scan(const struct collection *c, const struct plan *p, struct scan_spec *out, struct error *err);

#endif
