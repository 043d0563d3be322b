// Decides whether another member has caught up, and may therefore receive the primary's role.
//
// A successor accepts writes only after it has applied its whole log, so stored entries do not count. Under a steady load
// no member ever has the newest entry. A member has therefore caught up if it has applied everything that was committed
// up to a second ago, or when the last handover began. That requirement stays fixed while a handover holds back writes.
#ifndef SHARDLET_REPL_CAUGHT_UP_H
#define SHARDLET_REPL_CAUGHT_UP_H

#include "common/repl/repl.h"

// Returns true if the member with this Raft id has reported that it has caught up.
bool is_caught_up(const struct repl *r, uint64_t id);
// Advances the entry that a member must have applied. Call it several times a second.
void caught_up_tick(struct repl *r);
// Requires every entry that is committed now. Call it on a leader when a handover begins.
void caught_up_require_all(struct repl *r);

#endif
