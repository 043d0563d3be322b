// The kind of a reported finding, and its identity in a baseline.
#ifndef SHARDLET_LAUNCHER_KINDS_H
#define SHARDLET_LAUNCHER_KINDS_H

#include "common/base/error.h"
#include "common/workload/finding_kinds.h"

// Returns whether a finding of the JSON report has this kind.
bool finding_has_kind(const bson_t *finding, enum finding_kind kind);
// Returns true if a member of a plain replica set has written this reply to shardletReport.
bool report_is_of_plain_set(const bson_t *reply);

// Returns a kind with only a name and a title if a newer router has reported it.
const struct kind_description *kind_named(struct arena *a, const char *name);

// Returns an id that a finding of the JSON report shares with the variants of its query. It does not depend on the
// database, on the generated part of a collection's name, or on the sites. Baselines are compared by this id.
const char *finding_group(struct arena *a, const bson_t *finding);

#endif
