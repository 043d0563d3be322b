// Work budgets, which make a long evaluation check periodically whether it may continue.
//
// Code that loops over a client's data, such as an expression, a filter, an update, a sort or a regular expression,
// spends from the budget of its query. One unit stands for about 50 ns. When a *round* of units is used up, the budget
// calls its owner's look(). That function checks whether the command was killed or has timed out, and whether it should
// yield. Evaluation thus remains a function of BSON, and its caller decides what happens if it takes long.
//
// The owner may let look() yield. An evaluation therefore keeps pointers only into its arguments, and the owner
// guarantees that these stay valid (common/net/loop/work.h). Once look() has failed, it keeps failing, so an
// interrupted evaluation ends soon even if it ignores an error.
//
// In a daemon, a timer also ends the round after BUDGET_TICK_MS of processor time (common/net/loop/steps.h). The units
// therefore need not be accurate, but the spending must be frequent. The rule is that the work between two calls of
// budget_spend() or budget_check() is at most one pass over one value, and that a loop ends when such a call fails.
#ifndef SHARDLET_BASE_BUDGET_H
#define SHARDLET_BASE_BUDGET_H

#include <stddef.h>
#include <stdint.h>

#include "common/base/error.h"

enum { BUDGET_ROUND = 2000 }; // some 100 us
enum { BUDGET_TICK_MS = 5 };

struct budget {
  int64_t left; // the units that remain in this round
  // Is called when a round ends. Returns false and sets `err` if the evaluation must stop. May be NULL.
  bool (*look)(struct budget *b, struct error *err);
  void *ctx, *save_ctx; // these belong to the owner
  void (*save)(void *ctx);
  // Runs a call of JavaScript (common/query/script/script.h), and returns its reply in `a`. Returns NULL and sets `err`
  // on failure, like look(). The pointer is NULL if this budget cannot run JavaScript.
  const bson_t *(*run_script)(struct budget *b, const bson_t *call, const bson_t *scope, struct arena *a,
                              struct error *err);
  // Look() has failed only because other fibers must run, so the caller repeats the work where it may yield.
  bool paused;
  bool off_loop; // the evaluation runs in the thread pool, where a long step delays no other client
};

[[nodiscard]] bool budget_look(struct budget *b, struct error *err);

// Work that this thread has done outside of any budget. The next budget_spend() pays for it.
extern thread_local volatile size_t budget_debt;
// The number of the timer's ticks on this thread. It stays 0 on a thread without the timer.
extern thread_local volatile unsigned budget_ticks;

// Records work of a function that has no budget, such as a call into a library. The debt is at most one round.
void budget_owe(size_t work);

// Spends `work` units, and returns false if the evaluation must stop. A NULL budget has no limit. `err` may be NULL.
[[nodiscard]] static inline bool budget_spend(struct budget *b, size_t work, struct error *err) {
  if (!b) return true;
  b->left -= (int64_t)work;
  if (__builtin_expect(budget_debt != 0, 0)) {
    b->left -= (int64_t)budget_debt;
    budget_debt = 0;
  }
  return b->left > 0 || budget_look(b, err);
}

// Calls look() if the round is over, without spending. Use it where a loop has no estimate of its cost.
[[nodiscard]] static inline bool budget_check(struct budget *b, struct error *err) {
  return budget_spend(b, 0, err);
}

// Works like qsort(), but is stable and spends from the budget. Sorted input takes one pass. Returns false if it is
// interrupted, and the elements are then in an arbitrary order. The budget keeps failing, so you can discard the result
// if you or your caller check the budget before using the order.
[[nodiscard]] bool budget_sort(struct budget *b, void *array, size_t n, size_t size,
                               int (*compare)(const void *a, const void *b), struct error *err);
// Works like budget_sort(), but passes a context to the comparison, as qsort_r() does.
[[nodiscard]] bool budget_sort_by(struct budget *b, void *array, size_t n, size_t size,
                                  int (*compare)(const void *a, const void *b, void *ctx), void *ctx,
                                  struct error *err);

#endif
