// The partners of documents in another collection by equal fields: asked for a batch of documents at once, then matched
// by value. Internal to the pipeline's stages.
#ifndef SHARDLET_QUERY_LOOKUP_JOIN_H
#define SHARDLET_QUERY_LOOKUP_JOIN_H

#include "common/query/pipeline/pipeline_internal.h"

// The values that `path` reaches, as an array: the elements of an array instead of it.
const bson_t *path_values(struct arena *a, const bson_t *doc, const char *path);
// The values by which a document is joined: those, or null where there are none.
const bson_t *join_values(struct arena *a, const bson_t *doc, const char *path);
// The filter for documents in which `path` has one of the values, as equality has it (also of regular expressions).
// Returns NULL if the command has exceeded its memory limit.
const bson_t *join_filter(struct arena *a, const char *path, const bson_t *values, struct error *err);

struct join;
// Takes the stage's source as its documents.
struct join *join_new(struct stage *s, const char *collection, const char *local, const char *foreign);
// Keeps only the partners that match a filter, and of those the first `limit` unless it is 0. The filter may be NULL. It
// must outlive the join, and must not depend on the joined document.
void join_restrict(struct join *j, const bson_t *filter, int64_t limit);
// The source's next document, NULL at the end; and its partners one by one, NULL at the end. Both are valid until the
// next call of join_next().
bool join_next(struct join *j, const bson_t **doc, struct error *err);
bool join_partner(struct join *j, const bson_t **partner, struct error *err);

#endif
