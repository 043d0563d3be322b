#include "deploy/cli/watch/page/page_actions.h"

#include <string.h>

#include "common/bson/doc_array.h"
#include "common/tools/control/launcher_client.h"
#include "common/tools/live_view/region_faults.h"
#include "common/tools/live_view/set_demos.h"
#include "deploy/cli/watch/page/page_writer.h"

enum { FIRST_INSERTS = 30, FIRST_INSERTS_MS = 10000, MAX_REPAIRS = 8, REPAIR_MS = 40000 };

static const char *const repair_actions[] = {"continue", "join", "revive"}; // The last one needs a launcher.

struct repair {
  struct page_actions *actions;
  struct operation *op; // NULL for a free slot
  const char *action;
  const struct daemon_state *member;
  bson_t *command; // replaces both for a region
};

struct page_actions {
  struct stage stage;
  struct plain_set *set;
  const char *launcher; // the path of its socket, or NULL
  struct page_writer *writer;
  const struct set_demo *demo;
  struct operation *demonstrating; // NULL if no demonstration runs
  struct repair repairs[MAX_REPAIRS];
};

// --- the stage ---

[[nodiscard]] static bool run_fault(struct operation *op, void *actions, const struct daemon_state *target,
                                    const bson_t *command, struct error *err) {
  const struct page_actions *x = actions;
  const struct evidence *p = x->stage.observer->evidence;
  const struct daemon_state *via = target;
  const bson_t *reply;
  for (size_t i = 0; i < p->n && (via == target || (target->region && via->region == target->region)); i++) {
    const struct daemon_state *d = p->daemons[i];
    bool is_alike = stage_is_launched(&x->stage, d) == stage_is_launched(&x->stage, target);
    if (d != target && !d->removed && is_alike && (d->state == DAEMON_PRIMARY || d->state == DAEMON_SECONDARY)) via = d;
  }
  return stage_call(op, &x->stage, via, "admin", command, &reply, err);
}

[[nodiscard]] static bool start_writer(struct operation *op, void *actions, const char *set, struct error *err) {
  const struct page_actions *x = actions;
  int64_t enough = page_writer_acknowledged(x->writer) + FIRST_INSERTS;
  int64_t until_ms = loop_now_ms(op->loop) + FIRST_INSERTS_MS;
  page_writer_switch(x->writer, true, true);
  while (page_writer_acknowledged(x->writer) < enough && loop_now_ms(op->loop) < until_ms)
    if (!op_sleep(op, STAGE_POLL_MS, err)) return false;
  return true;
}

static void suspend_writer(void *actions, bool suspended) {
  const struct page_actions *x = actions;
  page_writer_suspend(x->writer, suspended);
}

static const char *address_of(void *actions, const char *host) {
  const struct page_actions *x = actions;
  return plain_set_address(x->set, host);
}

[[nodiscard]] static const char *own_database(struct operation *op, void *actions, const char *set, struct error *err) {
  return PAGE_DATABASE;
}

// --- the actions ---

static void demonstrate(struct operation *op, void *actions) {
  struct page_actions *x = actions;
  set_demo_run(op, &x->stage, x->demo, NULL);
  page_writer_end_lesson(x->writer);
  x->demonstrating = NULL;
}

[[nodiscard]] static bool start_demo(struct page_actions *x, const char *name, struct error *err) {
  if (x->demonstrating) return error_set(err, ERR_ConflictingOperationInProgress, "Another demonstration is running.");
  x->demo = set_demo_find(name);
  if (!x->demo) return error_set(err, ERR_BadValue, "Unknown demonstration: %s", name);
  x->demonstrating = operation_start(x->stage.observer->loop, "pageDemo", demonstrate, x);
  return true;
}

// A member could not pass the request on if all of them are down.
[[nodiscard]] static bool ask_launcher(struct operation *op, const struct repair *r, struct error *err) {
  char *json = bson_as_relaxed_extended_json(
      ARENA_BCON(op->arena, "do", BCON_UTF8(r->action), "what", BCON_UTF8(r->member->name)), NULL);
  const bson_t *reply = json ? launcher_ask_at(op, r->actions->launcher, json, REPAIR_MS) : NULL;
  bson_free(json);
  if (!reply) return error_set(err, ERR_HostUnreachable, "The launcher does not respond.");
  return doc_bool(reply, "ok", false) || error_set(err, ERR_OperationFailed, "%s", doc_str(reply, "text", ""));
}

