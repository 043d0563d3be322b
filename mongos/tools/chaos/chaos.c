#include "mongos/tools/chaos/chaos.h"

#include <stdlib.h>
#include <string.h>

#include "common/bson/doc.h"
#include "common/net/remote/failover_time.h"
#include "common/workload/statements.h"
#include "common/tools/tracker/aborted.h"
#include "common/tools/tracker/aimed.h"
#include "common/tools/tracker/attempts.h"
#include "common/tools/tracker/forced_retries.h"
#include "common/tools/tracker/lost_replies.h"
#include "common/tools/tracker/requests.h"
#include "mongos/tools/chaos/duplicated_inserts.h"
#include "mongos/tools/chaos/fault.h"
#include "mongos/tools/chaos/shelter.h"
#include "mongos/tools/testing/peers.h"
#include "mongos/tools/testing/testing.h"
#include "mongos/transactions/transaction.h"

// How long a request waits for a fault, in milliseconds from the fault's start.
enum {
  FAILOVER_WAIT_MS = 30000,
  MIGRATION_WAIT_MS = 3000,
  IN_TRANSACTION_WAIT_MS = 300, // a migration may in turn wait for the transaction
  PAUSE_WAIT_MS = 30,           // the request should arrive while the daemon is stopped
  AFTERMATH_MS = 2000,          // errors this long after a fault are still attributed to it
};

struct session_number {
  uint8_t lsid[16];
  int64_t txn_number;
};

static bool has_number(const struct session_number *a, const struct request *r) {
  return r->has_lsid && a->txn_number == r->txn_number && !memcmp(a->lsid, r->lsid, sizeof a->lsid);
}

static void take_number(struct session_number *a, const struct request *r) {
  memcpy(a->lsid, r->lsid, sizeof a->lsid);
  a->txn_number = r->txn_number;
}

struct chaos {
  struct fault_runner faults;
  struct session_number aimed_at; // the transaction that triggered the last fault
  struct injector *injector;      // the tracker's
};

struct chaos *chaos_new(struct router *rt) {
  struct chaos *c = object_new(sizeof *c);
  c->faults.rt = rt;
  c->faults.event_memory = arena_new();
  c->injector = process_tracker->injector;
  c->faults.history = &c->injector->history;
  return c;
}

void chaos_free(struct chaos *c) {
  if (!c) return;
  migrated_clear(&c->faults.migrated);
  free(c->faults.gate.users);
  free(c->faults.gate.holds);
  arena_free(c->faults.event_memory);
  free(c);
}

// The aimed kinds alone need no schedule, so their faults do not depend on the seed.
static unsigned scheduled(unsigned kinds) {
  return kinds == fault_kinds_with(IN_GROUP_AIMED) ? 0 : kinds & ((1u << FAULT_RETRY) - 1);
}

// Restarts the schedule if the kinds or the seed have changed.
static void follow_settings(struct chaos *c) {
  struct fault_runner *f = &c->faults;
  if (!injector_follow_settings(c->injector)) return;
  uint64_t seed = (uint64_t)c->injector->seed;
  f->schedule = (struct schedule){0};
  if (scheduled(c->injector->kinds)) schedule_start(&f->schedule, seed, scheduled(c->injector->kinds));
  f->random = ~seed;
  memset(f->retry_from, 0, sizeof f->retry_from);
  memset(f->backoff, 0, sizeof f->backoff);
}

static const char *namespace_of(const struct request *r) {
  const char *coll = request_is_get_more(r) ? doc_str(r->body, "collection", NULL) : NULL;
  return coll ? arena_printf(r->op->arena, "%s.%s", r->db, coll) : r->ns;
}

// A driver sends a commit to another router than that of its transaction only as a retry.
static bool is_recovered_commit(const struct request *r) {
  return r->transaction && r->transaction->state == TRANSACTION_UNKNOWN && is_command(r, "commitTransaction");
}

// --- before a request ---

// Returns whether the request reads or writes documents, or commits. Only these requests advance the schedule.
static bool is_operation(const struct chaos *c, const struct request *r, enum retry_class class) {
  bool is_retry = !r->autocommit_given && has_lost_reply(c->injector, r);
  if (class == RETRY_NEVER_DEFINITION || is_retry || !testing_is_application(r)) return false;
  return class != RETRY_NOT_NEEDED || request_is_get_more(r) || command_is(r->command, TRAIT_QUERIES);
}

