// Chooses what an evaluation does when it has used up a round of its work budget (common/base/budget.h). Set the mode
// just before the evaluation. It is right only while the evaluated data stays where it is.
//
// - work_yields(): the evaluation yields every millisecond. Its data must not point into memory that other fibers can
//   change, such as a row of an active scan or anything else that the operation does not own. Earlier checks must be
//   repeated afterwards. `save` runs before each yield, so that it can save a scan. It may be NULL.
// - work_pauses(): use it if the data is in a scan's row, or if the caller holds locks for unproposed changes. After a
//   millisecond the evaluation sets budget->paused and fails, and the caller repeats it where it may yield.
// - work_off_loop(): the evaluation runs in the thread pool. It fails if the operation is killed or times out.
// - work_rests(): the budget makes no checks. A new budget is in this mode.
#ifndef SHARDLET_NET_WORK_H
#define SHARDLET_NET_WORK_H

#include "common/base/budget.h"
#include "common/net/loop/operation.h"

void work_yields(struct operation *op, struct budget *b, void (*save)(void *ctx), void *ctx); // evaluation may yield
struct budget *work_yielding(struct operation *op); // Returns a new budget in the operation's arena that may yield.
void work_pauses(const struct operation *op, struct budget *b);
void work_off_loop(const struct operation *op, struct budget *b);
void work_rests(struct budget *b);

// Runs job(arg) in the thread pool for an evaluation that may yield. Returns false if the operation was interrupted
// meanwhile.
[[nodiscard]] bool work_in_pool(struct budget *b, void (*job)(void *arg), void *arg, struct error *err);

#endif
