#include "mongos/tools/live_view/daemons.h"

#include <stdlib.h>
#include <string.h>

#include "common/service/faults/daemon_names.h"

[[nodiscard]] static bool call_daemon(struct operation *op, void *view, const char *id, bool is_router,
                                      const struct remote_command *command, const bson_t **reply, struct error *err) {
  struct view *v = view;
  bool ok = control_call(op, id, is_router, command, reply, err);
  if (*reply) v->survey->replied_ms = loop_now_ms(op->loop);
  return ok;
}

static void publish(void *view, const char *type, const bson_t *fields) {
  const struct view *v = view;
  web_publish(v->web, type, fields);
}

struct view_survey *survey_new(struct view *v) {
  struct view_survey *s = object_new(sizeof *s);
  s->observer = (struct observer){.loop = v->rt->loop,
                                  .evidence = evidence_new(arena_new()),
                                  .keyframe = &v->keyframe,
                                  .own_id = v->rt->host_port,
                                  .ctx = v,
                                  .call = call_daemon,
                                  .publish = publish,
                                  .is_live = view_shows_set};
  s->observer.log = claim_log_new(s->observer.evidence);
  evidence_await(s->observer.evidence, launcher_there());
  return s;
}

void survey_free(struct view_survey *s) {
  arena_free(s->observer.evidence->arena);
  bson_free(s->catalog_host);
  bson_destroy(s->router_rows);
  free(s);
}

void survey_await_cause(struct operation *op, const struct view *v, int64_t failed_ms) {
  enum { LIMIT_MS = 4 * VIEW_SILENT_MS };
  const struct view_survey *s = v->survey;
  while (s->replied_ms < failed_ms && !s->reaches_nobody && loop_now_ms(op->loop) < failed_ms + LIMIT_MS)
    if (!op_sleep(op, PROBE_POLL_MS, NULL)) return;
}

const bson_t *view_read_catalog(struct operation *op, const struct view *v, enum catalog_list list) {
  const char *host = v->survey->catalog_host;
  return host ? discovery_read_catalog(op, arena_strdup(op->arena, host), list) : NULL;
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
