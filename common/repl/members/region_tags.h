// Applies a member's option --regions to a replica set that already exists.
//
// Each member notes the last list that it has seen in force. If its option differs from that note, it changes the tags when it
// is the primary. It leaves alone the members that a user has moved, and a restart with the same list changes nothing.
//
// After a start, a member outside the first region stands for election only when it has followed another primary, or after some
// seconds. A restarted cluster therefore has its primaries in the first region, and needs no priorities that would move them back
// after a failover.
#ifndef SHARDLET_REPL_REGION_TAGS_H
#define SHARDLET_REPL_REGION_TAGS_H

#include "common/repl/repl.h"

// No function yields. `note` is the stored REGIONS_NOTE, or NULL. Call it once the member has its identity.
void region_tags_open(struct repl *r, const bson_t *note);
// Call it when the member joins its set.
void region_tags_start(struct repl *r);
// Updates own_region() from the configuration, and notes the option's list if it is now in force. Call it for each configuration.
void region_tags_follow_config(struct repl *r);
// Returns true while this member leaves the election to the members in the first region.
bool region_tags_defer_election(struct repl *r);

#endif
