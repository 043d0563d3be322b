// Probes and names daemons for the watchers of members and routers, and reports their states.
#include <string.h>

#include "common/net/address.h"
#include "mongos/live_view/internal.h"

// Recognizes the error of remotes_interrupt().
static bool was_interrupted(const struct error *err) {
  return strstr(err->message, "stopped answering") != NULL;
}

const bson_t *view_probe(struct operation *op, struct view *v, const char *host, const bson_t *body,
                         const char **failure) {
  struct remote_command command = {.db = "admin", .body = body, .timeout_ms = VIEW_SILENT_MS, .probe = true};
  const bson_t *reply = NULL;
  struct error err;
  if (remote_call(op, v->rt->remotes, host, &command, &reply, &err) || reply) return reply;
  bool silent = err.code == ERR_NetworkTimeout;
  if (!silent) {
    // The monitor of a replica set also interrupts calls to a silent member. A dead one rejects the next call at once.
    int64_t began = loop_now_ms(op->loop);
    do {
      if (remote_call(op, v->rt->remotes, host, &command, &reply, &err) || reply) return reply;
      silent = loop_now_ms(op->loop) - began > VIEW_SILENT_MS / 2;
    } while (!silent && was_interrupted(&err));
  }
  *failure = silent && !address_is_unresolved(&err) ? "unresponsive" : "unreachable";
  return NULL;
}

void view_tell_state(struct view *v, const char *type, const struct buf *fields, struct last_event *last) {
  if (last->keyframe == v->keyframe && !strcmp(buf_str(&last->fields), buf_str(fields))) return;
  buf_add(journal_event(v->journal, type), fields->data, fields->len);
  journal_end(v->journal);
  web_news(v->web);
  last->keyframe = v->keyframe;
  buf_clear(&last->fields);
  buf_add(&last->fields, fields->data, fields->len);
}
