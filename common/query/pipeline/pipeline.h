// Aggregation pipelines: pull-based stages over a source of documents.
//
// Pure: a pipeline knows documents, not storage or network. Whoever runs it gives a source and, for stages that need
// more than documents ($collStats, $lookup, $out, $currentOp...), a set of hooks. A source may yield; stages keep no
// state that a yield could invalidate.
#ifndef SHARDLET_QUERY_PIPELINE_H
#define SHARDLET_QUERY_PIPELINE_H

#include "common/query/expression/expression.h"
#include "common/query/match/match.h"
#include "common/query/sort.h"

// Gives the next document (valid until the next call) or sets *doc to NULL at the end. ctx is the source's own.
struct doc_source {
  bool (*next)(void *ctx, const bson_t **doc, struct error *err);
  void *ctx;
};

struct pipeline;

// What $lookup, $unionWith and $graphLookup ask of whoever runs the pipeline: to read other collections of its
// database.
struct foreign_read; // the host's own
struct pipeline_host {
  void *ctx;
  // The results of `stages` over a collection, which sees the variables `let` (values, may be NULL). collection NULL:
  // the stages make their own documents. May yield.
  bool (*open)(void *ctx, const char *collection, const bson_t *stages, const bson_t *let, struct foreign_read **out,
               struct error *err);
  // The next one (valid until the next call), NULL at the end. May yield.
  bool (*next)(struct foreign_read *f, const bson_t **doc, struct error *err);
  void (*end)(struct foreign_read *f); // at any time; never yields
};

// Parses `stages` (an array). err: 40324 "Unrecognized pipeline stage name: '$foo'", or a stage's own.
// Stages that only the caller can produce documents for ($collStats, $indexStats, $currentOp, $listSessions,
// $shardedDataDistribution, $documents, $changeStream...) are recognised as `initial`: see below.
struct pipeline *pipeline_parse(struct arena *a, const bson_t *stages, struct variables *vars, struct error *err);

// Moves $match, $skip and $limit forward where the results stay the same. Before anything else is asked of it.
bool pipeline_optimize(struct pipeline *p, struct error *err);

bool pipeline_knows_stage(const char *name); // also one that is refused by name

// The first stage when it produces its own documents, e.g. "$collStats" with its argument; NULL when the source is a
// collection.
const char *pipeline_initial_stage(const struct pipeline *p, bson_value_t *argument);
// The last stage when it writes ("$out", "$merge"); NULL otherwise.
const char *pipeline_writing_stage(const struct pipeline *p, bson_value_t *argument);

// Whether the first stage is $geoNear. The caller then chooses the field (*key, if it is not NULL), reads what the
// filter for it finds, nearest first, and hands over the filter as it was parsed.
bool pipeline_is_near(const struct pipeline *p, const char **key);
const bson_t *pipeline_near_filter(struct pipeline *p, const char *key);
void pipeline_measure(struct pipeline *p, const struct match *m);

// Whether a stage reads other collections: the pipeline then needs a host.
bool pipeline_reads_others(const struct pipeline *p);
void pipeline_set_host(struct pipeline *p, const struct pipeline_host *host); // which lives as long

// Leading $match stages joined, which the caller answers from an index; the pipeline then skips them. May be empty.
const bson_t *pipeline_take_match(struct pipeline *p);
// A leading $sort (after the matches), with the limit that follows it (0 = none), which the caller may answer from an
// index.
bool pipeline_leading_sort(const struct pipeline *p, const bson_t **sort, int64_t *limit);
// ... when it did. Returns a $project's specification of the fields that it has to keep; NULL: all.
const bson_t *pipeline_drop_leading_sort(struct pipeline *p);

// Of a $sample, which gives the documents with the least lots. A source that draws them itself may leave the others
// out.
struct sample_lots {
  int64_t size;
  bool drawn;   // by the source, which says ...
  uint64_t lot; // ... that of the document that it gave last
};
struct sample_lots *pipeline_leading_sample(const struct pipeline *p); // NULL: another stage is the first

// Splits for a sharded collection: `shards` runs on every shard, `merger` on the router
// over the shards' results. merge_sort: the pattern by which the shards' streams are to be merged first, or NULL. Both
// are arrays of stages, made from the parsed form. A pipeline that needs no merging has an empty merger.
struct pipeline_split {
  const bson_t *shards, *merger;
  const bson_t *merge_sort;
};
void pipeline_split(struct arena *a, const struct pipeline *p, struct pipeline_split *out);

// What running it spends from: whoever pulls says in it what a long stage does.
struct budget *pipeline_budget(const struct pipeline *p);

struct metadata *pipeline_metadata(const struct pipeline *p); // what $meta gives; the source fills it

// How much memory each stage may hold, and where it may put more. Without this: 100 MiB, and nowhere.
void pipeline_set_spilling(struct pipeline *p, struct spill_options o);

// Runs: pull documents until *doc is NULL.
void pipeline_start(struct pipeline *p, struct doc_source source);
bool pipeline_next(struct pipeline *p, const bson_t **doc, struct error *err);

// --- explain (pipeline_explain.c) ---

void pipeline_watch(struct pipeline *p); // before it runs: the description is to tell what each stage did
// The stages that the caller has not taken over, as an array, in MongoDB's serialised form.
void pipeline_describe(const struct pipeline *p, bson_t *array);

struct stage_effort {
  int64_t returned, micros; // the time includes that of the stages before
};
struct stage_effort pipeline_source_effort(const struct pipeline *p);

// Whether those stages are no more than a find can do besides filter and sort: $skip, $limit, $project, in this order.
struct pipeline_as_find {
  int64_t skip, limit;      // 0: none
  const bson_t *projection; // NULL: none
  bool simple;              // it only chooses fields
};
bool pipeline_is_find(const struct pipeline *p, struct pipeline_as_find *out);

#endif
