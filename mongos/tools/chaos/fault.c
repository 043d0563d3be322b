#include "mongos/tools/chaos/fault.h"

#include <stdio.h>
#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/tools/tracker/injector.h"
#include "mongos/tools/chaos/inject.h"
#include "mongos/tools/live_view/live_view.h"
#include "mongos/routing/placement.h"
#include "mongos/routing/routing_cache.h"
#include "mongos/transactions/transaction.h"

enum {
  CONFIG_ONE_IN = 6, // this share of the failovers and pauses hits the config servers
  BACKOFF_MIN = 2,   // in operations
  BACKOFF_MAX = 2000,
};

static bool is_migration(enum fault_kind kind) {
  return kind == FAULT_MIGRATION || kind == FAULT_STALE_ROUTER;
}

static enum gate_state gate_state_of(enum fault_kind kind) {
  return is_migration(kind) ? GATE_MIGRATION : GATE_FAILOVER;
}

unsigned faults_applicable(const struct fault_runner *f, const char *ns, enum moment moment) {
  const struct routing *routing = ns ? routing_cache_peek(f->rt->cache, ns) : NULL;
  bool sharded = routing && routing->tracked && !routing->collection.unsplittable;
  unsigned possible = 1u << FAULT_FAILOVER | 1u << FAULT_PAUSE;
  if (sharded) possible |= 1u << FAULT_MIGRATION;
  if (sharded && moment != BETWEEN_BATCHES) possible |= 1u << FAULT_STALE_ROUTER; // getMore is not routed
  return possible;
}

unsigned faults_possible(struct fault_runner *f, const char *ns, enum moment moment) {
  if (f->running) return 0;
  unsigned possible = faults_applicable(f, ns, moment);
  for (enum fault_kind kind = 0; kind < FAULT_KINDS; kind++)
    if (f->schedule.operations < f->retry_from[kind] || !gate_can_close(&f->gate, f->rt->loop, gate_state_of(kind)))
      possible &= ~(1u << kind);
  return possible;
}

// Chooses a replica set that the triggering request depends on.
[[nodiscard]] static struct replica_set *choose_set(struct operation *op, struct fault_runner *f, struct error *err) {
  struct router *rt = f->rt;
  struct placement p;
  struct target *targets;
  if (*f->shard) return shard_registry_get(op, rt->shards, f->shard, err);
  bool ordinary = f->event.moment == BEFORE_OPERATION && f->history->counts[f->event.kind] > 0;
  if (!*f->ns || (ordinary && random_below(&f->random, CONFIG_ONE_IN) == 0)) return rt->config;
  if (!placement_get(op, rt, f->ns, false, &p, err)) return NULL;
  if (p.kind != PLACE_PRIMARY && p.kind != PLACE_CHUNKS) return rt->config;
  size_t n = placement_all(op->arena, &p, &targets);
  return shard_registry_get(op, rt->shards, targets[random_below(&f->random, n)].shard, err);
}

static void set_target(struct operation *op, struct fault_runner *f, const char *target) {
  f->event.target = target;
  (void)snprintf(f->text, sizeof f->text, "the %s of %s at %s",
                 is_migration(f->event.kind) ? "migration" : fault_kinds[f->event.kind].action, target,
                 time_of_day(op->arena, f->event.at_ms));
}

[[nodiscard]] static bool inject(struct operation *op, struct fault_runner *f, struct error *err) {
  struct router *rt = f->rt;
  enum fault_kind kind = f->event.kind;
  if (is_migration(kind)) {
    if (!inject_migration(op, rt, f->ns, &f->random, f->keep_orphans, &f->event.detail, err)) return false;
    // Otherwise the router keeps its old routing table until a shard rejects it.
    if (kind == FAULT_MIGRATION) routing_cache_invalidate(rt->cache, f->ns, NULL, NULL);
    return true;
  }
  struct replica_set *set = choose_set(op, f, err);
  if (!set) return false;
  set_target(op, f, replica_set_name(set));
  return kind == FAULT_FAILOVER ? inject_failover(op, rt, set, err) : inject_pause(op, rt, set, err);
}

// A kind that cannot be injected, such as a failover in a set of one member, is tried less and less often.
static void note_failure(struct fault_runner *f, const struct error *err) {
  enum fault_kind kind = f->event.kind;
  char *failure = f->history->chances.failures[kind];
  bson_strncpy(failure, err->message, sizeof f->history->chances.failures[kind]);
  if (!bson_utf8_validate(failure, strlen(failure), false)) failure[0] = 0; // it was cut inside a character
  f->backoff[kind] = BSON_MIN(2 * f->backoff[kind] + BACKOFF_MIN, BACKOFF_MAX);
  f->retry_from[kind] = f->schedule.operations + f->backoff[kind];
  schedule_owe(&f->schedule, kind);
}

