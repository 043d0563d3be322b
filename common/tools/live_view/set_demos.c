#include "common/tools/live_view/set_demos.h"

#include <string.h>

#include "common/service/faults/daemon_names.h"
#include "common/tools/control/health.h"
#include "common/tools/live_view/stock_demos.h"
#include "common/tools/observer/claims_regions.h"

enum {
  SURVEY_MS = 15000,
  NOTICE_MS = 1500, // the time in which the observer sees a change of a member
  RETURN_MS = 20000,
};

struct set_demo {
  const char *name;
  // Checks a set that has a primary.
  bool (*check)(struct arena *a, const struct stage *s, const struct daemon_state *primary, struct error *err);
  bool (*play)(struct operation *op, const struct stage *s, const struct daemon_state *primary, struct error *err);
};

// --- preconditions ---

// Judges the set without its primary, and without the members in `region` unless that is NULL.
static struct set_health judge_without(struct arena *a, const struct stage *s, const struct daemon_state *primary,
                                       const char *region) {
  struct roster *r = evidence_roster(a, s->observer->evidence, primary->set);
  for (size_t i = 0; i < r->all.n; i++) {
    const struct daemon_state *d = r->all.items[i]->source;
    if (d != primary && (!region || d->region != region)) continue;
    r->all.items[i]->state = DAEMON_KILLED;
    r->all.items[i]->responds = false;
  }
  return health_judge(r, primary->set);
}

[[nodiscard]] static bool fail_without_successor(const struct daemon_state *primary, struct error *err) {
  return error_set(err, ERR_IllegalOperation,
                   "The other members of %s could not replace the primary %s, because they have faults or may not be "
                   "elected. A demonstration never repairs your own faults, so repair them first.",
                   primary->set, primary->name);
}

// A healthy set of one or two voters cannot fail over. The demonstration then shows an outage.
[[nodiscard]] static bool check_pause(struct arena *a, const struct stage *s, const struct daemon_state *primary,
                                      struct error *err) {
  struct set_health v = judge_without(a, s, primary, NULL);
  return v.can_elect || (v.voters < 3 && v.missing.n == 1) || fail_without_successor(primary, err);
}

[[nodiscard]] static bool check_kill(struct arena *a, const struct stage *s, const struct daemon_state *primary,
                                     struct error *err) {
  if (!stage_has_own_fault(primary)) return check_pause(a, s, primary, err);
  return error_set(err, ERR_IllegalOperation,
                   "The primary %s has a fault that its restart would end. A demonstration never repairs your own "
                   "faults, so repair it first.",
                   primary->name);
}

[[nodiscard]] static bool check_lag(struct arena *a, const struct stage *s, const struct daemon_state *primary,
                                    struct error *err) {
  if (stage_is_sharded(s) && !strcmp(primary->set, "config"))
    return error_set(err, ERR_IllegalOperation, "This demonstration needs a shard. Select one first.");
  struct set_health v = health_judge(evidence_roster(a, s->observer->evidence, primary->set), primary->set);
  if (v.voters < 3)
    return error_set(err, ERR_IllegalOperation,
                     "This demonstration needs three members and the mode --rollbacks. Start a cluster with "
                     "`shardlet up --members 3 --rollbacks`");
  return v.condition == SET_WRITABLE ||
         error_set(err, ERR_IllegalOperation, "%s cannot acknowledge majority writes (%s). Repair it first.",
                   primary->set, health_condition_name(v.condition));
}

[[nodiscard]] static bool check_rollback(struct arena *a, const struct stage *s, const struct daemon_state *primary,
                                         struct error *err) {
  return check_lag(a, s, primary, err) &&
         (judge_without(a, s, primary, NULL).can_elect || fail_without_successor(primary, err));
}

static bool has_cut_link(const struct evidence *e, const char *region) {
  for (size_t i = 0; i < e->n; i++)
    for (size_t k = 0; e->daemons[i]->region == region && k < e->n; k++)
      if (daemons_are_cut(e->daemons[i], e->daemons[k])) return true;
  return false;
}

