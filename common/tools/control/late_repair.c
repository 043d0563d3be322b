#include "common/tools/control/late_repair.h"

#include <string.h>

#include "common/base/map.h"
#include "common/bson/doc.h"

enum { ATTEMPT_MS = 5000, POLL_MS = 5 };

struct late_repair {
  struct arena *arena;
  struct roster_daemon daemon;
  const bson_t *command;
  const char *key;
};

static struct map *pending; // by daemon and command, so that a repeated request starts no more work

static void deliver(struct operation *op, void *arg) {
  struct late_repair *x = arg;
  struct error err;
  while (!daemon_call(op, &x->daemon, x->command, ATTEMPT_MS, NULL, &err) && err.code == ERR_NetworkTimeout &&
         !err.unresolved)
    arena_reset(op->arena);
  (void)map_removes(pending, x->key);
  arena_free(x->arena);
}

static void start_delivery(struct operation *op, const struct roster_daemon *d, const bson_t *command) {
  const char *key = arena_printf(op->arena, "%s %s", d->id, doc_text(op->arena, command));
  if (!pending) pending = map_new();
  if (map_gets(pending, key)) return;
  struct arena *a = arena_new();
  struct late_repair *x = arena_alloc(a, sizeof *x);
  *x = (struct late_repair){
      a, {.id = arena_strdup(a, d->id), .is_router = d->is_router}, doc_copy(a, command), arena_strdup(a, key)};
  (void)map_puts(pending, key, x);
  (void)operation_start(op->loop, "lateRepair", deliver, x);
}

const char *repair_later(struct operation *op, const struct daemon_list *daemons, const bson_t *command) {
  struct daemon_list silent = daemon_list_silent(op->arena, daemons);
  for (size_t i = 0; i < silent.n; i++) start_delivery(op, silent.items[i], command);
  if (!silent.n) return NULL;
  return arena_printf(op->arena, "%s did not respond, and will receive this command after resuming.",
                      daemon_list_text(op->arena, &silent));
}

struct search {
  const char *id;
  bool found;
};

static bool search_daemon(void *ctx, const void *key, size_t len, void *repair) {
  struct search *s = ctx;
  s->found = !strcmp(((struct late_repair *)repair)->daemon.id, s->id);
  return !s->found;
}

void late_repairs_await(struct operation *op, const struct roster_daemon *d) {
  for (int waited_ms = 0; pending && waited_ms < ATTEMPT_MS; waited_ms += POLL_MS) {
    struct search s = {d->id};
    map_each(pending, search_daemon, &s);
    if (!s.found || !op_sleep(op, POLL_MS, NULL)) return;
  }
}
