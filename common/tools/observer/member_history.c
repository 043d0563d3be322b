#include "common/tools/observer/member_history.h"

#include <string.h>

#include "common/base/clock.h"
#include "common/base/fast_hash.h"
#include "common/tools/observer/member_probe.h"

enum {
  QUIET_MS = 5000,     // between two fetches from a healthy set that no page shows
  REJECTED_MS = 60000, // the same for a member that has rejected the command
  REPLY_MS = 500,      // limits the delay of the next probe if the member has just been paused
};

static bool set_is_healthy(const struct member_watch *m) {
  bool has_primary = false;
  for (const struct member_watch *p = m->list->first; p; p = p->next) {
    if (!p->wanted || !p->role || strcmp(p->set, m->set) != 0) continue;
    if (!p->replies || p->role == DAEMON_CUT_OFF) return false;
    has_primary |= p->role == DAEMON_PRIMARY;
  }
  return has_primary;
}

static bool is_due(const struct member_watch *m, int64_t now_ms) {
  const struct member_history *h = &m->history;
  if (h->rejected_ms) return now_ms - h->rejected_ms >= REJECTED_MS;
  if (h->role != m->role || h->term != doc_i64(m->status, "term", 0)) return true;
  return now_ms >= h->due_ms || !set_is_healthy(m);
}

static bson_t *event_new(struct arena *a, const struct member_watch *m, const bson_t *state) {
  return ARENA_BCON(a, "set", BCON_UTF8(m->set), "host", BCON_UTF8(m->host), "name", BCON_UTF8(m->name), "state",
                    BCON_DOCUMENT(state));
}

static void publish_log(struct arena *a, struct member_watch *m, const bson_t *state, double time_ms) {
  const struct observer *o = m->list->observer;
  struct published_event now = {fnv1a_64(FNV1A_64_BASIS, bson_get_data(state), state->len), *o->keyframe};
  if (now.hash == m->history.log.hash && now.keyframe == m->history.log.keyframe) return;
  m->history.log = now;
  bson_t *event = event_new(a, m, state);
  BCON_APPEND(event, "run", BCON_UTF8(m->history.cursor.run), "time", BCON_DOUBLE(time_ms));
  o->publish(o->ctx, "log", event);
}

// The command does not use the probes' connection. A timeout would close it, and the next probe would then take a paused
// member for one that has exited.
static const bson_t *ask(struct operation *op, struct member_watch *m) {
  const struct observer *o = m->list->observer;
  bson_t *body = doc_of_int32(op->arena, "_shardletHistory", 1);
  history_append_request(&m->history.cursor, body);
  struct remote_command command = {.db = "admin", .body = body, .timeout_ms = REPLY_MS};
  const bson_t *reply = NULL;
  struct error err;
  bool ok = o->call(op, o->ctx, m->host, false, &command, &reply, &err);
  m->history.rejected_ms = !ok && reply && !error_is_retriable(err.code) ? loop_now_ms(op->loop) : 0;
  return ok ? reply : NULL;
}

void member_fetch_history(struct operation *op, struct member_watch *m) {
  const struct observer *o = m->list->observer;
  struct member_history *h = &m->history;
  if (!m->replies) {
    h->role = DAEMON_UNKNOWN;
    h->rejected_ms = 0; // Another process may reply next.
  }
  if (!o->publish || !m->replies || !m->status) return;
  bool is_live = o->is_live && o->is_live(o->ctx, m->set);
  if (!is_live) h->log = (struct published_event){0};
  if ((!is_live || h->rejected_ms) && !is_due(m, loop_now_ms(op->loop))) return;
  int64_t sent_us = clock_mono_us();
  const bson_t *reply = ask(op, m);
  bson_t state;
  h->due_ms = 0;
  if (!reply || !doc_doc(reply, "state", &state) || bson_empty(&state)) return;
  h->role = m->role;
  h->term = doc_i64(m->status, "term", 0);
  bson_t *event = event_new(op->arena, m, &state);
  // New records are often followed by more.
  if (history_take_reply(&h->cursor, reply, history_fetch_since(sent_us), event))
    observer_emit(o, "history", event);
  else
    h->due_ms = loop_now_ms(op->loop) + QUIET_MS;
  if (is_live) publish_log(op->arena, m, &state, doc_double(event, "time", 0));
}
