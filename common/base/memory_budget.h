// A work budget for a parser that must not yield.
#ifndef SHARDLET_BASE_MEMORY_BUDGET_H
#define SHARDLET_BASE_MEMORY_BUDGET_H

#include "common/base/arena.h"
#include "common/base/budget.h"

// Returns a budget, allocated in `a`, that fails as memory_check() does. It never yields and cannot run JavaScript.
struct budget *memory_budget_new(struct arena *a);

#endif
