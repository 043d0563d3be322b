// Dotted paths: "a.b.0.c" through embedded documents and arrays.
#ifndef SHARDLET_BSON_PATH_H
#define SHARDLET_BSON_PATH_H

#include <bson/bson.h>

#include "common/base/arena.h"
#include "common/base/error.h"
#include "common/bson/key.h"

// Checks that a path has at most DOC_MAX_DEPTH components, and fails with Overflow otherwise. Every path of a command
// passes this check before any code recurses along it.
[[nodiscard]] bool path_fits(const char *path, struct error *err);

// Checks that a path can name a field in expressions, projections and sorts. No component may be empty or begin with
// '$', except the fields of a DBRef. Fails with Location15998, 16410, 40352, 40353 or Overflow.
[[nodiscard]] bool path_check(const char *path, struct error *err);

// Finds the value at a path. It enters an array only through a numeric component. Returns false if the value is
// missing.
bool path_get(const bson_t *doc, const char *path, bson_value_t *out);

// Works like path_get(), but also returns false if the path passes through or ends at an array. *array is set in that
// case.
bool path_get_single(const bson_t *doc, const char *path, bson_value_t *out, bool *array);

// Calls fn for every value that the path reaches, by the rules of `distinct`. At an array in the middle of the path, a
// numeric component selects an element. Any other component is looked up in each of the array's documents, but not in
// nested arrays. An array at the end of the path is passed as a whole. If a document lacks the next component, fn is
// called with NULL. Stops and returns false as soon as fn returns false.
bool path_each(const bson_t *doc, const char *path, bool (*fn)(void *ctx, const bson_value_t *v), void *ctx);

// Extracts a shard key or an index key whose paths cross no array. A missing field becomes null if `missing_null` is
// set, and is a failure otherwise. Fails with ShardKeyNotFound if a path passes through or ends at an array.
[[nodiscard]] bool path_extract_key(struct arena *a, const bson_t *doc, const bson_t *pattern, bool missing_null,
                                    bson_t **out, struct error *err);
// Computes the document's encoded value of a shard key. Missing fields count as null.
[[nodiscard]] bool path_shard_point(struct arena *a, const bson_t *doc, const bson_t *pattern, struct shard_point *out,
                                    struct error *err);

// Returns the length of the path's first component, but at most `most`. A caller that searches many small documents
// passes a document's size, which no name in it can reach, so that a long path is not read again for each of them.
size_t path_part_length(const char *path, size_t most);
// Returns whether the first `len` characters are all digits, and there is at least one.
bool path_part_is_digits(const char *path, size_t len);

#endif
