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

// {$natural: +-1} is the caller's. err: Location15974, Location15975 for directions other than 1 and -1. spec is
// copied.
struct sort *sort_parse(struct arena *a, const bson_t *spec, struct error *err);
const bson_t *sort_pattern(const struct sort *s);
// Where {$meta: ...} comes from; err Location40218: it is not there. Without this a router takes what shards wrote into
// the documents (metadata_write()).
struct metadata;
bool sort_describe_by(struct sort *s, struct metadata *m, struct error *err);
bool sort_begins_with_score(const struct sort *s);            // whether its first field is the text score
bool sort_by_metadata(const struct sort *s);                  // whether it has such a field
void sort_collate(struct sort *s, const struct collation *c); // how it compares strings (common/bson/collation.h)

// The document's sort key, order-preserving: memcmp of two keys is their order. Appends to *to. Where several paths
// lead into one array, the key is the least that one element gives; paths into different arrays, which MongoDB refuses
// to sort by (see sorter_add), each take their own least element.
void sort_key_append(const struct sort *s, const bson_t *doc, struct buf *to);
// Does the same for a document that no sort or index has accepted yet. Fails with BadValue for parallel arrays. Fails
// with SORT_AMBIGUOUS_PATH, but still appends a key, if a path names both a position and a field in an array.
enum { SORT_AMBIGUOUS_PATH = 16746 };
bool sort_key_append_checked(const struct sort *s, const bson_t *doc, struct buf *to, struct error *err);
// The key of an array's element, for $sortArray and $push: an array in it is a value like any other.
void sort_element_key_append(const struct sort *s, const bson_value_t *element, struct buf *to);
// A document's key as values, in the form of `$sortKey` that shards send to routers: [v1, v2, ...].
void sort_key_values(const struct sort *s, const bson_t *doc, bson_t *array);
// ... and from such values again as bytes.
void sort_key_append_values(const struct sort *s, const bson_t *array, struct buf *to);

// A bounded or unbounded sorter. What goes beyond its memory is an error (spill_begin()), unless it is given a disk.
struct sorter;
struct sorter *sorter_new(struct arena *a, const struct sort *s,
                          size_t limit); // limit 0 = all; keeps the first `limit`
// Each document is kept with what *m says when it is added, and *m says that again when it is given.
void sorter_keep_metadata(struct sorter *x, struct metadata *m);
// Copies doc. err also: BadValue "cannot sort with keys that are parallel arrays", Location16746 for a path like "a.0"
// that is an element and a field of another one.
bool sorter_add(struct sorter *x, const bson_t *doc, struct error *err);
// By a key of the caller's; such a sorter needs no `s`.
bool sorter_add_by(struct sorter *x, struct key key, const bson_t *doc, struct error *err);
// Returns true if a sorter with a limit is full and would drop every document whose key begins with `prefix`.
bool sorter_excludes(const struct sorter *x, struct key prefix);
bool sorter_finish(struct sorter *x, struct budget *b, struct error *err); // b NULL: no limit
const bson_t *sorter_next(struct sorter *x);   // NULL at the end; stable for equal keys; valid until the next call
struct key sorter_key(const struct sorter *x); // of that document

// Its memory and disk, before anything is added. Only sorter_work() touches the disk, so only that may yield: whoever
// gives a disk calls it whenever there is work, after sorter_add() and before sorter_next().
void sorter_spill_to(struct sorter *x, struct spill *s);
bool sorter_has_work(const struct sorter *x);
bool sorter_work(struct sorter *x, struct error *err); // does nothing when there is none

#endif
