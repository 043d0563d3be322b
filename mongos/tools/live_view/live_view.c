// The live view as a whole: its parts, and the watchers that run while somebody looks.
#include "mongos/tools/live_view/live_view.h"

#include <stdlib.h>

#include "common/base/log.h"
#include "common/net/security/security.h"
#include "mongos/tools/live_view/daemons.h"
#include "mongos/tools/live_view/watch_forecasts.h"
#include "common/tools/live_view/json.h"

static void start_watching(struct view *v);

static void page_opens(void *view, bson_t *hello) {
  struct view *v = view;
  const struct router *rt = v->rt;
  v->pages++;
  start_watching(v);
  BCON_APPEND(hello, "router", BCON_UTF8(rt->host_port), "config", BCON_UTF8(rt->config_string), "launcher",
              BCON_BOOL(launcher_there()), "port", BCON_INT32(server_port(rt->server)));
  view_append_actions(hello);
}

static void page_closes(void *view) {
  struct view *v = view;
  v->pages--;
  v->left_ms = loop_now_ms(v->rt->loop);
}

static void page_loads(void *view) {
  struct view *v = view;
  if (view_has_page(v)) v->left_ms = loop_now_ms(v->rt->loop);
}

static const char *closure(void *view) {
  const struct view *v = view;
  const struct security *s = loop_security(v->rt->loop);
  bool closed = s->access_control || tls_mode(s->tls) == TLS_REQUIRED;
  return closed ? "The live view is closed, because this router requires authentication or TLS.\n" : NULL;
}

[[nodiscard]] static bool act(void *view, const bson_t *order, struct error *err) {
  return view_act(view, order, err);
}

void view_keep_watching(struct view *v) {
  v->polled_ms = loop_now_ms(v->rt->loop);
  start_watching(v);
}

static void wants_requests(void *view) {
  view_keep_watching(view);
}

struct view *view_new(struct router *rt, bool forwarded) {
  struct view *v = object_new(sizeof *v);
  v->rt = rt;
  v->journal = journal_new();
  v->samples = samples_new(v);
  v->maps = map_watch_new(v);
  v->survey = survey_new(v);
  v->writer = writer_new(v);
  v->web = web_new(&(struct web_owner){
      .loop = rt->loop,
      .journal = v->journal,
      .home = "/index.html",
      .forwarded = forwarded,
      .remote = "This port is for MongoDB clients, and the live view is available only on the router's machine unless "
                "the router has the option --liveViewForwarded.\n",
      .ctx = v,
      .closure = closure,
      .page_opens = page_opens,
      .page_closes = page_closes,
      .page_loads = page_loads,
      .wants_requests = wants_requests,
      .act = act});
  v->stage = router_stage(v);
  server_on_http(rt->server, web_accept, v->web);
  return v;
}

void view_free(struct view *v) {
  if (!v) return;
  v->rt->watched = false;
  web_free(v->web);
  writer_free(v->writer);
  map_watch_free(v->maps);
  survey_free(v->survey);
  samples_free(v->samples);
  journal_free(v->journal);
  view_forget_choices(v->collections);
  view_forget_choices(v->sets);
  free(v);
}

void view_chaos_injected(struct router *rt, const char *action, const char *target, const char *detail) {
  if (!rt->watched) return;
  struct buf *to = journal_event(rt->view->journal, "chaos");
  buf_printf(to, ",\"action\":\"%s\",\"target\":", action);
  json_text(to, target);
  buf_printf(to, ",\"detail\":");
  json_text(to, detail);
  journal_end(rt->view->journal);
  web_news(rt->view->web);
}

// --- watchers ---

static void serve_requests(struct operation *op, struct view *v) {
  while (view_pause(op, v, WEB_REQUESTS_POLL_MS)) web_serve_requests(op, v->web, &v->survey->observer);
  web_serve_requests(op, v->web, NULL);
}

static const struct {
  const char *what;
  void (*fn)(struct operation *op, struct view *v);
} kinds[VIEW_WATCHERS] = {{"viewRequests", samples_tick},
                          {"viewMap", watch_map},
                          {"viewMembers", watch_members},
                          {"viewRouters", watch_routers},
                          {"viewSizes", watch_sizes},
                          {"viewTotals", watch_totals},
                          {"viewLauncher", watch_launcher},
                          {"viewCluster", watch_cluster},
                          {"viewRejections", watch_own_rejections},
                          {"viewRecords", serve_requests},
                          {"viewForecasts", watch_forecasts}};

struct watcher {
  struct view *view;
  size_t kind;
};

static void run_watcher(struct operation *op, void *arg) {
  struct watcher w = *(struct watcher *)arg;
  struct view *v = w.view;
  free(arg);
  kinds[w.kind].fn(op, v);
  v->runs[w.kind] = false;
  v->watchers--;
  if (view_watched(v)) {
    start_watching(v); // a page came while this one ended
  } else if (!v->watchers) {
    v->rt->watched = false;
    journal_end_recording(v->journal);
    map_watch_renew(v->maps);
    view_forget_choices(v->sets);
  }
}

// Starts those that do not run: one may still be busy with its last question for the page before.
static void start_watching(struct view *v) {
  if (!v->rt->watched) {
    log_info("CONTROL", "The live view is open", NULL);
    v->keyframe++;
    v->keyframe_ms = loop_now_ms(v->rt->loop);
  }
  v->rt->watched = true;
  for (size_t i = 0; i < VIEW_WATCHERS; i++) {
    if (v->runs[i] || (kinds[i].fn == watch_launcher && !launcher_there())) continue;
    struct watcher *w = object_new(sizeof *w);
    *w = (struct watcher){.view = v, .kind = i};
    v->runs[i] = true;
    v->watchers++;
    (void)operation_start(v->rt->loop, kinds[i].what, run_watcher, w);
  }
}