static enum moment moment_of(const struct request *r) {
  if (request_is_get_more(r)) return BETWEEN_BATCHES;
  return r->autocommit_given && !r->starts_transaction ? IN_TRANSACTION : BEFORE_OPERATION;
}

static int64_t wait_for_kind(enum fault_kind kind, const struct request *r) {
  if (kind == FAULT_FAILOVER) return FAILOVER_WAIT_MS + failover_time_ms;
  if (kind == FAULT_PAUSE) return PAUSE_WAIT_MS;
  return r->autocommit_given && !r->starts_transaction ? IN_TRANSACTION_WAIT_MS : MIGRATION_WAIT_MS;
}

[[nodiscard]] static bool count_operation(struct chaos *c, struct request *r, struct error *err) {
  struct fault_runner *f = &c->faults;
  bool continues = r->autocommit_given && !r->starts_transaction;
  enum moment moment = moment_of(r);
  // Without this wait, a short suite with many connections would finish during its first fault.
  if (!continues && schedule_is_due(&f->schedule) && !fault_await(f, r->op, MIGRATION_WAIT_MS, err)) return false;
  c->injector->operations++;
  if (!scheduled(c->injector->kinds)) return true;
  const char *ns = namespace_of(r);
  f->keep_orphans |= r->read_mode != READ_PRIMARY && r->read_mode != READ_PRIMARY_PREFERRED;
  schedule_count(&f->schedule, moment);
  enum fault_kind kind = schedule_take(&f->schedule, moment, faults_possible(f, ns, moment));
  if (kind == FAULT_KINDS) return true;
  if (r->autocommit_given) take_number(&c->aimed_at, r);
  fault_start(f, r, ns, kind, moment);
  return fault_await(f, r->op, wait_for_kind(kind, r), err);
}

bool chaos_admit(struct request *r, struct error *err) {
  struct chaos *c = router_of(r)->chaos;
  follow_settings(c);
  if (!c->injector->kinds || !r->conn) return true;
  enum retry_class class = retry_class_of(r);
  if (is_recovered_commit(r)) remember_loss(c->injector, r);
  if (!aimed_admit(c->injector, r, err)) return false;
  if (attempt_is_spared(r)) return shelter_admit(&c->faults.gate, r, err);
  if (process_tracker->settings.survey == SURVEY_OFF && is_operation(c, r, class) && !count_operation(c, r, err))
    return false;
  return gate_enter(&c->faults.gate, r, class, err);
}

bool chaos_migrates(const struct router *rt) {
  return rt->chaos->injector->history.enabled & (1u << FAULT_MIGRATION | 1u << FAULT_STALE_ROUTER);
}

bool chaos_displaced(const struct request *r) {
  const struct chaos *c = router_of(r)->chaos;
  const struct attempt *x = c->injector->kinds && attempt_is_spared(r) ? current_attempt(r) : NULL;
  for (size_t i = 0; x && i < x->n; i++)
    if (x->steps[i].method >= METHOD_INSERT && fault_migration_of(&c->faults, x->steps[i].ns)) return true;
  return false;
}

// --- after a request ---

// Fails a write that the driver does not retry by way of a failover, for a run without lost replies.
static void fail_over_before_reply(struct chaos *c, struct request *r, bson_t *reply) {
  struct fault_runner *f = &c->faults;
  if (!fault_await(f, r->op, MIGRATION_WAIT_MS, NULL) ||
      !(faults_possible(f, r->ns, BEFORE_REPLY) & 1u << FAULT_FAILOVER))
    return;
  fault_start(f, r, r->ns, FAULT_FAILOVER, BEFORE_REPLY);
  if (!fault_await(f, r->op, FAILOVER_WAIT_MS + failover_time_ms, NULL) || !f->succeeded) return;
  injector_note_error(c->injector, r,
                      arena_printf(r->op->arena,
                                   "The write was applied, but it failed during %s. The driver did not retry it.",
                                   f->text));
  replace_lost_reply(reply, false);
}

static bool reply_loss_is_due(struct chaos *c) {
  fault_chances_note(&c->injector->history.chances, 1u << FAULT_LOST_REPLY, false);
  return schedule_take(&c->faults.schedule, BEFORE_REPLY, 1u << FAULT_LOST_REPLY) == FAULT_LOST_REPLY;
}

