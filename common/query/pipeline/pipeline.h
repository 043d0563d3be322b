// Aggregation pipelines. Each stage pulls documents from the stage before it, and the first stage pulls from a source.
//
// A pipeline has no access to storage or the network. The caller supplies the source, and hooks for stages that need
// more than documents, such as $lookup. A running pipeline may yield in its source, its hooks and its work budget.
// Stages keep no state that a yield could invalidate.
#ifndef SHARDLET_QUERY_PIPELINE_H
#define SHARDLET_QUERY_PIPELINE_H

#include "common/query/expression/expression.h"
#include "common/query/match/match.h"
#include "common/query/sort.h"

// A source of documents. next() returns a document that is valid until the next call, or sets *doc to NULL at the end.
struct doc_source {
  bool (*next)(void *ctx, const bson_t **doc, struct error *err);
  void *ctx;
};

struct pipeline;

// The hooks through which $lookup, $unionWith and $graphLookup read other collections of the database.
struct foreign_read; // defined by the host
struct pipeline_host {
  void *ctx;
  // Starts `stages` on a collection, with the variable values in `let`, which may be NULL. `collection` is NULL if the
  // stages produce their own documents. May yield.
  bool (*open)(void *ctx, const char *collection, const bson_t *stages, const bson_t *let, struct foreign_read **out,
               struct error *err);
  // Returns the next document, which is valid until the next call, or NULL at the end. May yield.
  bool (*next)(struct foreign_read *f, const bson_t **doc, struct error *err);
  void (*end)(struct foreign_read *f); // Closes the read at any time. Never yields.
  // Returns false if the read has met a random view so far, also in a nested join. The hook may be NULL. Never yields.
  bool (*is_repeatable)(const struct foreign_read *f);
  bool in_transaction; // a failed read aborts the client's transaction
};

// Parses an array of stages. Fails with error 40324 for an unknown stage, or with a stage's own error. For some first
// stages the caller must produce the documents (pipeline_initial_stage()). Examples are $collStats, $indexStats,
// $currentOp, $listSessions, $shardedDataDistribution, $documents and $changeStream.
[[nodiscard]] struct pipeline *pipeline_parse(struct arena *a, const bson_t *stages, struct variables *vars,
                                              struct error *err);

struct pipeline_routing {
  const bson_t *filter;   // selects the shards; the pipeline owns it
  bool held_by_collation; // more rewrites apply if the collation turns out to be the simple one
};

// A zeroed struct is always correct.
struct optimize_options {
  bool knows_collation;             // the variables have the collation that will apply
  bool has_plain_ids;               // the source is an ordinary collection, so no _id is an array
  struct pipeline_routing *routing; // receives the results for a router; may be NULL
};

// Rewrites the pipeline (rewrite/README.md). Only pipeline_set_spilling() may be called before it. May yield through
// the work budget.
[[nodiscard]] bool pipeline_optimize(struct pipeline *p, struct optimize_options o, struct error *err);

bool pipeline_knows_stage(const char *name); // Returns true for a known stage, even if it is not supported.

// Returns the name and the argument of the first stage if that produces its own documents, such as "$collStats".
// Returns NULL if the source is a collection.
const char *pipeline_initial_stage(const struct pipeline *p, bson_value_t *argument);
// Returns the name and the argument of the last stage if it is $out or $merge, and NULL otherwise.
const char *pipeline_writing_stage(const struct pipeline *p, bson_value_t *argument);

// pipeline_is_near() returns true if the first stage is $geoNear. The caller then chooses the field, which is *key
// unless that is NULL. It gets the filter from pipeline_near_filter(), passes the parsed filter to pipeline_measure(),
// and supplies the matching documents, nearest first.
bool pipeline_is_near(const struct pipeline *p, const char **key);
const bson_t *pipeline_near_filter(struct pipeline *p, const char *key);
void pipeline_measure(struct pipeline *p, const struct match *m);

// Returns true if a stage reads other collections. The pipeline then needs a host.
bool pipeline_reads_others(const struct pipeline *p);
void pipeline_set_host(struct pipeline *p, const struct pipeline_host *host); // `host` must outlive the pipeline.

// Removes the leading $match stages and returns their conjunction, which may be empty. The caller must apply it, and
// can use an index to do so.
const bson_t *pipeline_take_match(struct pipeline *p);
// Returns true if a $sort follows the leading $match stages. *limit is the limit after it, or 0. The caller may provide
// this order from an index.
bool pipeline_leading_sort(const struct pipeline *p, const bson_t **sort, int64_t *limit);
// Removes that $sort after the caller has taken it over. Returns a $project specification of the fields that the caller
// must keep, or NULL for all fields.
const bson_t *pipeline_drop_leading_sort(struct pipeline *p);

// The state of a $sample, which returns the documents with the smallest random sort keys (lots). A source that
// generates these keys itself may omit the other documents.
struct sample_lots {
  int64_t size;
  bool drawn;   // the source generates the keys
  uint64_t lot; // the key of the source's last document
};
// Returns NULL unless the first stage is $sample.
struct sample_lots *pipeline_leading_sample(const struct pipeline *p);

// A pipeline that is split for a sharded collection. `shards` runs on every shard, and `merger` runs on the router over
// their results. Both are arrays of stages, serialized from the parsed form. `merger` is empty if no merging stage is
// needed. `merge_sort` is the sort pattern by which the router first merges the shards' streams, or NULL.
struct pipeline_split {
  const bson_t *shards, *merger;
  const bson_t *merge_sort;
};
void pipeline_split(struct arena *a, const struct pipeline *p, struct pipeline_split *out);

// Returns the pipeline's work budget. The caller uses it to decide whether a long stage yields.
struct budget *pipeline_budget(const struct pipeline *p);

struct metadata *pipeline_metadata(const struct pipeline *p); // Returns the values of $meta, which the source fills in.

// Sets the memory limit of each stage and the place to which it may spill. The default is 100 MiB without spilling.
void pipeline_set_spilling(struct pipeline *p, struct spill_options o);

// Connects the source. Then call pipeline_next() until *doc is NULL.
void pipeline_start(struct pipeline *p, struct doc_source source);
[[nodiscard]] bool pipeline_next(struct pipeline *p, const bson_t **doc, struct error *err);

// --- Explain (pipeline_explain.c) ---

// Collects execution statistics for pipeline_describe(). Call it before the pipeline runs.
void pipeline_watch(struct pipeline *p);
// Appends the stages that the caller has not taken over, in MongoDB's serialized form.
void pipeline_describe(const struct pipeline *p, bson_t *array);

struct stage_effort {
  int64_t returned, micros; // the time includes the earlier stages
};
struct stage_effort pipeline_source_effort(const struct pipeline *p);

// pipeline_is_find() returns true if the remaining stages are at most $skip, $limit and $project, in this order. A find
// can then replace the pipeline.
struct pipeline_as_find {
  int64_t skip, limit;      // 0: none
  const bson_t *projection; // NULL: none
  bool simple;              // the projection only selects fields
};
bool pipeline_is_find(const struct pipeline *p, struct pipeline_as_find *out);

// If a command's `let` has this number, $group varies the order of its groups and of the elements of each $addToSet.
#define ORDER_SEED_VARIABLE "shardletOrderSeed"

#endif
