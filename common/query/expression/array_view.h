// Reads an operator's array argument by position or by value. If the argument has the same long array in successive
// calls, its cache provides the offsets of the elements and a hash table. See README.md.
//
// The functions that search spend from the budget, so they may yield. If the evaluation is stopped, they find nothing.
#ifndef SHARDLET_QUERY_ARRAY_VIEW_H
#define SHARDLET_QUERY_ARRAY_VIEW_H

#include "common/bson/element_set.h"
#include "common/query/expression/expression_internal.h"

// Returns a cache that lives in the parser's arena.
struct array_cache *array_cache_new(struct expr_parser *p);
// Promises that the argument's value stays the same until array_cache_unpin(), so the cache need not compare it.
void array_cache_pin(struct array_cache *cache);
void array_cache_unpin(struct array_cache *cache);

struct array_search {
  struct element_set set;
  size_t hashed;  // the offset of the first element that `set` has not seen; 0 before the first one
  size_t scanned; // the bytes that the searches have read without `set`
};

// A view lasts for one call of an operator. It may be moved.
struct array_view {
  struct evaluation *v;
  const bson_value_t *array;
  struct array_cache *cache; // NULL if no cache describes the array
  struct array_search own;   // serves the searches if there is no cache
};

// Returns a view of argument i, which must be an array. Free it with array_view_free() if it was searched more than once.
struct array_view array_view_of(const struct expr_call *c, size_t i);
void array_view_free(struct array_view *view);

// Sets *walk before the element at `position`, which counts from the end if it is negative. Returns false if the position
// is before the start, and *walk is then at the start. After the last element, *walk is at the end.
bool array_view_seek(const struct array_view *view, int64_t position, struct elements *walk);
size_t array_view_length(const struct array_view *view);
// Returns the elements from `position` on, as array_view_seek() finds it, but at most `count` of them.
bson_value_t array_view_slice(const struct array_view *view, int64_t position, int64_t count);

// Returns the byte offset of the first element that equals `value` under the collation, or 0 if there is none.
size_t array_view_find(struct array_view *view, const bson_value_t *value);
// Returns the first position in [from, to) whose element equals `value`, or -1 if there is none.
int64_t array_view_position(struct array_view *view, const bson_value_t *value, int64_t from, int64_t to);

#endif
