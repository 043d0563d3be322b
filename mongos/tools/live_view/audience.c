// Whether anybody looks, and at what: watchers go by it.
#include <string.h>

#include "mongos/tools/live_view/internal.h"

bool view_has_page(const struct view *v) {
  return !v->rt->stopping && (v->pages || loop_now_ms(v->rt->loop) - v->left_ms < VIEW_LINGER_MS);
}

bool view_watched(const struct view *v) {
  return view_has_page(v) || (!v->rt->stopping && loop_now_ms(v->rt->loop) - v->polled_ms < VIEW_LINGER_MS);
}

static void free_slot(struct view_choice *c) {
  bson_free(c->name);
  *c = (struct view_choice){};
}

struct view_choice *view_choose(struct view *v, struct view_choice *list, const char *name) {
  struct view_choice *slot = list;
  for (struct view_choice *c = list; c < list + VIEW_CHOICES; c++) {
    if (c->name && !strcmp(c->name, name)) {
      c->at_ms = loop_now_ms(v->rt->loop);
      return c;
    }
    if (c->at_ms < slot->at_ms) slot = c;
  }
  free_slot(slot);
  *slot = (struct view_choice){.name = bson_strdup(name), .at_ms = loop_now_ms(v->rt->loop), .chunk = -1};
  return slot;
}

void view_expire_choices(struct view *v, struct view_choice *list) {
  enum { CHOICE_MS = 15000 };
  int64_t before_ms = 0;
  for (size_t i = 0; i < VIEW_CHOICES; i++) before_ms = BSON_MAX(before_ms, list[i].at_ms);
  before_ms = BSON_MIN(before_ms, loop_now_ms(v->rt->loop) - CHOICE_MS);
  for (size_t i = 0; i < VIEW_CHOICES; i++)
    if (list[i].at_ms < before_ms) free_slot(&list[i]);
}

void view_forget_choices(struct view_choice *list) {
  for (size_t i = 0; i < VIEW_CHOICES; i++) free_slot(&list[i]);
}

bool view_is_chosen(const struct view_choice *list, const char *name) {
  for (size_t i = 0; name && i < VIEW_CHOICES; i++)
    if (list[i].name && !strcmp(list[i].name, name)) return true;
  return false;
}

const char *view_next_collection(struct arena *a, const struct view *v, size_t *turn) {
  for (size_t i = 0; i < VIEW_CHOICES; i++) {
    *turn = (*turn + 1) % VIEW_CHOICES;
    if (v->collections[*turn].name) return arena_strdup(a, v->collections[*turn].name);
  }
  return "";
}

bool view_shows_set(void *view, const char *set) {
  const struct view *v = view;
  return view_is_chosen(v->sets, set) && view_has_page(v);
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