// --- the migrations of other routers ---
// A router names its migration when it closes the other gates. If the migration succeeds, the router adds the
// collection's epoch when it opens them.

static void announce_migration(struct operation *op, struct fault_runner *f, bson_t *news) {
  set_target(op, f, f->ns);
  BCON_APPEND(news, "ns", BCON_UTF8(f->ns), "migration", BCON_UTF8(f->text));
}

static void confirm_migration(struct fault_runner *f, bson_t *news) {
  const bson_oid_t *epoch = cached_epoch(f->rt, f->ns);
  if (!epoch) return;
  migrated_add(&f->migrated, epoch, f->text);
  BSON_APPEND_OID(news, "epoch", epoch);
}

void fault_answer(struct fault_runner *f, const struct request *r, bson_t *reply) {
  const char *text = doc_str(r->body, "migration", "");
  bson_oid_t epoch;
  if (doc_oid(r->body, "epoch", &epoch)) migrated_add(&f->migrated, &epoch, text);
  gate_answer(&f->gate, r, reply);
  if (f->gate.owner != doc_i64(r->body, "owner", 0)) return;
  bson_strncpy(f->remote_ns, doc_str(r->body, "ns", ""), sizeof f->remote_ns);
  bson_strncpy(f->remote_text, text, sizeof f->remote_text);
}

const char *fault_migration_of(const struct fault_runner *f, const char *ns) {
  bool is_own = f->gate.owner == f->owner;
  const char *running_ns = is_own ? f->ns : f->remote_ns, *text = is_own ? f->text : f->remote_text;
  return f->gate.state == GATE_MIGRATION && *text && !strcmp(running_ns, ns) ? text
                                                                             : migrated_find(&f->migrated, f->rt, ns);
}

// --- running a fault ---

static void run(struct operation *op, void *arg) {
  struct fault_runner *f = arg;
  struct error err = {0};
  enum fault_kind kind = f->event.kind;
  bson_t *news = arena_bson(op->arena);
  if (is_migration(kind)) announce_migration(op, f, news);
  bool may_start = gate_tell_others(op, f->rt, gate_state_of(kind), f->owner, news, &f->other_routers);
  if (!may_start) f->text[0] = 0; // no error may be attributed to it
  f->succeeded =
      may_start ? inject(op, f, &err) : error_set(&err, ERR_ConflictingOperationInProgress, "another router was busy");
  if (f->succeeded) {
    fault_history_add(f->history, &f->event);
    view_chaos_injected(f->rt, fault_kinds[kind].action, f->event.target, f->event.detail);
    f->backoff[kind] = 0;
    if (is_migration(kind)) confirm_migration(f, news);
  } else {
    note_failure(f, &err);
  }
  if (f->other_routers) (void)gate_tell_others(op, f->rt, GATE_OPEN, f->owner, news, &f->other_routers);
  gate_open(&f->gate, f->owner);
  f->running = false;
  f->ended_ms = loop_now_ms(op->loop);
  event_signal(&f->ended);
}

static const char *participant_of(struct fault_runner *f, const struct transaction *t) {
  const char *shard = t && t->n ? t->participants[random_below(&f->random, t->n)].shard : NULL;
  return shard && strcmp(shard, CONFIG_PARTICIPANT) != 0 ? shard : "";
}

void fault_start(struct fault_runner *f, const struct request *r, const char *ns, enum fault_kind kind,
                 enum moment moment) {
  f->owner = (int64_t)random_u64();
  (void)gate_close(&f->gate, f->rt->loop, gate_state_of(kind), f->owner);
  f->running = true;
  f->succeeded = false;
  f->started_ms = loop_now_ms(f->rt->loop);
  f->event = (struct fault_event){
      .kind = kind, .moment = moment, .at_ms = clock_wall_ms(), .operation = f->schedule.operations};
  struct victim victim = injector_victim_of(process_tracker->injector, r);
  arena_reset(f->event_memory);
  f->event.subject = victim_describe(f->event_memory, &victim);
  f->text[0] = 0;
  bson_strncpy(f->ns, ns && strlen(ns) < sizeof f->ns ? ns : "", sizeof f->ns);
  bson_strncpy(f->shard, participant_of(f, r->transaction), sizeof f->shard);
  (void)operation_start(f->rt->loop, "chaos", run, f);
}

bool fault_await(struct fault_runner *f, struct operation *op, int64_t ms, struct error *err) {
  int64_t owner = f->owner, until = f->started_ms + ms;
  while (f->running && f->owner == owner && loop_now_ms(op->loop) < until)
    if (!wait_uncharged(op, &f->ended, until - loop_now_ms(op->loop), err)) return false;
  return true;
}