static void repair(struct operation *op, void *arg) {
  struct repair *r = arg;
  struct error err = {0};
  bson_t *command = arena_bson(op->arena), *failure = arena_bson(op->arena);
  BCON_APPEND(command, "shardletFault", BCON_UTF8(r->action), "what",
              BCON_UTF8(stage_target(&r->actions->stage, r->member)));
  bool is_direct = r->actions->launcher && stage_is_launched(&r->actions->stage, r->member);
  if (!(is_direct ? ask_launcher(op, r, &err) : run_fault(op, r->actions, r->member, command, &err))) {
    BCON_APPEND(failure, "ok", BCON_BOOL(false), "text", BCON_UTF8(err.message));
    web_publish(r->actions->stage.web, "acted", failure);
  }
  r->op = NULL;
}

// Returns NULL if all slots are in use.
[[nodiscard]] static struct repair *free_slot(struct page_actions *x, struct error *err) {
  for (struct repair *r = x->repairs; r < x->repairs + MAX_REPAIRS; r++)
    if (!r->op) return r;
  return error_null(err, ERR_ConflictingOperationInProgress, "Too many actions are running.");
}

static void run_region_fault(struct operation *op, void *arg) {
  struct repair *r = arg;
  region_fault_run(op, &r->actions->stage, r->command);
  bson_destroy(r->command);
  r->op = NULL;
}

[[nodiscard]] static bool start_region_fault(struct page_actions *x, const bson_t *order, struct error *err) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  const bson_t *command = region_fault_command(a, &x->stage, order, err);
  struct repair *r = command ? free_slot(x, err) : NULL;
  if (!r) return false;
  *r = (struct repair){x, .command = bson_copy(command)};
  r->op = operation_start(x->stage.observer->loop, "pageFault", run_region_fault, r);
  return true;
}

[[nodiscard]] static bool start_repair(struct page_actions *x, const char *action, const char *target,
                                       struct error *err) {
  const struct evidence *e = x->stage.observer->evidence;
  struct repair *r = free_slot(x, err);
  if (!r) return false;
  for (size_t i = 0; i < e->n; i++) {
    if (e->daemons[i]->removed || strcmp(stage_target(&x->stage, e->daemons[i]), target) != 0) continue;
    *r = (struct repair){x, .action = action, .member = e->daemons[i]};
    r->op = operation_start(x->stage.observer->loop, "pageRepair", repair, r);
    return true;
  }
  return error_set(err, ERR_BadValue, "The action names no member.");
}

void page_actions_append(bson_t *hello, bool has_launcher) {
  struct bson_array list = BSON_ARRAY_BEGIN(hello, "actions");
  for (size_t i = 0; i < sizeof repair_actions / sizeof *repair_actions - !has_launcher; i++)
    bson_array_add_str(&list, repair_actions[i]);
  bson_array_end(hello, &list);
}

bool page_actions_start(struct page_actions *x, const bson_t *order, struct error *err) {
  const char *what = doc_str(order, "do", "");
  if (!strcmp(what, "demo")) return start_demo(x, doc_str(order, "name", ""), err);
  if (!strcmp(what, "fault")) return start_region_fault(x, order, err);
  for (size_t i = 0; i < sizeof repair_actions / sizeof *repair_actions; i++)
    if (!strcmp(what, repair_actions[i])) return start_repair(x, repair_actions[i], doc_str(order, "member", ""), err);
  if (strcmp(what, "writer") != 0) return error_set(err, ERR_BadValue, "Unknown action: %s", what);
  page_writer_switch(x->writer, doc_bool(order, "on", false), false);
  return true;
}

struct page_actions *page_actions_new(struct plain_set *set, const struct uri *uri, struct web *web,
                                      const char *launcher) {
  struct observer *o = plain_set_observer(set);
  struct page_actions *x = arena_zalloc(o->evidence->arena, sizeof *x);
  x->set = set;
  x->launcher = launcher;
  x->writer = page_writer_new(set, uri, web);
  x->stage = (struct stage){.web = web,
                            .observer = o,
                            .ctx = x,
                            .run_fault = run_fault,
                            .start_writer = start_writer,
                            .suspend_writer = suspend_writer,
                            .address_of = address_of,
                            .own_database = own_database};
  return x;
}

void page_actions_tick(struct page_actions *x) {
  page_writer_tick(x->writer);
}

static void end_operation(struct operation *op, struct operation *const *running) {
  if (*running) operation_kill(*running, ERR_Interrupted);
  while (*running) {
    op->killed = 0;
    (void)op_sleep(op, PROBE_POLL_MS, NULL);
  }
}

void page_actions_close(struct operation *op, struct page_actions *x) {
  end_operation(op, &x->demonstrating);
  for (size_t i = 0; i < MAX_REPAIRS; i++) end_operation(op, &x->repairs[i].op);
  page_writer_close(op, x->writer);
}
