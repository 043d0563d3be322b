// The parts of the reply to shardletReport that do not concern sharding. No function here yields.
#ifndef SHARDLET_WORKLOAD_TESTING_REPORT_PARTS_H
#define SHARDLET_WORKLOAD_TESTING_REPORT_PARTS_H

#include "common/bson/doc_array.h"
#include "common/tools/tracker/tracker.h"

struct report_draft {
  struct arena *arena;
  struct records *all; // a private copy, which stays valid across yields
  struct bson_array notes;
};

struct pointers {
  void **list;
  size_t n;
};

// Returns the records of the collections in the order of their namespaces.
struct pointers draft_collections(const struct report_draft *x);
// Exports this daemon's records, and forgets them if `clear` is set.
void tracker_export(struct tracker *t, bool clear, bson_t *out);
// Adds the exported records of a daemon. `role` is "router" or "member". `exported` is NULL if the daemon did not answer.
void draft_merge(struct report_draft *x, const char *role, const char *name, const bson_t *exported);
// Appends the totals. Call it before the functions below, because it decides whether the tests are the application.
void draft_append_totals(struct report_draft *x, bson_t *reply);
// Appends `findings`, `suspects` and `spared`. Omits the findings that is_obsolete() selects, unless it is NULL.
// A stale read and an optional rejection do not depend on the shard key, so they are never omitted.
void draft_append_findings(struct report_draft *x, bool (*is_obsolete)(const void *ctx, const struct finding *f),
                           const void *ctx, bson_t *reply);
// Appends `withoutLine` and `testShapes`.
void omissions_append(struct arena *a, struct records *all, bson_t *reply);
// Appends `recording`, `overflow` and `notes`.
void draft_append_notes(struct report_draft *x, bson_t *reply);

#endif
