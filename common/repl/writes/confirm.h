// The confirmation of a primary for a command that writes nothing.
#ifndef SHARDLET_REPL_CONFIRM_H
#define SHARDLET_REPL_CONFIRM_H

#include "common/repl/repl.h"

struct request;

// Confirms that this member is still primary, and waits for the earlier proposals. Its guarantees and its errors are
// those of repl_barrier(). It uses a roll call (consensus/roll_call.h), and proposes a barrier only if the roll call is
// impossible or slow. May yield.
[[nodiscard]] bool repl_confirm(struct operation *op, struct repl *r, struct error *err);
// Works like repl_confirm() for a write that has changed nothing. If the request is a client's, it accepts a lease
// (common/repl/distance.h).
[[nodiscard]] bool repl_confirm_unchanged(const struct request *request, struct repl *r, struct error *err);
// Does the same for a read, which need not wait for the earlier proposals if there is a lease.
[[nodiscard]] bool repl_confirm_read(const struct request *request, struct repl *r, struct error *err);

#endif
