// What a page may ask for.
#include <string.h>

#include "common/bson/doc.h"
#include "mongos/live_view/internal.h"
#include "mongos/live_view/json.h"

static const char *const launcher_actions[] = {"kill", "pause", "continue", "cut", "join", "revive"};
enum { LAUNCHER_ACTIONS = sizeof launcher_actions / sizeof *launcher_actions };

static bool is_launcher_action(const char *what) {
  for (size_t i = 0; i < LAUNCHER_ACTIONS; i++)
    if (!strcmp(what, launcher_actions[i])) return true;
  return false;
}

static void switch_balancer(struct operation *op, struct view *v, const char *command) {
  struct error err;
  if (demo_command(op, v, "admin", NULL, &err, "{'%s':1}", command)) return;
  struct buf *to = journal_event(v->journal, "acted");
  buf_printf(to, ",\"ok\":false,\"text\":");
  json_text(to, err.message);
  journal_end(v->journal);
  web_news(v->web);
}

static void start_balancer(struct operation *op, void *view) {
  switch_balancer(op, view, "balancerStart");
}

static void stop_balancer(struct operation *op, void *view) {
  switch_balancer(op, view, "balancerStop");
}

bool view_act(struct view *v, const bson_t *order, struct error *err) {
  const char *what = doc_str(order, "do", "");
  if (!strcmp(what, "choose")) {
    const char *ns = doc_str(order, "ns", "");
    if (!namespace_valid(ns, err)) return false;
    view_choose(v, ns);
    return true;
  }
  if (!strcmp(what, "demo")) return demo_start(v, doc_str(order, "name", ""), err);
  if (!strcmp(what, "writer")) {
    writer_switch(v->writer, doc_bool(order, "on", false));
    return !doc_bool(order, "on", false) || demo_start(v, "sample", err);
  }
  if (!strcmp(what, "balancer")) {
    (void)operation_start(v->rt->loop, "viewBalancer", doc_bool(order, "on", false) ? start_balancer : stop_balancer,
                          v);
    return true;
  }
  if (is_launcher_action(what)) {
    const char *member = doc_str(order, "member", "");
    if (!launcher_there())
      return error_set(err, ERR_IllegalOperation, "This action requires a cluster that the launcher started.");
    if (!*member) return error_set(err, ERR_BadValue, "The action names no member.");
    launcher_order(v, what, member);
    return true;
  }
  return error_set(err, ERR_BadValue, "Unknown action: %s", what);
}

void view_actions(struct view *v, struct buf *to) {
  buf_printf(to, "[");
  for (size_t i = 0; i < LAUNCHER_ACTIONS && launcher_there(); i++)
    buf_printf(to, "%s\"%s\"", i ? "," : "", launcher_actions[i]);
  buf_printf(to, "]");
}
