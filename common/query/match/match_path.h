// Lists the values that a filter compares with its operand. A cache that files documents under their values must use
// this walk, because path_each() reaches other values than a filter if the path has a numeric component.
#ifndef SHARDLET_QUERY_MATCH_PATH_H
#define SHARDLET_QUERY_MATCH_PATH_H

#include <bson/bson.h>

#include "common/base/arena.h"
#include "common/base/budget.h"

struct match_path; // lives in its arena

// `budget` may be NULL.
struct match_path *match_path_new(struct arena *a, const char *path, struct budget *budget);

// Calls fn for each value that an equality on the path tests, including the elements of an array at the path's end.
// Skips missing fields, and may repeat a value. May yield through the budget. If the budget ends the walk, the caller's
// next spending fails.
void match_path_each(struct match_path *p, const bson_t *doc, void (*fn)(void *ctx, const bson_value_t *v), void *ctx);

#endif
