#include "common/tools/control/broadcast.h"

#include "common/tools/control/late_repair.h"
#include "common/tools/control/user_commands.h"

enum { CALL_MS = 10000 };

struct call {
  const struct roster_daemon *daemon;
  const bson_t *command;
  bool accepted, changed;
  struct error error;
};

static void call_daemon(struct operation *op, size_t i, void *calls) {
  struct call *c = (struct call *)calls + i;
  const bson_t *reply;
  if (!c->daemon->responds) return;
  late_repairs_await(op, c->daemon);
  c->accepted = daemon_call(op, c->daemon, c->command, CALL_MS, &reply, &c->error);
  // A pooled connection may lead to an earlier process of the daemon.
  if (!c->accepted && c->error.code == ERR_HostUnreachable)
    c->accepted = daemon_call(op, c->daemon, c->command, CALL_MS, &reply, &c->error);
  c->changed = c->accepted && doc_bool(reply, "changed", true);
}

bool broadcast_fault(struct operation *op, const struct daemon_list *to, const bson_t *command, bool repairs,
                     struct broadcast_result *out, struct error *err) {
  struct call *calls = arena_alloc(op->arena, (to->n + 1) * sizeof *calls);
  bool reached = false, rejected = false;
  struct daemon_list missed = {0};
  *out = (struct broadcast_result){.later = repairs ? repair_later(op, to, command) : NULL};
  for (size_t i = 0; i < to->n; i++) calls[i] = (struct call){to->items[i], command};
  if (to->n) op_parallel(op, to->n, call_daemon, calls);
  (void)error_set(err, ERR_HostUnreachable, "%s %s", daemon_list_text(op->arena, to),
                  to->n == 1 ? "is not running or does not respond" : "are not running or do not respond");
  for (size_t i = 0; i < to->n; i++) {
    struct roster_daemon *d = to->items[i];
    reached |= calls[i].accepted;
    if (calls[i].changed) daemon_list_add(op->arena, &out->done, d);
    if (!d->responds && !repairs) daemon_list_add(op->arena, &missed, d);
    if (!d->responds || calls[i].accepted || rejected) continue;
    rejected = calls[i].error.code == ERR_CommandNotFound && !d->member.hidden;
    (void)error_set(err, calls[i].error.code, "%s: %s", d->name, calls[i].error.message);
  }
  out->missed =
      missed.n ? arena_printf(op->arena, "\nThe command did not reach %s", daemon_list_text(op->arena, &missed)) : "";
  if (rejected) return fault_fail_partly(op->arena, &out->done, err);
  return reached || out->later;
}

bool fault_fail_partly(struct arena *a, const struct daemon_list *changed, struct error *err) {
  if (!changed->n) return false;
  return error_set(err, err->code, "%s\nThe command remains in effect on %s. See '%s'.", arena_strdup(a, err->message),
                   daemon_list_text(a, changed), user_command(a, "status"));
}
