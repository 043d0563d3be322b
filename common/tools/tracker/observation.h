// The steps of recording a finished command that do not depend on shard keys. No function here yields.
#ifndef SHARDLET_WORKLOAD_TESTING_OBSERVATION_H
#define SHARDLET_WORKLOAD_TESTING_OBSERVATION_H

#include "common/tools/tracker/tracker.h"

// A list in a reply whose entries name statements by their position, in ascending order.
struct indexed_list {
  bson_t entries, entry;
  bson_iter_t it;
  const char *index_field;
  bool has_entry;
};

struct observation {
  struct indexed_list errors, upserts;
  struct tracker *t;
  struct request *r;
  const bson_t *reply;
  const struct error *err; // the error of the whole command, until a statement has taken it
  unsigned rejections;     // the result of rejections_take()
  struct origin origin;
  enum gap gap; // only if the origin has no line
  size_t statements;
  const char *last_ns; // the collection of the previous statement
};

// Prepares the recording of a request. Returns false if the request repeats a retryable write that is already recorded.
bool observation_begin(struct observation *o, struct request *r, const bson_t *reply);
// Counts a statement in the totals.
void observation_count(struct observation *o, const struct statement *s);
// Counts a statement's shape, which must be the last result of tracker_build_shape(). Returns its record, or `unkept` if
// the records are full. *unkept must be zeroed.
struct shape_record *observation_count_shape(const struct observation *o, const struct statement *s,
                                             struct collection_record *c, struct shape_record *unkept);
int64_t observed_writes(const struct observation *o, const struct statement *s); // Estimates the written documents.
bool observed_clean_up(const struct observation *o,
                       const struct statement *s); // Returns whether a test empties a collection.
// Returns the entry for a statement, or NULL. The indexes of successive calls must not decrease.
const bson_t *indexed_list_entry(struct indexed_list *l, size_t index);
// Builds the key of a shape record in the scratch buffer, and makes *shape a view of the shape in it. `collation` is the
// collection's default, or NULL.
void tracker_build_shape(struct tracker *t, const struct statement *s, const bson_t *collation, bson_t *shape);
// Returns the shape that identifies the statement's findings. This is `built`, the shape from tracker_build_shape(),
// unless the rewrites of a pipeline have changed its filter.
const bson_t *shape_in_findings(struct arena *a, const struct statement *s, const bson_t *collation,
                                const bson_t *built);
const bson_t *overflow_shape(struct arena *a);

#endif