[[nodiscard]] static bool check_region(struct arena *a, const struct stage *s, const struct daemon_state *primary,
                                       struct error *err) {
  const char *region = primary->region;
  if (!evidence_has_regions(s->observer->evidence))
    return error_set(err, ERR_IllegalOperation, "This cluster has no regions. %s",
                     runs_in_container() && !stage_is_launched(s, primary) && !runs_in_pod()
                         ? "Add REGIONS=us,eu,ap to the file .env, and start the cluster again."
                         : "Start one with `shardlet up --members 3 --regions us,eu,ap`");
  if (!region) return error_set(err, ERR_IllegalOperation, "The primary %s has no tag \"region\".", primary->name);
  if (has_cut_link(s->observer->evidence, region))
    return error_set(
        err, ERR_IllegalOperation,
        "The region %s has cut links. A demonstration never repairs your own faults, so repair them first.", region);
  if (!judge_without(a, s, primary, NULL).can_elect) return fail_without_successor(primary, err);
  return judge_without(a, s, primary, region).can_elect ||
         error_set(err, ERR_IllegalOperation,
                   "The members of %s outside the region %s could not elect a primary. A set survives the loss of any "
                   "region only if it is spread over three.",
                   primary->set, region);
}

// Returns the primary, or NULL if the set does not allow the demonstration.
[[nodiscard]] static const struct daemon_state *suitable_primary(const struct stage *s, const struct set_demo *demo,
                                                                 const char *set, struct error *err) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  const struct daemon_state *primary = evidence_primary(s->observer->evidence, set);
  if (primary) return demo->check(a, s, primary, err) ? primary : NULL;
  bool exists = evidence_roster(a, s->observer->evidence, set)->all.n > 0;
  (void)error_set(err, ERR_IllegalOperation, "%s %s.", set, exists ? "has no primary" : "is not a replica set here");
  return NULL;
}

// The picture may not show a repair yet, so the set gets some time before it is rejected.
[[nodiscard]] static const struct daemon_state *await_primary(struct operation *op, const struct stage *s,
                                                              const struct set_demo *demo, const char *set,
                                                              struct error *err) {
  for (int64_t waited_ms = 0; stage_await_recovery(op, s, set, err); waited_ms += STAGE_POLL_MS) {
    const struct daemon_state *primary = suitable_primary(s, demo, set, err);
    if (primary || waited_ms >= NOTICE_MS || stage_is_recovering(s, set) || !op_sleep(op, STAGE_POLL_MS, err))
      return primary;
  }
  return NULL;
}

// Returns the first suitable shard, or else the first shard, or NULL after an error.
[[nodiscard]] static const char *choose_set(const struct stage *s, const struct set_demo *demo, struct error *err) {
  const struct evidence *p = s->observer->evidence;
  const char *first = NULL;
  for (size_t i = 0; i < p->n; i++) {
    const char *set = p->daemons[i]->set;
    if (!evidence_starts_set(p, i) || (stage_is_sharded(s) && !strcmp(set, "config"))) continue;
    if (suitable_primary(s, demo, set, err)) return set;
    if (!first) first = set;
  }
  if (!first) (void)error_set(err, ERR_ShardNotFound, "The cluster has no shard.");
  return first;
}

[[nodiscard]] static bool await_survey(struct operation *op, const struct stage *s, struct error *err) {
  for (int64_t waited_ms = 0; !stage_knows_members(s); waited_ms += STAGE_POLL_MS) {
    if (waited_ms >= SURVEY_MS) return error_set(err, ERR_ExceededTimeLimit, "The members' states are not known yet.");
    if (!op_sleep(op, STAGE_POLL_MS, err)) return false;
  }
  return true;
}

// --- a failover ---

static bool serves(const struct daemon_state *d) {
  return d->state == DAEMON_PRIMARY || d->state == DAEMON_SECONDARY;
}

// Waits until the member is back, or until nothing suggests that it will return. Its fault ends at `end_ms`.
[[nodiscard]] static bool await_return(struct operation *op, const struct stage *s, const struct daemon_state *d,
                                       int64_t end_ms, struct error *err) {
  bool has_timer = stage_is_launched(s, d);
  int64_t earliest_ms = (has_timer ? end_ms : loop_now_ms(op->loop)) + NOTICE_MS;
  while (loop_now_ms(op->loop) < end_ms + RETURN_MS && stage_knows_members(s)) {
    int64_t now_ms = loop_now_ms(op->loop);
    bool may_return = !has_timer && (now_ms < end_ms || runs_in_container());
    if (now_ms >= earliest_ms && !stage_is_recovering(s, d->set) && (serves(d) || !may_return)) break;
    if (!op_sleep(op, STAGE_POLL_MS, err)) return false;
  }
  return true;
}

