// The state of one collection while its documents are read and its candidate keys are evaluated.
#ifndef SHARDLET_LAUNCHER_PLAN_STUDY_H
#define SHARDLET_LAUNCHER_PLAN_STUDY_H

#include "common/query/time_series.h"
#include "common/workload/names.h"
#include "deploy/cli/plan/input/evidence.h"
#include "deploy/cli/plan/plan.h"
#include "deploy/cli/plan/sample.h"

enum origin { FROM_REQUEST = 1, FROM_QUERIES = 2, FROM_INDEX = 4, FROM_DOCUMENTS = 8, FROM_CATALOG = 16 };

struct proposal {
  struct shard_key key;
  int *fields; // the numbers of its paths in the sample
  field_set field_set;
  unsigned origins;
  bool only_as_remedy; // it is evaluated only if its first field alone has values that are too large
  bool is_evaluated;
};

// The results for a field as a key by itself, which also apply to the keys that start with the field.
struct field_traits {
  bool is_monotonic, has_few_values, has_large_values, is_nearly_unique;
  bool is_category; // it has few values, and it does not look like a tenant or an id
  // The layouts enlarge every value by the growth. If growth adds values instead, this share of the splits is not real.
  double false_split_share;
};

struct study {
  struct arena *arena; // owns the study
  const struct plan_settings *settings;
  const char *ns;
  const bson_t *indexes, *options;          // empty if unknown
  const struct collection_queries *queries; // NULL if the input has no query on the collection
  int64_t inserts;                          // the documents that the logs show as inserted
  struct evidence evidence;
  struct time_series series; // its time_field is NULL for other kinds of collection
  bool has_data, has_buckets;
  struct field_traits traits[MAX_FIELDS];
  struct map *seen_fields; // the names in the first documents
  struct sample sample;
  struct proposal *proposals;
  size_t n_proposals, cap;
  struct sampled_document *documents; // set by study_finish()
  size_t n_documents;
};

// Returns the share of the inserts among the logged operations, or 1 if no query is logged.
static inline double study_insert_share(const struct study *s) {
  return s->queries ? (double)s->inserts / (double)(s->inserts + s->queries->count) : 1;
}

// candidates.c
// Proposes keys from the settings, the queries and the indexes. `metadata` may be NULL.
struct study *study_begin(const struct plan *plan, const char *ns, const bson_t *metadata, size_t sample_bytes);
void study_add(struct study *s, const uint8_t *doc, size_t len);
// Adds a key of two sampled fields, unless it is proposed already. `hashed` is the position of the hashed field, or -1.
void study_propose_pair(struct study *s, const struct proposal *first, const char *second, int hashed);

// evaluate.c
// Evaluates the proposals, adds the collection to the plan, and frees the study. If the input has `n_collections`
// collections and that number is large, fewer candidates are kept.
void study_finish(struct study *s, struct plan *plan, size_t n_collections);

#endif
