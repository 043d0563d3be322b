// What an update has changed, as MongoDB's log tells it:
//
//   of a document  {d: {field: false}, u: {field: value}, i: {new field: value}, s<field>: {what lies below changed}}
//   of an array    {a: true, l: new length, u<index>: value, s<index>: {...}}
//
// An outline is that without the values (null stands for each): the new version of the document has them. So our log
// keeps an outline beside each new version, and what others want to read is made of the two when they ask.
#ifndef SHARDLET_QUERY_OUTLINE_H
#define SHARDLET_QUERY_OUTLINE_H

#include "common/base/arena.h"
#include "common/query/update/update.h"

// The outline of what update_apply() made of `before`, in `a`. NULL: it is a replacement, or not shorter than one.
// It spends from the update's budget. If the budget ends it, the result is incomplete, so check the budget afterwards.
const bson_t *update_outline(const struct update *u, struct arena *a, const bson_t *before, const bson_t *after,
                             int position);
// ... of any two versions.
const bson_t *outline_of_difference(struct arena *a, const bson_t *before, const bson_t *after);

// Appends the parts of `after` that the outline names. The two functions below accept the result in place of `after`.
// An array of which only some elements are named becomes a document.
void outline_excerpt(const bson_t *outline, const bson_t *after, bson_t *out);
// The form with values.
void outline_diff(struct arena *a, const bson_t *outline, const bson_t *after, bson_t *out);
// The fields of a change event's updateDescription. expanded: also disambiguatedPaths.
// The result is incomplete if the command exceeds its memory limit, so the caller must call memory_check() afterwards.
void outline_description(struct arena *a, const bson_t *outline, const bson_t *after, bool expanded, bson_t *out);

#endif
