// Stages: how they are parsed, run, described and split. A stage is one table line (struct stage_type) with its
// functions.
#ifndef SHARDLET_QUERY_PIPELINE_INTERNAL_H
#define SHARDLET_QUERY_PIPELINE_INTERNAL_H

#include "common/query/metadata.h"
#include "common/query/pipeline/pipeline.h"
#include "common/query/values.h"

enum { PIPELINE_STAGE_MAX_BYTES = 100 * 1024 * 1024, PIPELINE_MAX_STAGES = 1000 };

struct stage;

struct stage_parser {
  struct arena *arena;
  struct pipeline *pipeline;
  struct variables *vars;
  bool inside_facet;
  bool is_part;       // see pipeline_part.h
  const char *inside; // the stage that contains this sub-pipeline, such as "$lookup"; NULL = none
  int depth;          // the nesting depth of sub-pipelines
  struct error *err;
};

// What happens to a stage when the pipeline is split between shards and a router.
enum stage_placement {
  PLACE_SHARDS, // runs on each shard by itself
  PLACE_GROUP,  // a partial group on the shards, a merging one on the router
  PLACE_SORT,   // sorted on the shards, merged on the router
  PLACE_NEAR,   // on the shards, merged by distance on the router
  // on the router; each shard returns only as many documents as this and the following $skip and $limit stages read.
  PLACE_LIMIT,
  PLACE_SAMPLE, // the shards draw random sort keys, and the router merges by them
  PLACE_FACET,  // each facet is split, provided that all of them reduce the data to send
  PLACE_MERGER, // on the router, like all later stages
};

struct stage_type {
  const char *name;
  // Prepares s->state from s->spec. Alternatively, it adds other stages in this stage's place and sets *added.
  bool (*parse)(struct stage_parser *p, struct stage *s, bool *added);
  // Returns the next document, which is valid until the next call, or sets *doc to NULL at the end. If the hook is
  // NULL, the stage passes its input on unchanged.
  bool (*next)(struct stage *s, const bson_t **doc, struct error *err);
  void (*describe)(const struct stage *s, bson_t *out); // NULL: {name: spec}
  enum stage_placement placement;
  bool initial; // only as the first stage: produces documents
  bool writes;  // only as the last stage
  bool on_router;
  bool refused; // MongoDB has this stage, but shardlet does not support it
  bool foreign; // reads other collections
};

// The fields that a stage can do without (narrowing.h). A zeroed struct is always correct.
struct stage_fields {
  const struct field_subset *needed;    // the input is reduced to these fields
  const struct field_subset *passed_on; // a projection copies only these fields
  const struct field_subset *visible;   // the first stage of a run hides all other fields
  const bson_t *original;               // the document whose fields it has hidden, or NULL
  const struct stage *run_start;        // in the last stage of a run, the first one
  bool depth_is_checked;                // no input document exceeds DOC_MAX_RESULT_DEPTH
};

struct stage {
  const struct stage_type *type;
  struct pipeline *pipeline;
  bson_value_t spec;
  void *state;
  struct arena *scratch;          // holds the last returned document; stage_pull() empties it
  size_t at;                      // the stage's position in the pipeline
  bool absorbed;                  // the previous stage does this stage's work
  const struct transform *narrow; // reduces each pulled document to the needed fields; NULL = all
  struct stage_fields fields;
  struct spill spill; // see stage_spill()
  struct stage_effort effort;
  bson_value_t pulled[META_KINDS]; // the metadata of the document that it pulled last
};

struct pipeline {
  struct arena *arena;
  struct variables *vars;
  struct stage **stages;
  size_t n, cap;
  size_t first; // stages before this one were taken over by the caller
  struct doc_source source;
  struct pipeline *outer;           // in a facet, the pipeline that contains the $facet
  const struct pipeline_host *host; // set only in the outermost pipeline
  bool foreign;                     // some stage reads other collections; set only in the outermost pipeline
  struct spill_options spilling;    // set only in the outermost pipeline
  bool watched;                     // execution statistics are collected for explain
  struct stage_effort source_effort;
};

extern const struct stage_type STAGES_SIMPLE[];  // stages.c: $match, $sort, $limit, $skip, $project...
extern const struct stage_type STAGES_GROUP[];   // stage_group.c
extern const struct stage_type STAGES_DERIVED[]; // stages_derived.c: $count, $sortByCount, $bucket
extern const struct stage_type STAGES_UNWIND[];  // stage_unwind.c
extern const struct stage_type STAGES_FACET[];   // stage_facet.c
extern const struct stage_type STAGES_SAMPLE[];  // stage_sample.c
extern const struct stage_type STAGES_LOOKUP[];  // stage_lookup.c
extern const struct stage_type STAGES_GRAPH[];   // stage_graph_lookup.c
extern const struct stage_type STAGES_UNION[];   // stage_union_with.c
extern const struct stage_type STAGES_WRITING[]; // stage_writing.c: $out, $merge
extern const struct stage_type STAGES_REDACT[];  // stage_redact.c
extern const struct stage_type STAGES_BUCKET_AUTO[];
extern const struct stage_type STAGES_DENSIFY[];
extern const struct stage_type STAGES_GROUP_ENDS[];
extern const struct stage_type STAGES_WINDOW[];
extern const struct stage_type STAGES_FILL[];
extern const struct stage_type STAGES_GEO_NEAR[];           // stage_geo_near.c
extern const struct stage_type STAGES_METADATA[];           // stage_metadata.c
extern const struct stage_type STAGES_EXTERNAL[];           // stages_external.c: initial stages, refused ones
const struct stage_type *stage_type_find(const char *name); // stage_table.c, which lists these tables; NULL: none

