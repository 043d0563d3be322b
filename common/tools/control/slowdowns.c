// The commands `delay` and `lag`.
#include "common/bson/doc.h"
#include "common/tools/control/broadcast.h"
#include "common/tools/control/fault_options.h"
#include "common/tools/control/link_delay_request.h"
#include "common/tools/control/region_reply.h"
#include "common/tools/control/requests.h"
#include "common/tools/control/target.h"

static const char *effect_text(struct arena *a, const struct roster_daemon *d, bool lags, long long ms,
                               long long jitter_ms) {
  if (!ms) return arena_printf(a, "%s %s", d->name, lags ? "no longer lags" : "replies without delay");
  if (jitter_ms)
    return arena_printf(a, "%s delays its replies by %lld to %lld ms", d->name, BSON_MAX(ms - jitter_ms, 0),
                        ms + jitter_ms);
  if (!lags) return arena_printf(a, "%s delays its replies by %lld ms", d->name, ms);
  if (!daemon_is(d, DAEMON_SECONDARY)) return arena_printf(a, "%s has a lag of %lld ms", d->name, ms);
  return arena_printf(a, "%s lags behind the primary by %lld ms", d->name, ms);
}

static struct daemon_list with_reply_delay(struct arena *a, const struct daemon_list *daemons) {
  struct daemon_list delayed = {};
  for (size_t i = 0; i < daemons->n; i++)
    if (doc_i64(daemons->items[i]->faults, "delayMs", 0)) daemon_list_add(a, &delayed, daemons->items[i]);
  return delayed;
}

[[nodiscard]] static bool slow_down(struct operation *op, const struct controller *c, bool lags, const bson_t *request,
                                    bson_t *reply, struct error *err) {
  __attribute__((cleanup(buf_cleanup))) struct buf lines = {0};
  struct arena *a = op->arena;
  const char *what = doc_str(request, "what", NULL);
  struct daemon_list asked;
  struct broadcast_result result;
  int64_t ms = doc_i64(request, "duration", 0), jitter_ms = doc_i64(request, "jitter", 0),
          for_ms = doc_i64(request, "for", 0);
  if (!what && (lags || ms))
    return error_set(err, ERR_BadValue, "The target is missing. An example is %s-secondary.",
                     target_example_set(c->roster));
  if (!target_select(c->roster, what, &asked, err)) return false;
  if (lags && (asked.items[0]->is_router || roster_set(c->roster, asked.items[0]->set).n == 1))
    return error_set(err, ERR_BadValue,
                     "%s has no secondary. Only members of a replica set with --members 2 or more can lag.", what);
  bson_t *command = ARENA_BCON(a, lags ? "_shardletLag" : "_shardletDelay", BCON_INT64(ms), "jitterMs",
                               BCON_INT64(jitter_ms), "forMs", BCON_INT64(for_ms));
  if (!broadcast_fault(op, &asked, command, !ms, &result, err)) return false;
  const char *links = nullptr;
  if (!lags && !ms && !link_delays_end(op, c, request, &links, err)) return false;
  // A repair of the whole cluster names only the daemons that it changes.
  struct daemon_list done = what ? result.done : with_reply_delay(a, &result.done);
  for (size_t i = 0; i < done.n; i++) {
    bool dormant = lags && ms && !daemon_is(done.items[i], DAEMON_SECONDARY);
    const char *line =
        arena_printf(a, "%s%s%s", effect_text(a, done.items[i], lags, ms, jitter_ms), fault_time_phrase(a, for_ms),
                     dormant ? ". That takes effect if it becomes a secondary" : "");
    controller_announce(c, lags ? "lag" : "delay", done.items[i], line);
    buf_printf(&lines, "%s%s", i ? "\n" : "", line);
  }
  buf_printf(&lines, "%s", result.missed);
  daemon_list_append(a, &done, "names", reply);
  if (links) buf_printf(&lines, "%s%s", lines.len ? "\n" : "", links);
  if (result.later) buf_printf(&lines, "%s%s", lines.len ? "\n" : "", result.later);
  return BSON_APPEND_UTF8(reply, "text", lines.len ? buf_str(&lines) : "There was nothing to do.");
}

bool request_delay(struct operation *op, const struct controller *c, const bson_t *request, bson_t *reply,
                   struct error *err) {
  if (delay_names_links(request)) return request_link_delay(op, c, request, reply, err);
  return slow_down(op, c, false, request, reply, err);
}

[[nodiscard]] static bool lag_region(struct operation *op, const struct controller *c, const bson_t *request,
                                     bson_t *reply, struct error *err) {
  struct arena *a = op->arena;
  const char *what = doc_str(request, "what", ""), *region = target_region(what);
  int64_t ms = doc_i64(request, "duration", 0), for_ms = doc_i64(request, "for", 0);
  struct daemon_list asked, members = {};
  struct broadcast_result result;
  if (!target_select(c->roster, what, &asked, err)) return false;
  for (size_t i = 0; i < asked.n; i++)
    if (!asked.items[i]->is_router && roster_set(c->roster, asked.items[i]->set).n > 1)
      daemon_list_add(a, &members, asked.items[i]);
  if (!members.n) return error_set(err, ERR_BadValue, "Region %s has no member that can be a secondary.", region);
  bson_t *command = ARENA_BCON(a, "_shardletLag", BCON_INT64(ms), "forMs", BCON_INT64(for_ms));
  if (!broadcast_fault(op, &members, command, !ms, &result, err)) return false;
  bool one = result.done.n == 1, dormant = false;
  for (size_t i = 0; i < result.done.n; i++) dormant |= !daemon_is(result.done.items[i], DAEMON_SECONDARY);
  const char *text = region_count_text(a, region, result.done.n, "member");
  if (ms)
    text = arena_printf(a, "%s %s a lag of %lld ms%s%s", text, one ? "has" : "have", (long long)ms,
                        fault_time_phrase(a, for_ms), dormant ? ". That takes effect only on a secondary" : "");
  else
    text = arena_printf(a, "%s no longer %s", text, one ? "lags" : "lag");
  if (result.done.n) region_announce(c, "lag", region, text);
  if (result.later) text = result.done.n ? arena_printf(a, "%s\n%s", text, result.later) : result.later;
  daemon_list_append(a, &result.done, "names", reply);
  return BSON_APPEND_UTF8(reply, "text", arena_printf(a, "%s%s", text, result.missed));
}

bool request_lag(struct operation *op, const struct controller *c, const bson_t *request, bson_t *reply,
                 struct error *err) {
  if (target_region(doc_str(request, "what", NULL))) return lag_region(op, c, request, reply, err);
  return slow_down(op, c, true, request, reply, err);
}
