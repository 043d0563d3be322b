// Advice on shard keys. A suite may create the same collection in many databases with generated names, so the advice is
// computed for families of collections. The records must be a private copy, because these functions may yield.
#ifndef SHARDLET_MONGOS_TESTING_ADVICE_H
#define SHARDLET_MONGOS_TESTING_ADVICE_H

#include "mongos/tools/testing/internal.h"

enum key_source {
  KEY_NONE,      // no rule matches, and the collection is not sharded
  KEY_UNSHARDED, // a rule leaves it unsharded
  KEY_PROBE,     // shardAll has given it {_id: "hashed"}, or has tried to
  KEY_CHOSEN,    // a rule or the application has chosen its key, or it holds the chunks of GridFS
};

// The collections that have the same result of namespace_patterns() and the same key.
struct family {
  const char *pattern;
  struct collection_record *c; // the sum of their records
  const char *existing;        // the namespace of a member that still exists, or NULL
  const char *first;           // the namespace of the first member
  enum key_source source;
  const bson_t *advice; // the fields that advise() has produced, or NULL
};

struct advisor {
  struct request *r;
  struct records *all;      // receives findings about suggested keys
  struct records *families; // holds the records of the families
  struct map *field_users;  // path -> the number of families whose filters compare it for equality
};

// How a key would route the reads, updates and deletes of the application.
struct coverage {
  int64_t operations[REACHES]; // a filter that fixes the first field of a compound key counts as REACH_ONE_KEY
  int64_t places[REACHES];     // the distinct combinations of a shape and a source line
  int64_t broadcast_shapes;
  int64_t broadcast_weight; // the shapes without the key, where a write counts twice
  bool upsert_fails;        // an updateMany with upsert lacks the key
};

struct suggestion {
  struct shard_key key;
  struct coverage coverage;
  double score;
  int64_t shared_by;                        // the families whose filters use its first field
  int64_t updates;                          // of its fields
  const struct field_record *multi_updated; // a field that an updateMany changes, or NULL
  const char *doubt;                        // why the evidence does not support it; NULL if it does
  bool blocked;                             // it would be supported without `multi_updated`
};

enum { MAX_SUGGESTIONS = 3 };

// suggestions.c
void advisor_count_fields(struct advisor *x, const struct family *f); // Call it for each family before any advice.
// `key` is NULL for {_id: "hashed"}.
struct coverage coverage_of(struct arena *a, const struct collection_record *c, const struct shard_key *key);
int64_t reach_sum(const int64_t by_reach[REACHES]);
bool keeps_unique_indexes(const struct collection_record *c, const struct shard_key *key);
bool key_has_few_values(const struct collection_record *c, const struct shard_key *key);
// Returns whether the few values of a key are probably a property of the test data, as with a handful of tenants.
bool key_may_have_more_values(struct arena *a, const struct collection_record *c, const struct shard_key *key);
// Finds the keys that improve on the current one, and returns their number. Only the first can be supported.
size_t suggestions_find(const struct advisor *x, const struct family *f, struct suggestion out[MAX_SUGGESTIONS]);
// Finds the key that would serve the operations best, however serious its drawback. Returns false if no field is
// compared for equality. `doubt` is NULL if only unique indexes may prevent the key.
bool suggestions_find_candidate(const struct advisor *x, const struct family *f, struct suggestion *out);
// Returns whether most operations restrict a key that is compatible with all unique indexes, even an unsupported key.
bool unique_indexes_allow_good_key(const struct advisor *x, const struct family *f);
// Returns why nothing shows that a collection is worth sharding by the field, or NULL.
const char *triviality_of(const struct family *f, const char *path);

// advice.c
// Returns the report's fields `applicationOperations`, `advice`, `adviceReason` and `suggestions`, allocated from `keep`.
const bson_t *advise(const struct advisor *x, const struct family *f, struct arena *keep);

#endif
