// A query plan, which specifies the index, the key ranges and the direction of the scan.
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
  // no filtering: the request has no version, its read concern is `available`, or the collection is not sharded.
  OWNERSHIP_NONE,
  OWNERSHIP_KEY_FIXED, // the filter fixes the whole shard key: explain shows no stage, the document is checked silently
  OWNERSHIP_ON_KEY,    // orphans are omitted by their index key, before the document is read
  OWNERSHIP_ON_DOC,
};

// How a plan uses the index keys to avoid reading documents (plan_keys.h). In a set of fields, bit i stands for field
// i.
struct key_use {
  struct match_part filter; // the part of the filter that is tested on the key, before the document is read
  bool alone;               // The keys cover the query. A document is read only if its key does not determine a value.
  bool picks;        // The keys select the rows of a sort with a limit, and only those documents are read (top_k.h).
  uint32_t fields;   // the fields whose values `alone` or `picks` needs
  bool shard_points; // the keys begin with the shard key, so they determine the document's owner
  // Rows that agree in this many leading fields have the same distinct value, so one of them suffices. 0 = read all
  // rows.
  size_t value_fields;
};

struct plan {
  bool empty; // the filter contradicts itself: nothing is read
  bool drawn; // A collection scan that first draws random documents, and usually needs no others (random_sample.h).
  const char *index_name; // NULL: a scan of all documents
  uint32_t index_id;
  const bson_t *index_key;
  const bson_t *index_collation; // for explain; NULL = simple
  const char *summary;           // index_summary()
  bool unique, sparse, partial, multikey, all_points;
  bool plain;                     // its keys are values or hashes of the pattern's fields, and `arrays` is known
  uint8_t arrays[KEY_MAX_FIELDS]; // the positions of arrays in each field when the plan was made (key_traits)
  bool collated;                  // the index has a collation, so its keys do not contain the documents' strings
  struct index_bounds bounds;
  struct key_range *ranges; // n_ranges is 0 for a scan of the whole index
  size_t n_ranges;
  const struct sieve *sieve; // tests keys against the bounds; NULL if the ranges match the bounds exactly
  const bson_t *min, *max;   // set if the range comes from the query's min and max instead of its filter
  bool backward;
  const struct near *near; // the query's $near, whose field is in the index; NULL = none
  bool by_distance;        // rows are ordered by their distance from `near`, not by the index
  bool by_order;           // rows of several files are merged by key (or by insertion)
  bool gives_sort;         // rows come in the order that the query's sort asks for
  bool needs_sort;         // rows have to be sorted afterwards
  bool covers_filter;      // the bounds are equivalent to the whole filter
  enum ownership_filter ownership;
  struct key_use keys;
  const struct match *series_filter; // a measurement that fails it excludes its series (series_plan.h); may be NULL
  // The plans that are scanned instead of this one: an index scan for each alternative of an $or, or the parts of this
  // plan's index. They are read in sequence, or merged if the plan gives the sort. n_branches is 0 if there are none.
  struct plan *branches;
  size_t n_branches;
  struct plan *rivals; // other plans that may be better, which the executor tries (trial.h)
  size_t n_rivals;
  // Set on a branch that has rivals, and on those rivals. Their trial counts only the documents that pass this part of
  // the branch, because the matches of other branches say nothing about its index. It may be NULL.
  const struct match *branch_filter;
};

enum {
  PLAN_MAX_RANGES = 200000, // for one scan; a larger $in is answered by wider ranges and the sieve
  PLAN_MAX_BRANCHES = 200,
  PLAN_MAX_RIVALS = 7,
};

// Makes ranges and sieve from the bounds.
void plan_set_ranges(struct arena *a, struct plan *p);
// Updates the properties that the plan of an $or derives from its branches.
void plan_join_branches(struct plan *p);
// Returns true if the plan or one of its branches has rivals.
bool plan_has_trial(const struct plan *p);
// Returns the position of the index field with this path, or the number of fields if there is none.
size_t plan_field(const struct plan *p, const char *path);
// Records the plan for the log of slow commands.
void plan_note(struct request *r, const struct plan *p);
// Builds the scan specification for a plan. Fails with QueryPlanKilled if the index has been dropped.
[[nodiscard]] bool plan_scan(const struct collection *c, const struct plan *p, struct scan_spec *out,
                             struct error *err);

#endif