static bool after_unretried_write(struct chaos *c, struct request *r, bson_t *reply) {
  if (!(c->injector->kinds & (1u << FAULT_LOST_REPLY | 1u << FAULT_FAILOVER))) return true;
  if (!scheduled(c->injector->kinds)) return !lose_risky_reply(c->injector, r, reply);
  enum write_risk risk = write_risk_of(r);
  if (risk == WRITE_HARMLESS || spare_write(r)) return true;
  bool risky = risk == WRITE_NOT_IDEMPOTENT && hits_risky_write(c->injector, r, reply);
  if (!(c->injector->kinds & 1u << FAULT_LOST_REPLY)) {
    if (risky && c->injector->kinds & 1u << FAULT_FAILOVER) fail_over_before_reply(c, r, reply);
    return true;
  }
  if (!risky && !reply_loss_is_due(c)) return true;
  lose_connection(c->injector, r);
  return false;
}

struct migration_search {
  const struct fault_runner *faults;
  const char *found;
};

static bool find_migration(void *ctx, const struct statement *s) {
  struct migration_search *search = ctx;
  search->found = fault_migration_of(search->faults, s->ns);
  return !search->found;
}

// Returns the description of a migration that chaos has injected into one of the request's collections, or NULL.
static const char *migration_for(const struct chaos *c, const struct request *r) {
  struct migration_search search = {.faults = &c->faults};
  (void)statements_each(r, find_migration, &search);
  return search.found;
}

// A routing table stays stale until its next use, and a fault also hits the transactions of other sessions.
static void attribute_abort(struct chaos *c, const struct request *r, const bson_t *reply, int32_t code,
                            bool is_recent) {
  const struct fault_runner *f = &c->faults;
  bool was_target = is_recent && has_number(&c->aimed_at, r);
  const char *cause = NULL;
  if (code == ERR_StaleConfig || code == ERR_MigrationConflict)
    cause = migration_for(c, r);
  else if (was_target || (is_recent && error_is_retriable(code)))
    cause = f->text;
  if (!cause) return;
  suspect_retry(r);
  // A router that has injected no fault has learned of the migration from another router.
  bool other_routers = f->other_routers > 0 || !*f->text;
  aborted_add(&c->injector->aborted, r, reply, cause, 0);
  if (other_routers) aborted_share(&c->injector->aborted, r);
}

// Records an error that a fault has caused, unless the driver retries the request.
static void attribute_error(struct chaos *c, const struct request *r, const bson_t *reply, int32_t code) {
  const struct fault_runner *f = &c->faults;
  bool is_recent = *f->text && (f->running || loop_now_ms(r->op->loop) <= f->ended_ms + AFTERMATH_MS);
  if (r->autocommit_given) {
    attribute_abort(c, r, reply, code, is_recent);
    return;
  }
  if (!is_recent) return;
  bool driver_retries = r->has_txn_number ? !has_lost_reply(c->injector, r) : command_is(r->command, TRAIT_QUERIES);
  bool resumes = !strcmp(doc_str(part_at(r->op->arena, reply, "errorLabels"), "0", ""), "ResumableChangeStreamError");
  if (error_is_retriable(code) && !driver_retries && !resumes)
    injector_note_error(c->injector, r,
                        arena_printf(r->op->arena, "It failed during %s. The driver did not retry it.", f->text));
}

// The first request on a collection finds no routing table in the cache, so this waits until the request has ended.
static void note_chances(struct chaos *c, const struct request *r, enum retry_class class) {
  if (!scheduled(c->injector->kinds) || r->command->flags & CMD_ENDS_TRANSACTION || !is_operation(c, r, class)) return;
  unsigned kinds = faults_applicable(&c->faults, namespace_of(r), moment_of(r));
  fault_chances_note(&c->injector->history.chances, kinds, attempt_is_spared(r));
}

static void after_retryable_write(struct chaos *c, struct request *r, bson_t *reply, bool is_accepted) {
  if (!scheduled(c->injector->kinds) || is_retried_write(c->injector, r, reply)) return;
  if (is_accepted || (r->autocommit_given && injector_victim_of(c->injector, r).origin.started_by_test))
    fault_chances_note(&c->injector->history.chances, 1u << FAULT_LOST_REPLY, true);
  else if (reply_loss_is_due(c))
    lose_retried_reply(c->injector, r, NULL, reply);
}

