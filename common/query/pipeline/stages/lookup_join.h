// An equality join with another collection. It queries the partners of a whole batch of documents at once, and then
// assigns them to the documents by value. It is internal to the pipeline's stages.
#ifndef SHARDLET_QUERY_LOOKUP_JOIN_H
#define SHARDLET_QUERY_LOOKUP_JOIN_H

#include "common/query/pipeline/pipeline_internal.h"

// Returns an array of the values that `path` reaches. An array at the path contributes its elements.
const bson_t *path_values(struct arena *a, const bson_t *doc, const char *path);
// Returns the values by which a document is joined. They are those of path_values(), or null if there are none.
const bson_t *join_values(struct arena *a, const bson_t *doc, const char *path);
// Returns a filter for the documents in which `path` equals one of the values. A regular expression is compared as a
// value.
// Returns NULL if the command has exceeded its memory limit.
[[nodiscard]] const bson_t *join_filter(struct arena *a, const char *path, const bson_t *values, struct error *err);

struct join;
// Creates a join whose local documents come from the stage's input.
struct join *join_new(struct stage *s, const char *collection, const char *local, const char *foreign);
// Keeps only the partners that match a filter, and of those the first `limit` unless it is 0. The filter may be NULL. It
// must outlive the join, and must not depend on the joined document.
void join_restrict(struct join *j, const bson_t *filter, int64_t limit);
// join_next() returns the next local document, and join_partner() returns its partners one by one. Both give NULL at
// the end. The documents are valid until the next call of join_next().
[[nodiscard]] bool join_next(struct join *j, const bson_t **doc, struct error *err);
[[nodiscard]] bool join_partner(struct join *j, const bson_t **partner, struct error *err);

#endif
