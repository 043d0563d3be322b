// The confirmation of a primary for a command that writes nothing.
#ifndef SHARDLET_REPL_CONFIRM_H
#define SHARDLET_REPL_CONFIRM_H

#include "common/repl/repl.h"

// Confirms that this member is still primary, and waits for the earlier proposals. Its guarantees and its errors are
// those of repl_barrier(). It uses a roll call (consensus/roll_call.h), and proposes a barrier only if the roll call is
// impossible or slow. May yield.
[[nodiscard]] bool repl_confirm(struct operation *op, struct repl *r, struct error *err);

#endif
