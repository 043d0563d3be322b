// Sort patterns: {a: 1, "b.c": -1}; arrays sort by their least (ascending) or greatest (descending) element.
#ifndef SHARDLET_QUERY_SORT_H
#define SHARDLET_QUERY_SORT_H

#include <bson/bson.h>

#include "common/base/arena.h"
#include "common/base/budget.h"
#include "common/base/buf.h"
#include "common/base/error.h"
#include "common/bson/key.h"
#include "common/query/spill/spill.h"

struct collation;
struct sort;

// Parses a copy of the pattern. The caller must handle {$natural: 1} and {$natural: -1}. Fails with Location15974 or
// Location15975 for a direction other than 1 and -1.
[[nodiscard]] struct sort *sort_parse(struct arena *a, const bson_t *spec, struct error *err);
const bson_t *sort_pattern(const struct sort *s);
// Sets the source of the pattern's {$meta: ...} values. Fails with Location40218 if the source lacks a kind. Without
// this call, the sort reads the metadata that the shards have written into the documents (metadata_write()).
struct metadata;
[[nodiscard]] bool sort_describe_by(struct sort *s, struct metadata *m, struct error *err);
bool sort_begins_with_score(const struct sort *s);            // whether its first field is the text score
bool sort_by_metadata(const struct sort *s);                  // whether any field is a $meta
void sort_collate(struct sort *s, const struct collation *c); // how it compares strings (common/bson/collation.h)

// Appends the document's sort key to *to. memcmp() orders two keys as the sort orders their documents. If several paths
// lead into one array, the key is the least that a single element gives. If paths lead into different arrays, which
// MongoDB rejects (see sorter_add()), each takes its own least element.
void sort_key_append(const struct sort *s, const bson_t *doc, struct buf *to);
// Does the same for a document that no sort or index has accepted yet. Fails with BadValue for parallel arrays. Fails
// with SORT_AMBIGUOUS_PATH, but still appends a key, if a path names both a position and a field in an array.
enum { SORT_AMBIGUOUS_PATH = 16746 };
[[nodiscard]] bool sort_key_append_checked(const struct sort *s, const bson_t *doc, struct buf *to, struct error *err);
// Appends the key of an array's element, for $sortArray and $push. An array inside the element is compared as a whole.
void sort_element_key_append(const struct sort *s, const bson_value_t *element, struct buf *to);
// A document's key as values, in the form of `$sortKey` that shards send to routers: [v1, v2, ...].
void sort_key_values(const struct sort *s, const bson_t *doc, bson_t *array);
// Appends the key that such an array of values stands for.
void sort_key_append_values(const struct sort *s, const bson_t *array, struct buf *to);

// A sorter with an optional limit. It fails if it exceeds its memory (spill_begin()), unless it may spill to disk.
struct sorter;
// Creates a sorter that keeps the first `limit` documents, or all of them if `limit` is 0.
struct sorter *sorter_new(struct arena *a, const struct sort *s, size_t limit);
// Makes the sorter store the metadata in *m with each added document, and restore it when that document is returned.
void sorter_keep_metadata(struct sorter *x, struct metadata *m);
// Adds a copy of the document. Its errors include BadValue ("cannot sort with keys that are parallel arrays"), and
// Location16746 for a path such as "a.0" that names both an element and a field of another element.
[[nodiscard]] bool sorter_add(struct sorter *x, const bson_t *doc, struct error *err);
// Adds a document under the caller's own key. Such a sorter needs no sort pattern.
[[nodiscard]] bool sorter_add_by(struct sorter *x, struct key key, const bson_t *doc, struct error *err);
// Returns true if a sorter with a limit is full and would drop every document whose key begins with `prefix`.
bool sorter_excludes(const struct sorter *x, struct key prefix);
[[nodiscard]] bool sorter_finish(struct sorter *x, struct budget *b, struct error *err); // `b` may be NULL.
const bson_t *sorter_next(struct sorter *x);   // NULL at the end; stable for equal keys; valid until the next call
struct key sorter_key(const struct sorter *x); // Returns the key of that document.

// Sets the sorter's memory limit and disk. Call it before adding anything. Only sorter_work() uses the disk, so only
// that function may yield. A caller that provides a disk must call it whenever there is work, after sorter_add() and
// before sorter_next().
void sorter_spill_to(struct sorter *x, struct spill *s);
bool sorter_has_work(const struct sorter *x);
[[nodiscard]] bool sorter_work(struct sorter *x, struct error *err); // does nothing when there is none

#endif