const struct collation *pipeline_collation(const struct pipeline *p); // NULL = simple

// Parses {name: spec} and appends it to the pipeline. `spec` is copied.
bool pipeline_add_stage(struct stage_parser *p, const char *name, const bson_value_t *spec);
struct pipeline *pipeline_parse_stages(struct stage_parser *outer, const bson_t *stages);
void pipeline_append(struct pipeline *p, struct stage *s); // Appends a stage that is already parsed.
// Tells each $sort of the $limit behind it, and each $lookup of its $unwind.
void pipeline_join_neighbours(struct pipeline *p);

bool stage_is(const struct stage *s, const char *name);
bson_value_t stage_option(const struct stage *s, const char *name); // a field of its specification, or missing
// Returns a further arena, which the stage may reset at any time. It is freed with the pipeline.
struct arena *stage_arena(const struct stage *s);

// Empties the stage's scratch arena, and then reads the next document from the previous stage.
[[nodiscard]] bool stage_pull(struct stage *s, const bson_t **doc, struct error *err);
// Restores the metadata of the document that the stage pulled last.
void stage_recall_metadata(const struct stage *s);

// Returns the stage's memory limit and its means of spilling to disk.
struct spill *stage_spill(struct stage *s, enum spill_kind kind);
// Returns a sorter that uses the stage's memory limit and disk.
struct sorter *stage_sorter(struct stage *s, struct arena *a, const struct sort *by, int64_t limit);
[[nodiscard]] bool stage_next_sorted(struct sorter *x, const bson_t **doc, struct error *err);
// Sets ExceededMemoryLimit and returns false. Use it if spilling cannot help, for example because a single group is too
// large.
[[nodiscard]] bool stage_memory_exceeded(const struct stage *s, struct error *err);

// These functions expose $sort and $limit to the code that splits a pipeline or sorts by an index.
const struct sort *stage_sort_of(const struct stage *s, int64_t *limit); // NULL if it is not a $sort
const struct sort *stage_near_sort(const struct stage *s);               // Returns the sort by distance of a $geoNear.
void stage_sort_set_limit(struct stage *s, int64_t limit);
// Returns the most documents that the leading $skip and $limit stages of the list read, or 0 if there is no limit.
int64_t stages_read_at_most(struct stage *const *stages, size_t n);

const struct projection *stage_projection_of(const struct stage *s); // NULL: no $project, $addFields or $unset

struct facet {
  const char *name, *number;
  struct pipeline *pipeline;
  struct facet *next;
};
const struct facet *stage_facets_of(const struct stage *s); // NULL: no $facet, nor a half of one

#define STAGE_CARRY_METADATA "$_internalCarryScore"
#define STAGE_TAKE_METADATA "$_internalTakeScore"

// The field in which $_internalSampleLots, a shard's half of $sample, stores the random sort key of a document.
#define SAMPLE_LOT "\x01lot"

// Returns false unless the stage is an $unwind, and otherwise reads its options. *index_path is NULL without
// includeArrayIndex.
bool stage_unwind_of(const struct stage *s, const char **path, const char **index_path, bool *preserve);

// Makes a $lookup do the work of the $unwind of its results, which must directly follow it.
void stage_lookup_absorb(struct stage *s, struct stage *behind);
// Each appends a $match to the stage's sub-pipeline, and copies the filter. Only a $unionWith changes its specification.
void stage_lookup_restrict(struct stage *s, const bson_t *filter);
void stage_union_restrict(struct stage *s, const bson_t *filter);
// Makes a $unionWith read only the fields of the projection, which must outlive it. NULL means all fields.
void stage_union_narrow(struct stage *s, const bson_t *projection);

// The two halves of a $group, as specifications.
const bson_t *stage_group_partial(struct arena *a, const struct stage *s);
const bson_t *stage_group_merge(struct arena *a, const struct stage *s);
// stage_group_takes_ends() returns true for a $group whose accumulators are all $first or $last, and sets *last if one
// is $last. stage_group_only_counts() returns true for a $group that only counts all documents.
bool stage_group_takes_ends(const struct stage *s, bool *last);
bool stage_group_only_counts(const struct stage *s);
// Returns true if the values of a $group grow with the number of documents.
bool stage_group_collects(const struct stage *s);
// Evaluates the _id by which a document is grouped. *id is allocated from the stage's scratch arena, and *key gets
// bytes that are equal within a group.
[[nodiscard]] bool stage_group_key(struct stage *s, const struct expression *by, const bson_t *doc, bson_value_t *id,
                                   struct buf *key, struct error *err);

#endif