bool chaos_finish(struct request *r, bson_t *reply, const struct error *err) {
  struct chaos *c = router_of(r)->chaos;
  gate_leave(&c->faults.gate, r);
  if (r->has_lsid && r->command && r->command->flags & CMD_ENDS_TRANSACTION) gate_release(&c->faults.gate, r);
  if (!r->command || !r->conn) return true;
  bool is_accepted =
      process_tracker->settings.record && !err && testing_is_application(r) && duplicated_inserts_record(r, reply);
  if (!c->injector->kinds) return true;
  enum retry_class class = retry_class_of(r);
  note_chances(c, r, class);
  int32_t code = first_error_code(reply, err);
  if (code && testing_is_application(r)) attribute_error(c, r, reply, code);
  if (aimed_finish(c->injector, r, reply, err) || code || !testing_is_application(r)) return true;
  if (class == RETRY_NEVER_WRITE) return after_unretried_write(c, r, reply);
  if (class == RETRY_BY_DRIVER) after_retryable_write(c, r, reply, is_accepted);
  return true;
}

// --- the report ---

static void explain_missed_faults(struct operation *op, struct chaos *c) {
  struct fault_history *h = &c->injector->history;
  unsigned need_election = h->enabled & h->chances.kinds[CHANCE_ELIGIBLE] & (1u << FAULT_FAILOVER | 1u << FAULT_PAUSE);
  h->chances.kinds[CHANCE_POSTPONED] |= c->faults.schedule.owed;
  if (need_election && shards_have_at_most(op, c->faults.rt, ELECTION_MEMBERS - 1))
    h->chances.kinds[CHANCE_NO_ELECTION] |= need_election;
}

void chaos_settle(struct operation *op, struct router *rt) {
  struct chaos *c = rt->chaos;
  follow_settings(c);
  // A fault that takes longer must not hold up the report, which has only what has happened so far.
  (void)fault_await(&c->faults, op, MIGRATION_WAIT_MS, NULL);
  explain_missed_faults(op, c);
  c->injector->history.errors += aborted_settle(&c->injector->aborted, op->loop, !c->injector->kinds);
}

void chaos_append_report(struct operation *op, struct router *rt, bool clear, bson_t *reply) {
  struct chaos *c = rt->chaos;
  bson_t *command = arena_bson(op->arena);
  struct peer_reply *replies;
  struct error ignored; // the report's own notes name the routers that do not answer
  size_t n;
  BCON_APPEND(command, "_shardletChaosHistory", BCON_INT32(1), "clear", BCON_BOOL(clear));
  if (!other_routers_call(op, rt, command, &replies, &n, &ignored)) n = 0;
  const bson_t **others = arena_alloc(op->arena, n * sizeof(const bson_t *));
  for (size_t i = 0; i < n; i++) others[i] = replies[i].reply ? replies[i].reply : arena_bson(op->arena);
  fault_history_append_merged(op->arena, &c->injector->history, others, n, c->injector->seed, reply);
  if (clear) injector_clear_history(c->injector);
}

[[nodiscard]] static bool run_history(struct request *r, bson_t *reply, struct error *err) {
  struct chaos *c = router_of(r)->chaos;
  fault_history_export(&c->injector->history, reply);
  if (doc_bool(r->body, "clear", false)) injector_clear_history(c->injector);
  return true;
}

[[nodiscard]] static bool run_gate(struct request *r, bson_t *reply, struct error *err) {
  fault_answer(&router_of(r)->chaos->faults, r, reply);
  return true;
}

[[nodiscard]] static bool run_aborted(struct request *r, bson_t *reply, struct error *err) {
  struct chaos *c = router_of(r)->chaos;
  c->injector->history.errors += aborted_answer(&c->injector->aborted, r);
  return true;
}

const struct command router_chaos_commands[] = {
    {"_shardletChaosAborted", NULL, CMD_ADMIN_ONLY | CMD_INTERNAL, run_aborted,
     "Follows an aborted transaction whose retry may use another router."},
    {"_shardletChaosGate", NULL, CMD_ADMIN_ONLY | CMD_INTERNAL, run_gate,
     "Holds back the commands that nobody retries, while another router injects a fault."},
    {"_shardletChaosHistory", NULL, CMD_ADMIN_ONLY | CMD_INTERNAL, run_history,
     "Returns the faults that this router has injected."},
    {"_shardletChaosLoss", NULL, CMD_ADMIN_ONLY | CMD_INTERNAL, run_chaos_loss,
     "Spares the retry of a write that has lost its reply on another router."},
    {0},
};
