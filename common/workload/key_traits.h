// The rules by which analyzeShardKey, the sharding report and `shardlet plan` judge a shard key. These functions are pure.
#ifndef SHARDLET_WORKLOAD_KEY_TRAITS_H
#define SHARDLET_WORKLOAD_KEY_TRAITS_H

#include "common/sharding/shard_key.h"

enum {
  FEW_VALUES = 10,               // a key with at most this many distinct values has a low cardinality
  ENOUGH_SAMPLES = 100,          // documents that are needed to judge the values of a key
  ENOUGH_OPERATIONS = 10,        // reads, updates and deletes that are needed to advise a key
  SUPPORTING_REACH_PERCENT = 50, // the share of the operations that must restrict a key for it to be advised
  CLEAR_REACH_PERCENT = 67,      // replaces that percentage if the evidence for a key is otherwise weak
};

// Returns false if there are too few samples for a judgement.
bool cardinality_is_low(int64_t distinct, int64_t samples);

// The correlation between the order of a key and the order of insertion, as analyzeShardKey defines it.
struct correlation { // all zero when empty
  double weight, mean_rank, mean_time, rank_squares, time_squares, products;
};

// Adds `weight` documents that were inserted at position `time`. The calls must be in the order of the key, and equal
// keys must be in the order of insertion.
void correlation_add(struct correlation *c, double time, double weight);
double correlation_coefficient(const struct correlation *c); // Returns a value from -1 to 1, or NAN if it is undefined.
bool correlation_is_monotonic(double coefficient);
// Judges a sequence of inserts by the numbers of new maximums, new minimums and values between the extremes.
bool steps_are_monotonic(int64_t rises, int64_t falls, int64_t others);

// Returns whether updates change a key too often, compared with the operations that restrict it.
bool key_is_mutable(int64_t changes, int64_t restricting);

// Returns whether a collection with this shard key can have the index, which is a specification as in listIndexes.
bool key_allows_index(const struct shard_key *key, const bson_t *spec);
// Returns whether the index guarantees that no two documents have the same value of the key.
bool key_is_unique_by_index(const struct shard_key *key, const bson_t *spec);

// Returns a key as a JavaScript literal, such as {a: 1, "b.c": "hashed"}.
const char *pattern_text(struct arena *a, const bson_t *pattern);
// Returns whether a namespace matches the pattern of a shard key rule, in which `*` matches any characters.
bool namespace_matches(const char *pattern, const char *ns);

#endif
