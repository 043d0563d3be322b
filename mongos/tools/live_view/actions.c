// What a page may ask for.
#include <stdlib.h>
#include <string.h>

#include "common/bson/doc_array.h"
#include "common/service/faults/faults.h"
#include "common/tools/live_view/region_faults.h"
#include "mongos/tools/live_view/internal.h"

static const char *const launcher_actions[] = {"kill", "pause", "continue", "cut", "join", "revive", "stall"};
enum { LAUNCHER_ACTIONS = sizeof launcher_actions / sizeof *launcher_actions };

static bool is_launcher_action(const char *what) {
  for (size_t i = 0; i < LAUNCHER_ACTIONS; i++)
    if (!strcmp(what, launcher_actions[i])) return true;
  return false;
}

struct admin_command {
  struct view *view;
  const char *json; // a string literal
};

static void run_admin_command(struct operation *op, void *arg) {
  struct admin_command c = *(struct admin_command *)arg;
  struct error err;
  free(arg);
  if (!demo_command(op, c.view, "admin", NULL, &err, "%s", c.json)) view_report_failure(c.view, &err);
}

// Runs a command in the background. A failure becomes an event.
static bool start_admin_command(struct view *v, const char *json) {
  struct admin_command *c = object_new(sizeof *c);
  *c = (struct admin_command){v, json};
  (void)operation_start(v->rt->loop, "viewCommand", run_admin_command, c);
  return true;
}

// Without a launcher, "continue" ends only a stall.
static bool is_available(const char *action) {
  return faults_are_allowed() && (launcher_there() || strcmp(action, "revive") != 0);
}

// A step-through requests its faults with `timed`, so that they end like those of the other demonstrations.
[[nodiscard]] static bool start_fault(struct view *v, const char *action, const bson_t *order, struct error *err) {
  const char *member = doc_str(order, "member", "");
  if (!faults_are_allowed()) return error_set(err, ERR_IllegalOperation, "Faults are turned off. " FAULTS_ADVICE);
  if (!is_available(action))
    return error_set(err, ERR_IllegalOperation, "This action requires a cluster that the launcher started.");
  if (!*member) return error_set(err, ERR_BadValue, "The action names no member.");
  if (launcher_there()) {
    launcher_order(v, action, member, doc_bool(order, "timed", false) ? STAGE_OUTAGE_MS : 0);
  } else {
    direct_fault_start(v, action, member);
  }
  return true;
}

struct region_fault {
  struct view *view;
  bson_t *command;
};

static void run_region_fault(struct operation *op, void *arg) {
  struct region_fault *f = arg;
  region_fault_run(op, &f->view->stage, f->command);
  bson_destroy(f->command);
  free(f);
}

[[nodiscard]] static bool start_region_fault(struct view *v, const bson_t *order, struct error *err) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  if (!faults_are_allowed()) return error_set(err, ERR_IllegalOperation, "Faults are turned off. " FAULTS_ADVICE);
  const bson_t *command = region_fault_command(a, &v->stage, order, err);
  if (!command) return false;
  struct region_fault *f = object_new(sizeof *f);
  *f = (struct region_fault){v, bson_copy(command)};
  (void)operation_start(v->rt->loop, "viewFault", run_region_fault, f);
  return true;
}

bool view_act(struct view *v, const bson_t *order, struct error *err) {
  const char *what = doc_str(order, "do", "");
  if (!strcmp(what, "choose")) {
    const char *ns = doc_str(order, "ns", "");
    if (!namespace_valid(ns, err)) return false;
    view_choose(v, v->collections, ns)->chunk = doc_i64(order, "chunk", -1);
    return true;
  }
  if (!strcmp(what, "choose_set")) {
    (void)view_choose(v, v->sets, doc_str(order, "set", ""));
    return true;
  }
  if (!strcmp(what, "demo")) return demo_start(v, doc_str(order, "name", ""), doc_str(order, "set", NULL), err);
  if (!strcmp(what, "writer")) {
    writer_switch(v->writer, doc_bool(order, "on", false), false);
    return !doc_bool(order, "on", false) || v->demonstrates || demo_start(v, "sample", NULL, err);
  }
  bool on = doc_bool(order, "on", false);
  if (!strcmp(what, "balancer")) return start_admin_command(v, on ? "{'balancerStart':1}" : "{'balancerStop':1}");
  if (!strcmp(what, "record"))
    return start_admin_command(v,
                               on ? "{'shardletConfigure':1,'record':true}" : "{'shardletConfigure':1,'record':false}");
  if (!strcmp(what, "report") || !strcmp(what, "collections")) {
    lookup_start(v, !strcmp(what, "report") ? LOOKUP_REPORT : LOOKUP_COLLECTIONS);
    return true;
  }
  if (!strcmp(what, "next") || !strcmp(what, "finish")) {
    v->walk_request = !strcmp(what, "next") ? WALK_NEXT : WALK_FINISH;
    return true;
  }
  if (!strcmp(what, "fault")) return start_region_fault(v, order, err);
  if (is_launcher_action(what)) return start_fault(v, what, order, err);
  return error_set(err, ERR_BadValue, "Unknown action: %s", what);
}

void view_append_actions(bson_t *hello) {
  struct bson_array actions = BSON_ARRAY_BEGIN(hello, "actions");
  for (size_t i = 0; i < LAUNCHER_ACTIONS; i++)
    if (is_available(launcher_actions[i])) bson_array_add_str(&actions, launcher_actions[i]);
  bson_array_end(hello, &actions);
}
