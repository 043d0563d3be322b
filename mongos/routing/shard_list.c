// See shard_list.h.
#include "mongos/routing/shard_list.h"

#include "common/net/loop/trace.h"
#include "common/net/remote/failover_time.h"
#include "common/net/remote/frozen.h"
#include "common/net/remote/realistic.h"
#include "common/net/remote/replica_set_status.h"
#include "mongos/routing/client_call.h"

enum { NOTABLE_WAIT_MS = 1000 };

void shard_list_outdate(struct router *rt) {
  rt->shard_list.outdated_ms = loop_now_ms(rt->loop);
}

static int64_t outdated_since_ms(const struct router *rt) {
  return BSON_MAX(rt->shard_list.outdated_ms, replica_set_changed_ms(rt->config));
}

bool shard_list_is_outdated(const struct router *rt) {
  return realistic_failures && !replica_set_serves_since(rt->config, outdated_since_ms(rt));
}

bool shard_list_is_missing(const void *router) {
  const struct router *rt = router;
  if (!shard_list_is_outdated(rt)) return false;
  // An idle router keeps an outdated list until its next periodic hello, although the config servers would reply.
  // The wait is measured from the reload, because the monitor outdates the list again whenever it gives up on a member.
  const struct list_reload *reload = &rt->shard_list.reload;
  bool has_waited =
      reload->began_ms && (!reload->is_first || loop_now_ms(rt->loop) - reload->began_ms >= NOTABLE_WAIT_MS);
  return !replica_set_serves_since(rt->config, 0) || (has_waited && replica_set_has_frozen_member(rt->config));
}

// The first reload starts while the monitor still trusts the frozen members, so it reaches one of them. After a
// crash, MongoDB's member receives any reload, and it holds the read until a primary tells it the commit point.
static bool hangs_on_member(const struct router *rt, const struct list_reload *reload) {
  return (reload->is_first && replica_set_has_frozen_member(rt->config)) ||
         replica_set_has_recovering_member(rt->config);
}

static int64_t remaining_ms(const struct router *rt, const struct list_reload *reload) {
  int64_t limit_ms = hangs_on_member(rt, reload) ? CONFIG_COMMAND_TIMEOUT_MS : replica_set_search_ms();
  return reload->began_ms + limit_ms - loop_now_ms(rt->loop);
}

// Returns the running reload. The first one starts when the list becomes outdated, and each later one with a lookup.
static struct list_reload join_reload(struct router *rt) {
  struct list_reload *reload = &rt->shard_list.reload;
  if (!reload->began_ms) *reload = (struct list_reload){.began_ms = outdated_since_ms(rt), .is_first = true};
  if (remaining_ms(rt, reload) <= 0) *reload = (struct list_reload){.began_ms = loop_now_ms(rt->loop)};
  return *reload;
}

[[nodiscard]] static bool fail_reload(struct arena *a, const struct router *rt, const struct list_reload *reload,
                                      struct error *err) {
  const char *set = replica_set_name(rt->config);
  if (hangs_on_member(rt, reload))
    (void)error_set(err, ERR_NetworkInterfaceExceededTimeLimit, "The request to a member of set %s timed out", set);
  else
    (void)error_set(err, ERR_FailedToSatisfyReadPreference,
                    "Could not find host matching read preference { mode: \"nearest\" } for set %s%s", set,
                    replica_set_cause(a, rt->config));
  return error_prefix(err, "Could not reload the list of shards from the config servers");
}

bool shard_list_await(struct operation *op, struct router *rt, struct error *err) {
  if (shard_list_is_outdated(rt)) {
    if (!call_is_for_client(op)) return true;
    struct list_reload reload = join_reload(rt);
    // A later change does not prolong the wait, because a member that keeps changing would otherwise starve it.
    int64_t since_ms = outdated_since_ms(rt);
    WAITING(op, refresh, "the list of shards from the config servers", .detail = "the list of shards");
    while (!replica_set_serves_since(rt->config, since_ms)) {
      int64_t left_ms = remaining_ms(rt, &reload);
      if (left_ms <= 0) return fail_reload(op->arena, rt, &reload, err);
      if (!replica_set_await_serving(op, rt->config, since_ms, left_ms, err)) return false;
    }
  }
  rt->shard_list.reload.began_ms = 0;
  return true;
}

struct replica_set *shard_list_look_up(struct operation *op, struct router *rt, const char *shard, struct error *err) {
  const struct replica_set *known = realistic_failures ? shard_registry_find(rt->shards, shard) : NULL;
  if (known) rt->shard_list.outdated_ms = BSON_MAX(rt->shard_list.outdated_ms, replica_set_changed_ms(known));
  return shard_list_await(op, rt, err) ? shard_registry_get(op, rt->shards, shard, err) : NULL;
}