[[nodiscard]] static bool fail_primary(struct operation *op, const struct stage *s, const char *action,
                                       const struct daemon_state *primary, struct error *err) {
  const char *set = primary->set;
  stage_tell_progress(s, set, "Starting the writer");
  if (!s->start_writer(op, s->ctx, set, err)) return false;
  int64_t for_ms = stage_outage_ms(op, s, primary);
  primary = suitable_primary(s, set_demo_find(action), set, err); // the user may have injected a fault meanwhile
  if (!primary) return false;
  bool returns = stage_is_launched(s, primary) || !strcmp(action, "pause");
  stage_tell_progress(
      s, set,
      returns ? arena_printf(op->arena, "%s returns after %lld s", primary->name, (long long)(for_ms + 500) / 1000)
              : arena_printf(op->arena, "Waiting for a restart of %s", primary->name));
  int64_t end_ms = loop_now_ms(op->loop) + for_ms;
  if (!stage_inject(op, s, action, primary, NULL, for_ms, err) || !await_return(op, s, primary, end_ms, err))
    return false;
  if (serves(primary) || returns) return true;
  return error_set(err, ERR_OperationFailed, "%s has exited, and the page cannot start it. %s", primary->name,
                   runs_in_container() ? "Start its container, and give it a restart policy."
                                       : "Start it with its original command line.");
}

[[nodiscard]] static bool play_kill(struct operation *op, const struct stage *s, const struct daemon_state *primary,
                                    struct error *err) {
  return fail_primary(op, s, "kill", primary, err);
}

[[nodiscard]] static bool play_pause(struct operation *op, const struct stage *s, const struct daemon_state *primary,
                                     struct error *err) {
  return fail_primary(op, s, "pause", primary, err);
}

// Unlike a kill, a cut also leaves this page's router running if it is in the region.
[[nodiscard]] static bool play_region(struct operation *op, const struct stage *s, const struct daemon_state *primary,
                                      struct error *err) {
  const char *set = primary->set;
  stage_tell_progress(s, set, "Starting the writer");
  if (!s->start_writer(op, s->ctx, set, err)) return false;
  int64_t for_ms = stage_outage_ms(op, s, primary) + 2L * NOTICE_MS;
  primary = suitable_primary(s, set_demo_find("region"), set, err);
  if (!primary) return false;
  stage_tell_progress(
      s, set,
      arena_printf(op->arena, "The region %s returns after %lld s", primary->region, (long long)(for_ms + 500) / 1000));
  const char *target = arena_printf(op->arena, "region:%s", primary->region);
  bson_t *command = ARENA_BCON(op->arena, "shardletFault", "cut", "what", BCON_UTF8(target), "for", BCON_INT64(for_ms));
  int64_t end_ms = loop_now_ms(op->loop) + for_ms + NOTICE_MS;
  return s->run_fault(op, s->ctx, primary, command, err) &&
         op_sleep(op, BSON_MAX(end_ms - loop_now_ms(op->loop), 0), err) && stage_await_recovery(op, s, NULL, err);
}

// --- running a demonstration ---

const struct set_demo *set_demo_find(const char *name) {
  static const struct set_demo demos[] = {
      {"kill", check_kill, play_kill},       {"pause", check_pause, play_pause},
      {"lag", check_lag, stock_demo_lag},    {"rollback", check_rollback, stock_demo_rollback},
      {"region", check_region, play_region},
  };
  for (size_t i = 0; i < sizeof demos / sizeof *demos; i++)
    if (!strcmp(demos[i].name, name)) return &demos[i];
  return NULL;
}

void set_demo_run(struct operation *op, const struct stage *s, const struct set_demo *demo, const char *set) {
  struct error err = {0};
  bool ok = await_survey(op, s, &err) && (set || (set = choose_set(s, demo, &err)));
  stage_tell_demo(s, demo->name, "begins", set, NULL);
  const struct daemon_state *primary = ok ? await_primary(op, s, demo, set, &err) : NULL;
  ok = primary && demo->play(op, s, primary, &err);
  stage_tell_demo(s, demo->name, ok ? "ended" : "failed", set, ok ? NULL : err.message);
}
