// Rewrites a find for several shards. explain uses these functions too.
#ifndef SHARDLET_MONGOS_READ_FIND_H
#define SHARDLET_MONGOS_READ_FIND_H

#include "mongos/router.h"

// The work that remains for the router if a find targets several shards.
struct find_window {
  int64_t skip, limit; // limit 0 = none
  bool has_sort;       // the find sorts by fields, and the router merges in that order
  bson_t sort;
  bool by_score;       // the sort is by {$meta: ...}, which only the shards know
  bool by_distance;    // $near without a sort; the router merges by distance
  bool has_projection; // if there is also a sort, the shards add $sortKey
  bson_t projection;
};

// Reads the window of a find command, and may yield. Fails with BadValue for negative numbers, and if the operation is
// interrupted or exceeds its memory limit.
[[nodiscard]] bool find_window_parse(struct operation *op, const bson_t *body, struct find_window *out,
                                     struct error *err);
// Builds the find for each of several shards. The router applies `skip` itself, so the shards' limit becomes limit +
// skip.
bson_t *find_for_shards(struct arena *a, const bson_t *body, const struct find_window *w);

// Appends cursor: {firstBatch: [], id: 0, ns}, which is the result of reading a missing collection. If `partial` is
// set, the cursor also reports that unavailable shards were skipped.
void reply_empty_cursor(bson_t *reply, const char *ns, bool partial);

#endif
