// The command `stall`, and the part of `continue` that ends it.
#include "common/bson/doc.h"
#include "common/tools/control/broadcast.h"
#include "common/tools/control/fault_options.h"
#include "common/tools/control/list_text.h"
#include "common/tools/control/region_reply.h"
#include "common/tools/control/requests.h"
#include "common/tools/control/target.h"

static struct daemon_list data_members(struct arena *a, const struct daemon_list *daemons) {
  struct daemon_list members = {0};
  for (size_t i = 0; i < daemons->n; i++)
    if (!daemons->items[i]->is_router && !daemons->items[i]->member.arbiter)
      daemon_list_add(a, &members, daemons->items[i]);
  return members;
}

static const bson_t *stall_command(struct arena *a, bool stalls, int64_t for_ms) {
  return ARENA_BCON(a, "_shardletStallWrites", BCON_BOOL(stalls), "forMs", BCON_INT64(for_ms));
}

static const char *region_text(struct arena *a, const char *region, const struct daemon_list *stalled, int64_t for_ms) {
  struct daemon_list primaries = {};
  for (size_t i = 0; i < stalled->n; i++)
    if (daemon_is(stalled->items[i], DAEMON_PRIMARY)) daemon_list_add(a, &primaries, stalled->items[i]);
  const char *effect =
      !primaries.n
          ? "That takes effect on a member that becomes primary"
          : arena_printf(a,
                         primaries.n == 1 ? "The primary %s answers heartbeats and reads, but completes no write"
                                          : "The primaries %s answer heartbeats and reads, but complete no write",
                         names_text(a, &primaries));
  return arena_printf(a, "%s %s stalled%s. %s", region_count_text(a, region, stalled->n, "member"),
                      stalled->n == 1 ? "is" : "are", fault_time_phrase(a, for_ms), effect);
}

bool request_stall(struct operation *op, const struct controller *c, const bson_t *request, bson_t *reply,
                   struct error *err) {
  __attribute__((cleanup(buf_cleanup))) struct buf lines = {0};
  struct arena *a = op->arena;
  const char *what = doc_str(request, "what", NULL);
  int64_t for_ms = doc_i64(request, "for", 0);
  struct daemon_list asked;
  struct broadcast_result result;
  if (!what) return target_fail_missing(c->roster, "stall", err);
  if (!target_select(c->roster, what, &asked, err)) return false;
  struct daemon_list members = data_members(a, &asked);
  if (!members.n)
    return error_set(err, ERR_BadValue, "%s stores no data, so it cannot stall. Specify a primary.", what);
  if (!broadcast_fault(op, &members, stall_command(a, true, for_ms), false, &result, err)) return false;
  const char *region = target_region(what);
  if (region) {
    buf_printf(&lines, "%s", region_text(a, region, &result.done, for_ms));
    region_announce(c, "stalled", region, buf_str(&lines));
  }
  for (size_t i = 0; !region && i < result.done.n; i++) {
    const struct roster_daemon *d = result.done.items[i];
    const char *effect = daemon_is(d, DAEMON_PRIMARY) ? "It answers heartbeats and reads, but completes no write"
                                                      : "That takes effect if it becomes primary";
    const char *line = arena_printf(a, "%s is stalled%s. %s", d->name, fault_time_phrase(a, for_ms), effect);
    controller_announce(c, "stalled", d, line);
    buf_printf(&lines, "%s%s", i ? "\n" : "", line);
  }
  buf_printf(&lines, "%s", result.missed);
  daemon_list_append(a, &result.done, "names", reply);
  return BSON_APPEND_UTF8(reply, "text", buf_str(&lines));
}

const char *stalls_ended_text(struct arena *a, const struct daemon_list *ended) {
  return arena_printf(a, "%s %s no longer stalled", daemon_list_text(a, ended), ended->n == 1 ? "is" : "are");
}

struct daemon_list stalls_end(struct operation *op, const struct controller *c, const struct daemon_list *daemons) {
  struct arena *a = op->arena;
  struct daemon_list members = data_members(a, daemons);
  struct broadcast_result result;
  struct error ignored; // a daemon that is down or allows no faults has no stall
  (void)broadcast_fault(op, &members, stall_command(a, false, 0), true, &result, &ignored);
  for (size_t i = 0; i < result.done.n; i++) {
    struct daemon_list one = {&result.done.items[i], 1};
    controller_announce(c, "continued", one.items[0], stalls_ended_text(a, &one));
  }
  return result.done;
}
