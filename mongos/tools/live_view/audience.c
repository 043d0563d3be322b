// Whether anybody looks, and at what: watchers go by it.
#include <stdlib.h>
#include <string.h>

#include "mongos/tools/live_view/internal.h"

bool view_has_page(const struct view *v) {
  return !v->rt->stopping && (v->pages || loop_now_ms(v->rt->loop) - v->left_ms < VIEW_LINGER_MS);
}

bool view_watched(const struct view *v) {
  return view_has_page(v) || (!v->rt->stopping && loop_now_ms(v->rt->loop) - v->polled_ms < VIEW_LINGER_MS);
}

void view_choose(struct view *v, const char *ns) {
  size_t at = 0;
  while (at < VIEW_COLLECTIONS - 1 && v->chosen[at] && strcmp(v->chosen[at], ns) != 0) at++;
  char *chosen = v->chosen[at] && !strcmp(v->chosen[at], ns) ? v->chosen[at] : NULL;
  if (!chosen) {
    free(v->chosen[at]);
    chosen = bson_strdup(ns);
  }
  memmove(v->chosen + 1, v->chosen, at * sizeof *v->chosen);
  v->chosen[0] = chosen;
}

bool view_pause(struct operation *op, struct view *v, int64_t ms) {
  struct error err;
  op->deadline_ms = OPERATION_NO_DEADLINE;
  arena_reset(op->arena);
  return op_sleep(op, ms, &err) && view_watched(v);
}

void view_deadline(struct operation *op, int64_t ms) {
  op->deadline_ms = OPERATION_NO_DEADLINE;
  op_deadline_in(op, ms, ERR_NetworkTimeout);
}
