// The events with which a demonstration guides the open pages. The functions do not yield.
#ifndef SHARDLET_MONGOS_LIVE_VIEW_NARRATION_H
#define SHARDLET_MONGOS_LIVE_VIEW_NARRATION_H

#include "mongos/tools/live_view/internal.h"

// Makes the pages select a collection.
void narration_show(struct view *v, const char *ns);
// Sets the pages' headline. If `ns` is not NULL, the text describes that collection's map, so a page first completes the
// animations of earlier migrations.
void narration_say(struct view *v, const char *ns, const char *headline, const char *text);

// Adds an observation to the picture of a shard. `ok` is false if it describes a failure. `members` names the members
// that it concerns. That list ends with NULL, and it may be NULL.
void narration_note(struct view *v, const char *shard, const char *const *members, bool ok, const char *text);
// Adds a step that the demonstration has taken to the picture of a shard. Its note has no `ok`.
void narration_step(struct view *v, const char *shard, const char *const *members, const char *text);

#endif
