// The settings and the results of `shardlet plan`. A share is between 0 and 1, and it is NAN if the input does not
// determine it. No text here is escaped, and only `value` contains a value from a document.
#ifndef SHARDLET_LAUNCHER_PLAN_PLAN_H
#define SHARDLET_LAUNCHER_PLAN_PLAN_H

#include "common/workload/key_traits.h"
#include "deploy/cli/plan/input/evidence.h"
#include "deploy/cli/test/rules.h"

enum { MAX_LAYOUTS = 4, MAX_PLANNED_SHARDS = 64, LARGEST_VALUES = 8, COMMON_VALUES = 5, LISTED_SHAPES = 20 };

struct plan_settings {
  size_t shards[MAX_LAYOUTS], n_layouts; // in the order of the option
  int64_t chunk_bytes;
  double growth;
  bool shows_values, has_given_shards;
  const struct shard_rules *requested;
};

enum measure { MEASURE_DATA, MEASURE_INSERTS, MEASURE_QUERIES, MEASURES };

struct layout {
  size_t shards;
  // The share of each shard, or NULL if it is unknown. Shard 0 is the primary shard. A query counts for each shard that
  // it reaches, so the shares of the queries can add up to more than 1.
  double *shares[MEASURES];
  double largest[MEASURES];
  double targeted; // the share of the queries that restrict the key and reach one shard
  double load;     // the busiest shard's share of the logged operations, or of the inserts if no query is logged
};

enum problem_kind {
  PROBLEM_ARRAY_KEY,
  PROBLEM_UNIQUE_INDEX,
  PROBLEM_JUMBO_VALUE,
  PROBLEM_MONOTONIC_KEY,
  PROBLEM_LOW_CARDINALITY,
  PROBLEM_HOT_SHARD,
  PROBLEM_MISSING_KEY,
  PROBLEM_KEY_UPDATE,
  PROBLEM_UNKNOWN_ORDER,
  PROBLEM_REJECTED,
  PROBLEM_BROADCASTS,
  PROBLEM_KINDS
};

const char *problem_name(enum problem_kind kind); // Returns the kind as the JSON report has it.

struct value_size {
  int64_t documents, bytes; // today
  double future_bytes;      // after the growth
  const bson_t *value;      // NULL without --showValues
};

enum effect { EFFECT_REJECTED, EFFECT_BROADCAST_WRITE, EFFECT_BROADCAST_READ, EFFECT_SEVERAL_SHARDS, EFFECTS };

struct restriction {
  const char *cause; // as in the report of `shardlet test`
  const char *explanation, *remedy;
};

struct affected_shape { // queries that a key does not target in the first layout
  enum effect effect;
  const struct restriction *restriction; // NULL unless they are rejected
  const char *method;
  const bson_t *shape;
  double share; // of the collection's queries
};

struct candidate {
  const bson_t *key;
  const char *text, *first_path;
  bool is_requested, is_rejected; // the user has named the key; MongoDB would reject it
  bool is_current;
  bool has_values; // the figures about its values are known
  int64_t distinct_values;
  double largest_value_share, missing_share, correlation;
  bool values_grow; // growth makes its values larger instead of more numerous
  struct value_size *largest, *most_common;
  size_t n_largest, n_most_common;
  const char *problems[PROBLEM_KINDS]; // the explanations; NULL if the key does not have the problem
  unsigned flaws;                      // has the bit 1 << kind for each problem that rules the key out
  bool concentrates_inserts;           // it can be offered in a choice, but it cannot be recommended
  const char *change;     // how the indexes or the operations must change to allow the key; NULL if they need not
  double broadcast_share; // of the queries that do not restrict the key
  double scattered_share; // also counts ranges, lists and categories that reach most shards; 0 without queries
  int64_t rejected_queries;
  struct affected_shape *shapes; // the rejected ones come first, and then the most frequent
  size_t n_shapes, unlisted_shapes;
  struct layout *layouts;
  double cost;     // the lowest is the best
  size_t position; // in the order of proposal, which decides ties
};

enum verdict {
  VERDICT_RECOMMENDED,
  VERDICT_CHOICE, // between two keys
  VERDICT_NO_GOOD_KEY,
  VERDICT_NOT_ENOUGH_EVIDENCE,
  VERDICT_LEAVE_UNSHARDED, // the collection is small or capped
  VERDICTS
};

struct remedy {                       // how to record a fair sample of the queries
  const char *instructions, *command; // `command` is for mongosh
};

struct collection_plan {
  const char *ns;
  enum verdict verdict;
  // These point into `candidates`, whose layouts are the predictions.
  const struct candidate *recommended; // NULL unless the verdict is VERDICT_RECOMMENDED; it may be the current key
  const struct candidate *choices[2];  // NULL unless the verdict is VERDICT_CHOICE
  const struct candidate *current;     // NULL unless `current_key` was evaluated

  const struct collection_queries *workload; // NULL if there are no queries

  const struct candidate *blocked; // a better key that needs its `change`, or NULL
  const bson_t *current_key;       // NULL unless the input shows that the collection is sharded
  const bson_t *indexes, *options; // from the dump: an array and a document, which are empty if unknown
  const char *order_path; // "_id" or the date field that gives the order of insertion; NULL for the order of the file
  bool is_time_series;    // its keys have the field names of the measurements, but `documents` may count buckets
  bool has_data, has_buckets;
  bool should_shard; // the first candidate does no known harm, and the collection is large or the input is only a log
  bool has_own_ids;  // some _id is neither an ObjectId nor a UUID
  bool has_requested_key, is_capped;
  bool has_indexes; // the input defines them, which an export does not
  bool has_collated_queries;
  bool is_enlarged; // it is too small to be balanced, so the layouts show how a larger one would be distributed
  int64_t documents, bytes, queries;
  int64_t writes, inserts; // the updates and deletes among the queries, and the logged inserts in documents
  struct evidence evidence;
  const char *reason, *warning; // about the verdict; `warning` may be NULL
  const char *warning_labels;   // a few words for each warning, or NULL
  const struct remedy *remedy;  // NULL unless the verdict needs better queries
  struct candidate *candidates; // the best comes first
  size_t n_candidates;
  struct candidate *excluded; // keys that MongoDB would reject
  size_t n_excluded;
};

struct source_summary {
  const char *name;
  int64_t queries;
  const bson_t *skipped; // the number of entries or lines for each reason
};

struct plan {
  struct arena *arena;
  struct plan_settings settings;
  struct collection_plan *collections; // the dumped ones come first, ordered by verdict and then by size
  size_t n_collections, collections_cap;
  struct map *current_keys; // see current_keys.h
  const struct queries *queries;
  bool may_hide_bias;  // see query_sources_may_hide_bias(); the queries came from a pipe, so they were read only once
  struct spool *spool; // receives the documents if the plan will be rehearsed; otherwise NULL
  const struct rehearsal *rehearsal; // NULL until a rehearsal has finished
  struct source_summary *sources;
  size_t n_sources, sources_cap;
  const char **notes;
  size_t n_notes, notes_cap;
};

#endif
