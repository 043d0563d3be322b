// The keys that a document has in an index.
#ifndef SHARDLET_BSON_INDEX_KEYS_H
#define SHARDLET_BSON_INDEX_KEYS_H

#include <bson/bson.h>

#include "common/base/arena.h"
#include "common/base/error.h"
#include "common/bson/key_fields.h"

// Error codes that have no name in MongoDB.
enum { INDEX_AMBIGUOUS = 16746, INDEX_HASHED_ARRAY = 16766 };

// The most memory that the keys of one document may take in one index. Every member makes these keys when it applies a
// write. The limit is not a parameter, because all members must reach the same result in an index build.
enum { INDEX_KEYS_MAX_BYTES = 128 << 20, INDEX_KEY_OVERHEAD = 48 };

struct index_keys {
  struct key *keys; // encoded, sorted, without duplicates, in the pattern's directions
  size_t n;
  bool multikey;            // an array was expanded
  bool all_missing;         // no field of the pattern is there (a sparse index skips the document)
  struct key_traits traits; // set only if the keys are the values of the pattern's fields
  size_t cap, bytes;        // kept by index_keys_add(); `bytes` includes INDEX_KEY_OVERHEAD for each key
  bool unlimited;           // set before the keys are made: INDEX_KEYS_MAX_BYTES does not apply
};

struct collation;

// Computes a document's keys for a pattern such as {a: 1, "b.c": -1, d: "hashed"}. The pattern must not have other
// types, such as "text" or "2dsphere". Fails with CannotIndexParallelArrays (171), or with Location16766 for an array
// under a hashed field.
[[nodiscard]] bool index_keys_of(struct arena *a, const bson_t *pattern, const bson_t *doc, struct index_keys *out,
                                 struct error *err);
// Works like index_keys_of(), but encodes strings under a collation (collation.h), which may be NULL.
[[nodiscard]] bool index_keys_by(struct arena *a, const struct collation *c, const bson_t *pattern, const bson_t *doc,
                                 struct index_keys *out, struct error *err);
// Adds the keys of index_keys_by() to `out`, which has no keys yet.
[[nodiscard]] bool index_keys_add_fields(struct arena *a, const struct collation *c, const bson_t *pattern,
                                         const bson_t *doc, struct index_keys *out, struct error *err);
// Copies a key into the list. Every type of index adds its keys with this function. Fails with CannotBuildIndexKeys if
// the keys exceed INDEX_KEYS_MAX_BYTES.
[[nodiscard]] bool index_keys_add(struct arena *a, struct index_keys *to, const struct buf *key, struct error *err);
// Returns true if each top-level field that the pattern's paths begin with has the same bytes in both documents, or is
// missing in both.
bool index_fields_same(const bson_t *pattern, const bson_t *x, const bson_t *y);
// Sorts the keys and removes duplicates.
void index_keys_sort(struct index_keys *k);

// Checks whether an index accepts a new version of a document. index_keys_of() also computes keys for some documents
// that this function rejects, because they may have been stored before the check existed. Fails with Location16766 for
// an array under any field of an index that has a hashed field. Fails with Location16746 for an ambiguous path, such as
// "b.0" in {b: [{"0": 1}]}.
[[nodiscard]] bool index_takes(const bson_t *pattern, const bson_t *doc, struct error *err);
bool index_is_choosy(const bson_t *pattern);     // whether index_takes() can fail
bool index_has_positions(const bson_t *pattern); // whether a path may name an element of an array: "a.0"

#endif
