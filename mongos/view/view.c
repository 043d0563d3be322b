// The live view as a whole: who looks, and the watchers that run meanwhile.
#include "mongos/view/view.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/log.h"
#include "mongos/view/internal.h"

struct view *view_new(struct router *rt) {
  struct view *v = object_new(sizeof *v);
  v->rt = rt;
  v->journal = journal_new();
  v->samples = samples_new(v);
  v->maps = map_watch_new(v);
  v->writer = writer_new(v);
  v->web = web_new(v);
  server_on_http(rt->server, web_accept, v->web);
  return v;
}

void view_free(struct view *v) {
  if (!v) return;
  v->rt->watched = false;
  web_free(v->web);
  writer_free(v->writer);
  map_watch_free(v->maps);
  samples_free(v->samples);
  journal_free(v->journal);
  for (size_t i = 0; i < VIEW_COLLECTIONS; i++) free(v->chosen[i]);
  free(v);
}

static void start_watching(struct view *v);

// --- who looks ---

bool view_watched(const struct view *v) {
  return !v->rt->stopping && (v->pages || loop_now_ms(v->rt->loop) - v->left_ms < VIEW_LINGER_MS);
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

void view_page_opens(struct view *v) {
  v->pages++;
  start_watching(v);
}

void view_page_closes(struct view *v) {
  v->pages--;
  v->left_ms = loop_now_ms(v->rt->loop);
}

// --- watchers ---

static const struct {
  const char *what;
  void (*fn)(struct operation *op, struct view *v);
} kinds[VIEW_WATCHERS] = {{"viewRequests", samples_tick},
                          {"viewMap", watch_map},
                          {"viewMembers", watch_members},
                          {"viewSizes", watch_sizes},
                          {"viewLauncher", watch_launcher}};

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
    journal_clear(v->journal);
    map_watch_renew(v->maps);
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
