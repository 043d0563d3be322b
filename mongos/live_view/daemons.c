#include "mongos/live_view/daemons.h"

#include <stdlib.h>
#include <string.h>

#include "common/bson/doc_array.h"
#include "common/service/faults/daemon_names.h"
#include "mongos/live_view/json.h"

void survey_free(struct view_survey *s) {
  bson_free(s->catalog_host);
  bson_destroy(s->router_rows);
  free(s);
}

void survey_await_cause(struct operation *op, const struct view *v, int64_t failed_ms) {
  enum { LIMIT_MS = 4 * VIEW_SILENT_MS };
  const struct view_survey *s = v->survey;
  while (s->replied_ms < failed_ms && !s->reaches_nobody && loop_now_ms(op->loop) < failed_ms + LIMIT_MS)
    if (!op_sleep(op, SURVEY_POLL_MS, NULL)) return;
}

const bson_t *view_probe(struct operation *op, struct view *v, const char *id, bool is_router, const bson_t *body,
                         const char **failure) {
  struct remote_command command = {.db = "admin", .body = body, .timeout_ms = VIEW_SILENT_MS, .probe = true};
  const bson_t *reply;
  struct error err;
  int64_t began_ms = loop_now_ms(op->loop);
  if (!control_call(op, id, is_router, &command, &reply, &err) && !reply) {
    // A pooled connection may lead to an earlier process. A late timeout means that this router was paused itself.
    bool is_late = loop_now_ms(op->loop) - began_ms > VIEW_SILENT_MS + VIEW_TICK_MS;
    if (err.code == ERR_HostUnreachable || is_late) (void)control_call(op, id, is_router, &command, &reply, &err);
  }
  if (reply)
    v->survey->replied_ms = loop_now_ms(op->loop);
  else
    *failure = err.code == ERR_NetworkTimeout && !err.unresolved ? "unresponsive" : "unreachable";
  return reply;
}

const bson_t *probe_command(struct arena *a, const char *name) {
  bson_t *body = arena_bson(a);
  BSON_APPEND_INT32(body, name, 1);
  return body;
}

int64_t reply_date(const bson_t *doc, const char *field) {
  bson_iter_t it;
  return doc_get(doc, field, &it) && BSON_ITER_HOLDS_DATE_TIME(&it) ? bson_iter_date_time(&it) : 0;
}

const bson_t *view_read_catalog(struct operation *op, const struct view *v, enum catalog_list list) {
  const char *host = v->survey->catalog_host;
  return host ? discovery_read_catalog(op, arena_strdup(op->arena, host), list) : NULL;
}

// A paused process keeps its faults. Its links can be repaired meanwhile, so only their other ends report them.
void faults_keep(bson_t **kept, const bson_t *reply, const char *failure) {
  bson_t *before = *kept;
  *kept = reply ? bson_copy(reply) : bson_new();
  if (!reply && before && !strcmp(failure, "unresponsive"))
    bson_copy_to_excluding_noinit(before, *kept, "cutFrom", "isolated", NULL);
  bson_destroy(before);
}

void faults_add_fields(struct buf *to, const bson_t *faults) {
  int64_t delay_ms = doc_i64(faults, "delayMs", 0), lag_ms = doc_i64(faults, "lagMs", 0);
  const char *peer;
  size_t n = 0;
  for (struct array_reader peers = array_at(faults, "cutFrom"); array_next_str(&peers, &peer);) {
    buf_printf(to, n++ ? "," : ",\"cutFrom\":[");
    json_text(to, peer);
  }
  if (n) buf_add_byte(to, ']');
  if (delay_ms) buf_printf(to, ",\"delayMs\":%lld", (long long)delay_ms);
  if (lag_ms) buf_printf(to, ",\"lagMs\":%lld", (long long)lag_ms);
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
