// A work budget that checks only the memory limit. See memory_budget.h.
#include "common/base/memory_budget.h"

#include "common/base/memory.h"

[[nodiscard]] static bool check_memory(struct budget *b, struct error *err) {
  return memory_check(err);
}

struct budget *memory_budget_new(struct arena *a) {
  struct budget *b = arena_alloc(a, sizeof *b);
  *b = (struct budget){.left = BUDGET_ROUND, .look = check_memory};
  return b;
}
