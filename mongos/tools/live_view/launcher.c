// The launcher, when one started this router (deploy/cli/cluster/control.h): it knows which daemons were cut off or
// paused, and can break and mend the cluster.
#include <stdlib.h>

#include "common/bson/doc.h"
#include "common/tools/observer/launcher_feed.h"
#include "mongos/tools/live_view/daemons.h"
#include "common/tools/live_view/json.h"

enum { ANSWER_MS = 40000, POLL_MS = 200 };

// --- orders ---

struct launcher_order {
  struct view *view;
  char *what, *member;
  int64_t for_ms;
};

const bson_t *launcher_call(struct operation *op, const char *what, const char *member, int64_t for_ms) {
  struct buf text __attribute__((cleanup(buf_cleanup))) = {0};
  buf_printf(&text, "{\"do\":");
  json_text(&text, what);
  buf_printf(&text, ",\"what\":");
  json_text(&text, member);
  if (for_ms) buf_printf(&text, ",\"for\":%lld", (long long)for_ms);
  buf_printf(&text, "}");
  return launcher_ask(op, buf_str(&text), ANSWER_MS);
}

static void run_order(struct operation *op, void *arg) {
  struct launcher_order *o = arg;
  struct view *v = o->view;
  const bson_t *answer = launcher_call(op, o->what, o->member, o->for_ms);
  struct buf *to = journal_event(v->journal, "acted");
  buf_printf(to, ",\"ok\":%s,\"text\":", answer && doc_bool(answer, "ok", false) ? "true" : "false");
  json_text(to, answer ? doc_str(answer, "text", "") : "The launcher does not respond.");
  journal_end(v->journal);
  web_news(v->web);
  free(o->what);
  free(o->member);
  free(o);
}

void launcher_order(struct view *v, const char *what, const char *member, int64_t for_ms) {
  struct launcher_order *o = object_new(sizeof *o);
  *o = (struct launcher_order){v, bson_strdup(what), bson_strdup(member), for_ms};
  (void)operation_start(v->rt->loop, "viewOrder", run_order, o);
}

// --- how its daemons are ---

void watch_launcher(struct operation *op, struct view *v) {
  struct launcher_feed feed = {0};
  do launcher_feed_poll(op, &feed, &v->survey->observer, NULL);
  while (view_pause(op, v, POLL_MS));
}
