// What the evaluations of an operation do when their budget's round is used up (common/base/budget.h). Whoever
// evaluates says so right before, and for as long as what is evaluated stands where it does:
//
// - work_yields(): others run every millisecond. Nothing that is evaluated may point into what they can change: not
//   into a row of an active scan, nor into anything that is not this operation's; and what was checked before is
//   checked again afterwards. `save` (may be NULL) runs before each yield: there a scan is put to rest.
// - work_pauses(): it stands in a scan's row, or holds locks for what is not proposed yet. After a millisecond the
//   evaluation is given up (budget->paused, and it fails), to be done again where it may yield.
// - work_off_loop(): the evaluation runs in the thread pool. It fails if the operation is killed or times out.
// - work_rests(): nobody looks; also the state of a new budget.
#ifndef SHARDLET_NET_WORK_H
#define SHARDLET_NET_WORK_H

#include "common/base/budget.h"
#include "common/net/loop/operation.h"

void work_yields(struct operation *op, struct budget *b, void (*save)(void *ctx), void *ctx); // evaluation may yield
struct budget *work_yielding(struct operation *op); // a new one that does, in its arena
void work_pauses(const struct operation *op, struct budget *b);
void work_off_loop(const struct operation *op, struct budget *b);
void work_rests(struct budget *b);

// Runs job(arg) in the thread pool, for an evaluation that may yield. false: the operation has ended meanwhile.
bool work_in_pool(struct budget *b, void (*job)(void *arg), void *arg, struct error *err);

#endif
