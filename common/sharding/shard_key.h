// The shard key pattern: {customerId: 1}, {userId: "hashed"}, {a: 1, b: "hashed"}.
#ifndef SHARDLET_SHARDING_SHARD_KEY_H
#define SHARDLET_SHARDING_SHARD_KEY_H

#include "common/base/arena.h"
#include "common/base/buf.h"
#include "common/base/error.h"
#include "common/bson/key.h"
#include "common/query/match/match.h"

struct shard_key {
  const bson_t *pattern;
  size_t n; // the number of fields
  const char **paths;
  int hashed; // index of the hashed field, -1 = none
};

// Parses a key pattern. Fails with BadValue and MongoDB's messages.
[[nodiscard]] bool shard_key_parse(struct arena *a, const bson_t *pattern, struct shard_key *out, struct error *err);

// Extracts a document's shard key, such as {customerId: 5}. A hashed field is hashed, and a missing field is null.
// Fails with ShardKeyNotFound if a value is an array.
[[nodiscard]] bool shard_key_of_document(const struct shard_key *k, struct arena *a, const bson_t *doc,
                                         const bson_t **out, struct error *err);
// Checks that the document that an update or upsert produces has no array in its shard key. Fails with
// NotSingleValueField.
[[nodiscard]] bool shard_key_check_updated(const bson_t *pattern, const bson_t *doc, struct error *err);
// Extracts the key from a filter that has an equality on each of its fields. Returns false for any other filter, which
// is not an error.
bool shard_key_of_filter(const struct shard_key *k, struct arena *a, const struct match *m, const bson_t **out);
// Returns whether the filter fixes a field of the key to a value that a collation can affect. The values are examined
// before they are hashed.
bool shard_key_filter_has_strings(const struct shard_key *k, const struct match *m);
// Returns whether the value is a string or can contain one.
bool value_may_collate(const bson_value_t *v);
// Returns true if `bound` has exactly the pattern's fields in order, and all of its values are valid in a bound.
bool shard_key_is_bound(const struct shard_key *k, const bson_t *bound);
// Completes a prefix of the key with MinKey, or with MaxKey if `with_max` is set.
const bson_t *shard_key_extend(const struct shard_key *k, struct arena *a, const bson_t *prefix, bool with_max);
// Extends a bound to the refined key `k`, so that every document stays on the same side of it.
const bson_t *shard_key_refined_bound(const struct shard_key *k, struct arena *a, const bson_t *bound);
const bson_t *shard_key_global_min(const struct shard_key *k, struct arena *a);
const bson_t *shard_key_global_max(const struct shard_key *k, struct arena *a);
bool shard_key_equal_patterns(const bson_t *a, const bson_t *b); // Ignores the types of numbers.
// Returns true if the index key begins with the shard key pattern, including its directions. The index's keys then
// begin with encoded shard keys. It does not check whether the index is sparse, partial or multikey.
bool shard_key_leads(const struct shard_key *k, const bson_t *index_key);
// Returns true if documents with equal values in the index's fields are on the same shard, so that a unique index can
// be enforced. Only the field names matter, and not their directions or hashing.
bool shard_key_keeps_unique(const struct shard_key *k, const bson_t *index_key);
// Returns true if the collection may have a unique index with this key. That also includes an index that begins with
// _id, which is as unique as _id itself.
bool shard_key_allows_unique(const struct shard_key *k, const bson_t *index_key);

// Encodes a shard key or a bound for memcmp(). All fields of a shard key ascend.
struct key bound_key(struct arena *a, const bson_t *bound);
struct shard_point bound_point(struct arena *a, const bson_t *bound); // The same, for a lookup in a chunk map.
// Encodes a range's upper bound as an exclusive end. The all-MaxKey bound is encoded beyond its own point, because a
// document with exactly that key belongs to the last chunk.
struct key bound_end(struct arena *a, const bson_t *max);
// Returns true if every field has this type, which is BSON_TYPE_MINKEY or BSON_TYPE_MAXKEY. Such a bound is an end of
// the key space.
bool bound_is_all(const bson_t *bound, bson_type_t type);
// Formats a range for messages, as in "[{ customerId: 1 }, { customerId: 5 })".
const char *range_text(struct arena *a, const bson_t *min, const bson_t *max);

#endif
