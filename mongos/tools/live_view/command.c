// Runs commands for the live view, and reports the actions of pages.
#include "common/service/faults/daemon_names.h"
#include "mongos/tools/live_view/internal.h"
#include "common/tools/live_view/json.h"

bool demo_command(struct operation *op, struct view *v, const char *db, const bson_t **reply, struct error *err,
                  const char *fmt, ...) {
  va_list ap;
  va_start(ap, fmt);
  char *json = arena_vprintf(op->arena, fmt, ap);
  va_end(ap);
  for (char *p = json; *p; p++)
    if (*p == '\'') *p = '"';
  bson_error_t bad;
  bson_t *body = bson_new_from_json((const uint8_t *)json, -1, &bad), *answer = arena_bson(op->arena);
  if (!body) return error_set(err, ERR_InternalError, "%s", bad.message);
  bool ok = dispatch_local(v->rt->dispatcher, op, db, body, answer, err);
  bson_destroy(body);
  if (reply) *reply = answer;
  return ok;
}

const bson_t *view_ask_primary(struct operation *op, struct view *v, const char *shard, const char *db,
                               const bson_t *body, int64_t timeout_ms) {
  struct error err;
  const bson_t *reply;
  const char *host;
  view_deadline(op, VIEW_TICK_MS);
  struct replica_set *set = shard_registry_get(op, v->rt->shards, shard, &err);
  bool found = set && replica_set_select(op, set, READ_PRIMARY, NULL, &host, &err);
  op->deadline_ms = OPERATION_NO_DEADLINE;
  if (!found) return NULL;
  struct remote_command command = {.db = db, .body = body, .timeout_ms = timeout_ms};
  if (control_call(op, host, false, &command, &reply, &err)) return reply;
  replica_set_report(set, host, &err);
  return NULL;
}

void view_report_failure(struct view *v, const struct error *err) {
  struct buf *to = journal_event(v->journal, "acted");
  buf_printf(to, ",\"ok\":false,\"text\":");
  json_text(to, err->message);
  journal_end(v->journal);
  web_news(v->web);
}
