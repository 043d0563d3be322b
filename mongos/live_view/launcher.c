// The launcher, when one started this router (deploy/cli/cluster/control.h): it knows which daemons were cut off or
// paused, and can break and mend the cluster.
#include <stdlib.h>
#include <string.h>

#include "common/bson/doc.h"
#include "mongos/live_view/internal.h"
#include "mongos/live_view/json.h"

enum { ANSWER_MS = 40000, STATUS_MS = 500 };

// --- orders ---

struct launcher_order {
  struct view *view;
  char *what, *member;
};

const bson_t *launcher_call(struct operation *op, const char *what, const char *member) {
  struct buf text __attribute__((cleanup(buf_cleanup))) = {0};
  buf_printf(&text, "{\"do\":");
  json_text(&text, what);
  buf_printf(&text, ",\"what\":");
  json_text(&text, member);
  buf_printf(&text, "}");
  return launcher_ask(op, buf_str(&text), ANSWER_MS);
}

static void run_order(struct operation *op, void *arg) {
  struct launcher_order *o = arg;
  struct view *v = o->view;
  const bson_t *answer = launcher_call(op, o->what, o->member);
  struct buf *to = journal_event(v->journal, "acted");
  buf_printf(to, ",\"ok\":%s,\"text\":", answer && doc_bool(answer, "ok", false) ? "true" : "false");
  json_text(to, answer ? doc_str(answer, "text", "") : "The launcher does not respond.");
  journal_end(v->journal);
  web_news(v->web);
  free(o->what);
  free(o->member);
  free(o);
}

void launcher_order(struct view *v, const char *what, const char *member) {
  struct launcher_order *o = object_new(sizeof *o);
  *o = (struct launcher_order){v, bson_strdup(what), bson_strdup(member)};
  (void)operation_start(v->rt->loop, "viewOrder", run_order, o);
}

// --- how its daemons are ---

static void add_cuts(struct buf *to, const bson_t *member) {
  bson_t names;
  bson_iter_t it;
  bool any = doc_doc(member, "cutFrom", &names) && bson_iter_init(&it, &names);
  buf_printf(to, ",[");
  for (size_t i = 0; any && bson_iter_next(&it); i++) {
    if (i) buf_add_byte(to, ',');
    json_text(to, bson_iter_utf8(&it, NULL));
  }
  buf_add_byte(to, ']');
}

// Appends [host, name, state, the names of the daemons from which it is cut, process id] for each daemon.
static void add_members(struct buf *to, const bson_t *status) {
  bson_t members, member;
  bson_iter_t it;
  bool any = doc_doc(status, "members", &members) && bson_iter_init(&it, &members);
  while (any && bson_iter_next(&it)) {
    iter_doc(&member, &it);
    buf_printf(to, "%s[", to->data[to->len - 1] == '[' ? "" : ",");
    json_text(to, doc_str(&member, "host", ""));
    buf_add_byte(to, ',');
    json_text(to, doc_str(&member, "name", ""));
    buf_add_byte(to, ',');
    json_text(to, doc_str(&member, "state", ""));
    add_cuts(to, &member);
    buf_printf(to, ",%lld]", (long long)doc_i64(&member, "pid", 0));
  }
}

void watch_launcher(struct operation *op, struct view *v) {
  struct last_event last = {0};
  do {
    const bson_t *status = launcher_ask(op, "{\"do\":\"status\"}", ANSWER_MS);
    struct buf text = {0};
    buf_printf(&text, ",\"daemons\":[");
    if (status) add_members(&text, status);
    buf_printf(&text, "]");
    view_tell_state(v, "launcher", &text, &last);
    buf_free(&text);
  } while (view_pause(op, v, STATUS_MS));
  buf_free(&last.fields);
}
