// Proposals that are still pending although their operation has stopped waiting, for example after its wtimeout.
// Rule F1 (common/node/final_reply.h) orders later requests after them.
#ifndef SHARDLET_REPL_UNAWAITED_H
#define SHARDLET_REPL_UNAWAITED_H

#include "common/repl/repl.h"

// Returns the cluster time of the newest such proposal, or 0 if there is none. Does not yield.
uint64_t repl_newest_unawaited(const struct repl *r);
// Treats all pending proposals as unawaited. Call it if a request ends while another operation writes on its behalf. Does
// not yield.
void repl_mark_pending_unawaited(struct repl *r);
// Waits until the proposals up to the cluster time `ts` are applied. Fails with NotWritablePrimary or ShutdownInProgress
// if the term ends during the wait. Does not yield if `ts` is 0.
[[nodiscard]] bool repl_await_proposals(struct operation *op, struct repl *r, uint64_t ts, struct error *err);

// These work like repl_newest_unawaited() and repl_await_proposals(), but for a write that sees the overlay. A published
// proposal counts as applied (rule U7 in overlay/overlay.h).
uint64_t repl_newest_hidden(const struct repl *r);
[[nodiscard]] bool repl_await_hidden(struct operation *op, struct repl *r, uint64_t ts, struct error *err);

#endif
