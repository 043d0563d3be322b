// system.profile as a collection: the profiler's documents (service/profiling/profiler.h). Every member has its own.
#ifndef SHARDLET_NODE_DIAGNOSTICS_SYSTEM_PROFILE_H
#define SHARDLET_NODE_DIAGNOSTICS_SYSTEM_PROFILE_H

#include "common/service/profiling/profiler.h"
#include "common/node/node.h"
#include "common/node/plans/query.h"

bool system_profile_is(const char *ns);                                      // NULL is allowed
const struct profiled *system_profile(const struct node *n, const char *ns); // NULL: there is none
// These functions run the create and drop commands on system.profile.
[[nodiscard]] bool system_profile_create(struct request *r, struct error *err);
[[nodiscard]] bool system_profile_drop(struct request *r, bson_t *reply, struct error *err);

// Opens a scan of the entries that exist now. It misses those that are evicted while it runs. `ns` and `q` must live as
// long as `a`. The scan applies the query's sort, but the caller must apply its filter.
struct profile_scan *profile_scan_open(struct arena *a, struct node *n, const char *ns, const struct query *q);
// Sets *doc to the next entry, which is valid until the next call, or to NULL at the end. If `tails` is set, the scan
// also returns entries that were added after it was opened.
[[nodiscard]] bool profile_scan_next(struct operation *op, struct profile_scan *s, bool tails, const bson_t **doc,
                                     struct error *err);

#endif
