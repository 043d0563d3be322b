// Describes what an update has changed. MongoDB's oplog uses this diff format:
//
// - for a document, {d: {field: false}, u: {field: value}, i: {new field: value}, s<field>: {nested diff}}
// - for an array, {a: true, l: new length, u<index>: value, s<index>: {nested diff}}
//
// An outline is such a diff with null in place of each value, because the new version of the document has the values.
// The Raft log stores an outline with each new version, and the oplog's diffs and the change events are built from both
// on demand.
#ifndef SHARDLET_QUERY_OUTLINE_H
#define SHARDLET_QUERY_OUTLINE_H

#include "common/base/arena.h"
#include "common/query/update/update.h"

// Returns the outline of the changes that update_apply() has made to `before`, in `a`. Returns NULL for a replacement,
// or if the diff would not be shorter than one.
// It spends from the update's budget. If the budget ends it, the result is incomplete, so check the budget afterwards.
const bson_t *update_outline(const struct update *u, struct arena *a, const bson_t *before, const bson_t *after,
                             int position);
// Returns the outline of the difference between any two versions of a document.
const bson_t *outline_of_difference(struct arena *a, const bson_t *before, const bson_t *after);

// Appends the parts of `after` that the outline names. The two functions below accept the result in place of `after`.
// An array of which only some elements are named becomes a document.
void outline_excerpt(const bson_t *outline, const bson_t *after, bson_t *out);
// Appends the diff in MongoDB's format, with the values from `after`.
void outline_diff(struct arena *a, const bson_t *outline, const bson_t *after, bson_t *out);
// Appends the fields of a change event's updateDescription. With `expanded`, they include disambiguatedPaths.
// The result is incomplete if the command exceeds its memory limit, so the caller must call memory_check() afterwards.
void outline_description(struct arena *a, const bson_t *outline, const bson_t *after, bool expanded, bson_t *out);

#endif
