// The first step of a member's clean shutdown.
#ifndef SHARDLET_REPL_RETIRE_H
#define SHARDLET_REPL_RETIRE_H

#include "common/repl/repl.h"

// Withdraws this member from all later elections. If it leads, lets a successor catch up for at most three seconds,
// transfers the leadership and waits for the successor.
// Returns at once if no other member could take over, and gives up after at most seven seconds. May yield.
//
// Call it before any other part of the daemon stops, because the other members' messages arrive through the server.
void repl_retire(struct operation *op, struct repl *r);

// Begins a shutdown as MongoDB does. Withdraws this member from all later elections, also as a voter unless `votes` is
// set. A leader without an electable successor stops accepting writes, unless it is the set's only member. Waits until the
// member no longer leads, and returns false if it still does at the loop time `end_ms`. May yield.
bool repl_withdraw(struct operation *op, struct repl *r, int64_t end_ms, bool votes);
// If this member is the primary of a set with other members, waits until one of them has caught up. Fails with
// ExceededTimeLimit after `ms`. May yield.
[[nodiscard]] bool repl_await_successor(struct operation *op, struct repl *r, int64_t ms, struct error *err);

#endif
