// Words a shard's rejection of a stale version, and a migration that has met a failure. The terminal and the page show the
// same text. No function yields.
#ifndef SHARDLET_OBSERVER_INCIDENT_TEXT_H
#define SHARDLET_OBSERVER_INCIDENT_TEXT_H

#include "common/base/arena.h"

// `details` is that field of the event `stale`.
const char *rejection_headline(struct arena *a, const char *router, const bson_t *details);
const char *rejection_text(struct arena *a, const char *router, const bson_t *details);
// Returns the sentences about what followed the rejection, each after a space.
const char *rejection_outcome_text(struct arena *a, const bson_t *details);
// `what` and `details` are those of a row of config.changelog. Returns NULL if the row shows no failure of a migration.
const char *migration_failure_text(struct arena *a, const char *what, const char *ns, const char *range,
                                   const bson_t *details);

#endif
