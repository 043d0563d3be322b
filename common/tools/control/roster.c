#include "common/tools/control/roster.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/service/faults/daemon_names.h"
#include "common/service/regions.h"
#include "common/service/requests/command.h"

void daemon_list_add(struct arena *a, struct daemon_list *list, struct roster_daemon *d) {
  ARENA_PUSH(a, list->items, list->n, list->capacity, d);
}

struct daemon_list daemon_list_silent(struct arena *a, const struct daemon_list *list) {
  struct daemon_list silent = {0};
  for (size_t i = 0; i < list->n; i++)
    if (list->items[i]->silent) daemon_list_add(a, &silent, list->items[i]);
  return silent;
}

bool daemon_list_has(const struct daemon_list *list, const struct roster_daemon *d) {
  for (size_t i = 0; i < list->n; i++)
    if (list->items[i] == d) return true;
  return false;
}

const char *daemon_list_text(struct arena *a, const struct daemon_list *list) {
  __attribute__((cleanup(buf_cleanup))) struct buf text = {0};
  for (size_t i = 0; i < list->n; i++) buf_printf(&text, "%s%s", i ? ", " : "", list->items[i]->name);
  return arena_strdup(a, buf_str(&text));
}

void daemon_list_append(struct arena *a, const struct daemon_list *list, const char *field, bson_t *reply) {
  struct bson_array names = {.bson = arena_bson(a)};
  for (size_t i = 0; i < list->n; i++) bson_array_add_str(&names, list->items[i]->name);
  BSON_APPEND_ARRAY(reply, field, names.bson);
}

bool daemon_is(const struct roster_daemon *d, enum daemon_status state) {
  return d->state == state;
}

bool daemon_is_available(const struct roster_daemon *d) {
  return d->responds && !d->isolated;
}

bool daemon_votes(const struct roster_daemon *d) {
  return !d->is_router && member_has_vote(&d->member);
}

const char *daemon_region(const struct roster_daemon *d) {
  return d->region || !d->faults ? d->region : doc_str(d->faults, REGION_FIELD, NULL);
}

bool daemon_is_in_region(const struct roster_daemon *d, const char *region) {
  return daemon_region(d) && !strcmp(daemon_region(d), region);
}

bool daemon_call(struct operation *op, const struct roster_daemon *d, const bson_t *body, int64_t timeout_ms,
                 const bson_t **reply, struct error *err) {
  struct remote_command command = {.db = "admin", .body = body, .timeout_ms = timeout_ms};
  const bson_t *unused;
  if (!reply) reply = &unused;
  if (!d->local) return control_call(op, d->id, d->is_router, &command, reply, err);
  bson_t *own = arena_bson(op->arena);
  *reply = own;
  return dispatch_local(d->local, op, command.db, body, own, err);
}

const char *roster_mode(const struct roster *r) {
  const char *mode = NULL;
  for (size_t i = 0; i < r->all.n; i++) {
    const struct roster_daemon *d = r->all.items[i];
    const char *own = d->responds ? doc_str(d->faults, "mode", NULL) : NULL;
    if (own) mode = !mode || !strcmp(mode, own) ? own : "mixed";
  }
  return mode ? mode : "unknown";
}

struct daemon_list roster_set(const struct roster *r, const char *set) {
  struct daemon_list members = {0};
  for (size_t i = 0; i < r->all.n; i++)
    if (!strcmp(r->all.items[i]->set, set)) daemon_list_add(r->arena, &members, r->all.items[i]);
  return members;
}

struct daemon_list roster_cut_from(const struct roster *r, const struct roster_daemon *d) {
  struct daemon_list peers = {0};
  for (size_t i = 0; i < r->all.n; i++)
    if (r->is_cut(d, r->all.items[i])) daemon_list_add(r->arena, &peers, r->all.items[i]);
  return peers;
}
