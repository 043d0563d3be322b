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

// Moves a name to the front of a list, and drops the last name if there is no room.
static void choose(char *list[VIEW_COLLECTIONS], const char *name) {
  size_t at = 0;
  while (at < VIEW_COLLECTIONS - 1 && list[at] && strcmp(list[at], name) != 0) at++;
  char *chosen = list[at] && !strcmp(list[at], name) ? list[at] : NULL;
  if (!chosen) {
    free(list[at]);
    chosen = bson_strdup(name);
  }
  memmove(list + 1, list, at * sizeof *list);
  list[0] = chosen;
}

void view_choose(struct view *v, const char *ns) {
  choose(v->chosen, ns);
}

void view_choose_set(struct view *v, const char *set) {
  choose(v->live_sets, set);
}

bool view_shows_set(void *view, const char *set) {
  const struct view *v = view;
  for (size_t i = 0; i < VIEW_COLLECTIONS && v->live_sets[i]; i++)
    if (!strcmp(v->live_sets[i], set)) return view_has_page(v);
  return false;
}

void view_forget_sets(struct view *v) {
  for (size_t i = 0; i < VIEW_COLLECTIONS; i++) free(v->live_sets[i]);
  memset(v->live_sets, 0, sizeof v->live_sets);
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
