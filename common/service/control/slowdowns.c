// The commands `delay` and `lag`.
#include "common/bson/doc.h"
#include "common/service/control/duration.h"
#include "common/service/control/late_repair.h"
#include "common/service/control/requests.h"
#include "common/service/control/target.h"

enum { CALL_MS = 10000 };

static bool read_duration(struct arena *a, const bson_t *request, int64_t *ms, struct error *err) {
  bson_iter_t it;
  if (!doc_get(request, "duration", &it))
    return error_set(err, ERR_BadValue, "The duration is missing. Examples are 200ms, 5s and 0.");
  const char *text = iter_is_number(&it) ? arena_printf(a, "%.10gms", bson_iter_as_double(&it)) : "";
  return duration_parse(doc_str(request, "duration", text), ms, err);
}

bool slowdown_send(struct operation *op, const struct daemon_list *to, const char *command, int64_t ms,
                   struct slowdown_result *out, struct error *err) {
  bson_t *body = arena_bson(op->arena);
  bool rejected = false;
  struct error failure;
  BSON_APPEND_INT64(body, command, ms);
  *out = (struct slowdown_result){.later = ms ? NULL : repair_later(op, to, body)};
  (void)error_set(err, ERR_HostUnreachable, "%s is not running or does not respond", daemon_list_text(op->arena, to));
  for (size_t i = 0; i < to->n; i++) {
    struct roster_daemon *d = to->items[i];
    if (!d->responds) continue;
    if (daemon_call(op, d, body, CALL_MS, NULL, &failure)) {
      daemon_list_add(op->arena, &out->done, d);
    } else if (!rejected) {
      rejected = failure.code == ERR_CommandNotFound && !d->member.hidden;
      (void)error_set(err, failure.code, "%s: %s", d->name, failure.message);
    }
  }
  return !rejected && (out->done.n || out->later);
}

static const char *effect_text(struct arena *a, const struct roster_daemon *d, bool lags, long long ms) {
  if (!ms) return arena_printf(a, "%s %s", d->name, lags ? "no longer lags" : "replies without delay");
  if (!lags) return arena_printf(a, "%s delays its replies by %lld ms", d->name, ms);
  if (!daemon_is(d, "secondary"))
    return arena_printf(a, "%s will lag by %lld ms if it becomes a secondary", d->name, ms);
  return arena_printf(a, "%s lags behind the primary by %lld ms", d->name, ms);
}

static bool slow_down(struct operation *op, const struct controller *c, bool lags, const bson_t *request, bson_t *reply,
                      struct error *err) {
  __attribute__((cleanup(buf_cleanup))) struct buf lines = {0};
  struct arena *a = op->arena;
  const char *what = doc_str(request, "what", NULL);
  struct daemon_list asked;
  struct slowdown_result result;
  int64_t ms = 0;
  if (!what) return error_set(err, ERR_BadValue, "The target is missing. An example is sh1-secondary.");
  if (!read_duration(a, request, &ms, err) || !target_select(c->roster, what, &asked, err)) return false;
  if (lags && (asked.items[0]->is_router || roster_set(c->roster, asked.items[0]->set).n == 1))
    return error_set(err, ERR_BadValue,
                     "%s has no secondary. Only members of a replica set with --members 2 or more can lag.", what);
  if (!slowdown_send(op, &asked, lags ? "_shardletLag" : "_shardletDelay", ms, &result, err)) return false;
  struct daemon_list done = result.done;
  for (size_t i = 0; i < done.n; i++) {
    const char *line = effect_text(a, done.items[i], lags, ms);
    controller_announce(c, lags ? "lag" : "delay", done.items[i], line);
    buf_printf(&lines, "%s%s", i ? "\n" : "", line);
  }
  daemon_list_append(a, &done, "names", reply);
  if (result.later) buf_printf(&lines, "%s%s", done.n ? "\n" : "", result.later);
  return BSON_APPEND_UTF8(reply, "text", buf_str(&lines));
}

bool request_delay(struct operation *op, const struct controller *c, const bson_t *request, bson_t *reply,
                   struct error *err) {
  return slow_down(op, c, false, request, reply, err);
}

bool request_lag(struct operation *op, const struct controller *c, const bson_t *request, bson_t *reply,
                 struct error *err) {
  return slow_down(op, c, true, request, reply, err);
}
