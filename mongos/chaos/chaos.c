#include "mongos/chaos/chaos.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/net/remote/failover_time.h"
#include "common/workload/statements.h"
#include "mongos/chaos/aborted.h"
#include "mongos/chaos/fault.h"
#include "mongos/chaos/first_commits.h"
#include "mongos/chaos/shelter.h"
#include "mongos/live_view/live_view.h"
#include "mongos/testing/attempts.h"
#include "mongos/transactions/transaction.h"
#include "proto/reply.h"

// How long a request waits for a fault, in milliseconds from the fault's start.
enum {
  FAILOVER_WAIT_MS = 30000,
  MIGRATION_WAIT_MS = 3000,
  IN_TRANSACTION_WAIT_MS = 300, // a migration may in turn wait for the transaction
  PAUSE_WAIT_MS = 30,           // the request should arrive while the daemon is stopped
  AFTERMATH_MS = 2000,          // errors this long after a fault are still attributed to it
};

enum { REMEMBERED_LOSSES = 16, MAX_WRITE_SHAPES = 10000 };

struct session_number {
  uint8_t lsid[16];
  int64_t txn_number;
};

struct chaos {
  struct fault_runner faults;
  int64_t version; // of the settings that `kinds` and `seed` come from
  unsigned kinds;  // 0 if chaos is off
  int64_t seed;
  struct session_number losses[REMEMBERED_LOSSES]; // the last writes and commits that lost their reply
  size_t n_losses;
  struct map *risky_writes; // "command namespace" -> int64_t *, the number of non-idempotent writes without retries
  struct session_number aimed_at; // the transaction that triggered the last fault
  struct aborted_transactions aborted;
  struct first_commits first_commits;
};

struct chaos *chaos_new(struct router *rt) {
  struct chaos *c = object_new(sizeof *c);
  c->faults.rt = rt;
  c->risky_writes = map_new();
  return c;
}

void chaos_free(struct chaos *c) {
  if (!c) return;
  fault_history_clear(&c->faults.history);
  migrated_clear(&c->faults.migrated);
  free(c->faults.gate.users);
  free(c->faults.gate.holds);
  map_free(c->risky_writes, free);
  aborted_free(&c->aborted);
  first_commits_clear(&c->first_commits);
  free(c);
}

static unsigned scheduled(unsigned kinds) {
  return kinds & ~(1u << FAULT_RETRY);
}

// Restarts the schedule if the kinds or the seed have changed.
static void follow_settings(struct chaos *c) {
  struct fault_runner *f = &c->faults;
  const struct testing_settings *s = testing_settings(f->rt);
  if (s->version == c->version) return;
  unsigned kinds = 0;
  for (enum fault_kind kind = 0; kind < FAULT_KINDS; kind++)
    if (testing_chaos_includes(f->rt, fault_names[kind].setting)) kinds |= 1u << kind;
  if (kinds && (kinds != c->kinds || s->seed != c->seed)) {
    f->schedule = (struct schedule){0};
    if (scheduled(kinds)) schedule_start(&f->schedule, (uint64_t)s->seed, scheduled(kinds));
    first_commits_clear(&c->first_commits);
    f->random = ~(uint64_t)s->seed;
    memset(f->retry_from, 0, sizeof f->retry_from);
    memset(f->backoff, 0, sizeof f->backoff);
    map_free(c->risky_writes, free);
    c->risky_writes = map_new();
  }
  f->history.enabled |= kinds;
  c->version = s->version;
  c->kinds = kinds;
  c->seed = s->seed;
}

static enum survey survey_of(const struct chaos *c) {
  return testing_settings(c->faults.rt)->survey;
}

static bool is_get_more(const struct request *r) {
  return command_counter(r->command) == COUNTER_GETMORE;
}

static const char *namespace_of(const struct request *r) {
  const char *coll = is_get_more(r) ? doc_str(r->body, "collection", NULL) : NULL;
  return coll ? arena_printf(r->op->arena, "%s.%s", r->db, coll) : r->ns;
}

static bool has_number(const struct session_number *a, const struct request *r) {
  return r->has_lsid && a->txn_number == r->txn_number && !memcmp(a->lsid, r->lsid, sizeof a->lsid);
}

static void take_number(struct session_number *a, const struct request *r) {
  memcpy(a->lsid, r->lsid, sizeof a->lsid);
  a->txn_number = r->txn_number;
}

// A driver retries only once, so no second fault may be aimed at a retry.
static bool has_lost_reply(const struct chaos *c, const struct request *r) {
  for (size_t i = 0; (r->has_txn_number || r->autocommit_given) && i < REMEMBERED_LOSSES; i++)
    if (has_number(&c->losses[i], r)) return true;
  return false;
}

static void remember_loss(struct chaos *c, const struct request *r) {
  take_number(&c->losses[c->n_losses++ % REMEMBERED_LOSSES], r);
}

// A driver sends a commit to another router than that of its transaction only as a retry.
static bool is_recovered_commit(const struct request *r) {
  return r->transaction && r->transaction->state == TRANSACTION_UNKNOWN && is_command(r, "commitTransaction");
}

// --- before a request ---

// Returns whether the request reads or writes documents, or commits. Only these requests advance the schedule.
static bool is_operation(const struct chaos *c, const struct request *r, enum retry_class class) {
  bool is_retried_write = !r->autocommit_given && has_lost_reply(c, r);
  if (class == RETRY_NEVER_DEFINITION || is_retried_write || !testing_is_application(r)) return false;
  return class != RETRY_NOT_NEEDED || is_get_more(r) || command_is(r->command, TRAIT_QUERIES);
}

static int64_t wait_for_kind(enum fault_kind kind, const struct request *r) {
  if (kind == FAULT_FAILOVER) return FAILOVER_WAIT_MS + failover_time_ms;
  if (kind == FAULT_PAUSE) return PAUSE_WAIT_MS;
  return r->autocommit_given && !r->starts_transaction ? IN_TRANSACTION_WAIT_MS : MIGRATION_WAIT_MS;
}

static bool count_operation(struct chaos *c, struct request *r, struct error *err) {
  struct fault_runner *f = &c->faults;
  bool continues = r->autocommit_given && !r->starts_transaction;
  enum moment moment = is_get_more(r) ? BETWEEN_BATCHES : continues ? IN_TRANSACTION : BEFORE_OPERATION;
  // Without this wait, a short suite with many connections would finish during its first fault.
  if (!continues && schedule_is_due(&f->schedule) && !fault_await(f, r->op, MIGRATION_WAIT_MS, err)) return false;
  if (!scheduled(c->kinds)) return true;
  const char *ns = namespace_of(r);
  f->keep_orphans |= r->read_mode != READ_PRIMARY && r->read_mode != READ_PRIMARY_PREFERRED;
  schedule_count(&f->schedule, moment);
  enum fault_kind kind = schedule_take(&f->schedule, moment, faults_possible(f, ns, moment));
  if (kind == FAULT_KINDS) return true;
  if (r->autocommit_given) take_number(&c->aimed_at, r);
  fault_start(f, r, ns, kind, moment);
  return fault_await(f, r->op, wait_for_kind(kind, r), err);
}

// A retry can make a test fail although the router sees no mistake, for example if the callback counts its calls.
static void suspect_retry(const struct request *r) {
  const struct attempt *x = attempt_of(r);
  if (x && x->victim.finding.ns) victim_note_suspect(testing_of(r), &x->victim, "retry");
}

// Yields if there may be other routers.
static void follow_aborted(struct chaos *c, const struct request *r, const bson_t *reply, const char *fault,
                           bool was_target, bool other_routers) {
  aborted_add(&c->aborted, r, reply, fault, other_routers || !was_target);
  if (other_routers) aborted_share(&c->aborted, r);
}

static void note_forced_retry(struct chaos *c, const struct request *r, bool other_routers) {
  struct arena *a = r->op->arena;
  struct fault_event e = {.kind = FAULT_RETRY,
                          .moment = IN_TRANSACTION,
                          .at_ms = clock_wall_ms(),
                          .operation = c->faults.schedule.operations,
                          .target = "a transaction"};
  bson_t *labels = arena_bson(a);
  fault_history_add(&c->faults.history, &e);
  view_chaos_injected(c->faults.rt, fault_names[FAULT_RETRY].action, e.target, NULL);
  suspect_retry(r);
  BCON_APPEND(labels, "errorLabels", "[", "TransientTransactionError", "]");
  const char *moment = is_command(r, "commitTransaction") ? "its commit" : "a statement";
  follow_aborted(c, r, labels, arena_printf(a, "%s at %s", moment, time_of_day(a, e.at_ms)), true, other_routers);
}

// Returns true and sets *err if it has aborted the request's transaction.
static bool force_retry(struct chaos *c, struct request *r, struct error *err) {
  bool other_routers = true; // a survey of statements does not find out
  if (!r->autocommit_given || !testing_is_application(r)) return false;
  bool aborted = survey_of(c) == SURVEY_STATEMENTS
                     ? first_statements_abort(&c->first_commits, r, err)
                     : c->kinds & 1u << FAULT_RETRY && first_commits_abort(&c->first_commits, r, &other_routers, err);
  if (aborted) note_forced_retry(c, r, other_routers);
  return aborted;
}

bool chaos_admit(struct request *r, struct error *err) {
  struct chaos *c = router_of(r)->chaos;
  follow_settings(c);
  if (!c->kinds || !r->conn) return true;
  enum retry_class class = retry_class_of(r);
  int abandoned = aborted_see_request(&c->aborted, r);
  c->faults.history.errors += abandoned;
  if (is_recovered_commit(r)) remember_loss(c, r);
  if (shelter_covers(r)) return shelter_admit(&c->faults.gate, r, err);
  if (force_retry(c, r, err)) return false;
  if (survey_of(c) == SURVEY_OFF && is_operation(c, r, class) && !count_operation(c, r, err)) return false;
  return gate_enter(&c->faults.gate, r, class, err);
}

bool chaos_migrates(const struct router *rt) {
  return rt->chaos->faults.history.enabled & (1u << FAULT_MIGRATION | 1u << FAULT_STALE_ROUTER);
}

bool chaos_displaced(const struct request *r) {
  const struct chaos *c = router_of(r)->chaos;
  const struct attempt *x = c->kinds && shelter_covers(r) ? attempt_of(r) : NULL;
  for (size_t i = 0; x && i < x->n; i++)
    if (x->steps[i].method >= METHOD_INSERT && fault_migration_of(&c->faults, x->steps[i].ns)) return true;
  return false;
}

// --- after a request ---

static void record_error(struct chaos *c, const struct request *r, const char *detail) {
  struct victim victim = victim_of_request(r);
  c->faults.history.errors++;
  victim_note_error(testing_of(r), &victim, r, detail);
}

static void add_lost_reply(struct chaos *c, const struct request *r) {
  fault_history_add(&c->faults.history, &(struct fault_event){.kind = FAULT_LOST_REPLY,
                                                              .moment = BEFORE_REPLY,
                                                              .at_ms = clock_wall_ms(),
                                                              .operation = c->faults.schedule.operations,
                                                              .target = r->ns ? r->ns : r->db,
                                                              .detail = r->command->name});
  view_chaos_injected(c->faults.rt, fault_names[FAULT_LOST_REPLY].action, r->ns ? r->ns : r->db, r->command->name);
}

static void replace_reply(bson_t *reply, bool retryable) {
  struct error lost;
  error_set(&lost, ERR_HostUnreachable, "The shard's reply was lost. This fault was injected by shardlet --chaos");
  bson_reinit(reply);
  reply_error(reply, &lost);
  if (retryable) BCON_APPEND(reply, "errorLabels", "[", "RetryableWriteError", "]");
}

// Closing the connection would make the driver clear its pool, and that fails the application's other operations,
// including some that drivers never retry. The error therefore says that a shard's reply was lost.
static void lose_retried_reply(struct chaos *c, const struct request *r, bson_t *reply) {
  remember_loss(c, r);
  add_lost_reply(c, r);
  replace_reply(reply, true);
}

// The application gets an error in any case, so it gets the network error that its own retry code expects.
static void lose_connection(struct chaos *c, const struct request *r) {
  struct arena *a = r->op->arena;
  add_lost_reply(c, r);
  record_error(c, r,
               arena_printf(a, "The write was applied, but its reply was lost at %s. The driver did not retry it.",
                            time_of_day(a, clock_wall_ms())));
  connection_close(r->conn);
}

// Does the same by way of a failover, for a run without lost replies.
static void fail_over_before_reply(struct chaos *c, struct request *r, bson_t *reply) {
  struct fault_runner *f = &c->faults;
  if (!fault_await(f, r->op, MIGRATION_WAIT_MS, NULL) ||
      !(faults_possible(f, r->ns, BEFORE_REPLY) & 1u << FAULT_FAILOVER))
    return;
  fault_start(f, r, r->ns, FAULT_FAILOVER, BEFORE_REPLY);
  if (!fault_await(f, r->op, FAILOVER_WAIT_MS + failover_time_ms, NULL) || !f->succeeded) return;
  record_error(c, r,
               arena_printf(r->op->arena,
                            "The write was applied, but it failed during %s. The driver did not retry it.", f->text));
  replace_reply(reply, false);
}

// Returns true for the 1st, 10th, 100th and so on non-idempotent write of a command on a collection. Such a write may
// be rare in a suite, so it does not wait for the schedule.
static bool hits_risky_write(struct chaos *c, const struct request *r, const bson_t *reply) {
  bson_t last_error;
  bool changed = doc_doc(reply, "lastErrorObject", &last_error) ? doc_i64(&last_error, "n", 0) > 0
                                                                : doc_i64(reply, "nModified", 0) > 0;
  const char *key = arena_printf(r->op->arena, "%s %s", r->command->name, r->ns ? r->ns : "");
  int64_t *count = map_gets(c->risky_writes, key);
  if (!changed || (!count && map_count(c->risky_writes) == MAX_WRITE_SHAPES)) return false;
  if (!count) (void)map_puts(c->risky_writes, key, count = object_new(sizeof *count));
  int64_t n = ++*count;
  while (n % 10 == 0) n /= 10;
  return n == 1;
}

static bool reply_loss_is_due(struct chaos *c) {
  return schedule_take(&c->faults.schedule, BEFORE_REPLY, 1u << FAULT_LOST_REPLY) == FAULT_LOST_REPLY;
}

// Returns whether a write that could lose its reply must keep it.
static bool spare_write(struct chaos *c, const struct request *r, const bson_t *reply, enum write_risk risk) {
  struct victim victim = victim_of_request(r);
  // Without a current baseline, a spared write uses up its fault, which would otherwise fail another write.
  if (victim.spared && !testing_of(r)->settings.thorough && risk == WRITE_NOT_IDEMPOTENT)
    (void)hits_risky_write(c, r, reply);
  if (victim.spared)
    victim_note_suspect(testing_of(r), &victim, "spared");
  else if (survey_of(c) != SURVEY_OFF)
    victim_note_error(testing_of(r), &victim, r, "If the reply to this write is lost, the driver does not retry it.");
  return victim.spared || survey_of(c) != SURVEY_OFF;
}

static bool after_unretried_write(struct chaos *c, struct request *r, bson_t *reply) {
  if (!(c->kinds & (1u << FAULT_LOST_REPLY | 1u << FAULT_FAILOVER))) return true;
  enum write_risk risk = write_risk_of(r);
  if (risk == WRITE_HARMLESS || spare_write(c, r, reply, risk)) return true;
  bool risky = risk == WRITE_NOT_IDEMPOTENT && hits_risky_write(c, r, reply);
  if (!(c->kinds & 1u << FAULT_LOST_REPLY)) {
    if (risky && c->kinds & 1u << FAULT_FAILOVER) fail_over_before_reply(c, r, reply);
    return true;
  }
  if (!risky && !reply_loss_is_due(c)) return true;
  lose_connection(c, r);
  return false;
}

// Returns the code of a command's error or of its first write error, or 0.
static int32_t error_code_of(const bson_t *reply, const struct error *err) {
  bson_iter_t it, code;
  if (err) return err->code;
  if (bson_iter_init(&it, reply) && bson_iter_find_descendant(&it, "writeErrors.0.code", &code))
    return (int32_t)iter_i64(&code);
  if (bson_iter_init(&it, reply) && bson_iter_find_descendant(&it, "writeConcernError.code", &code))
    return (int32_t)iter_i64(&code);
  return doc_i64(reply, "nErrors", 0) > 0 ? ERR_OperationFailed : 0;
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
  follow_aborted(c, r, reply, cause, was_target, f->other_routers > 0 || !*f->text);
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
  bool driver_retries = r->has_txn_number ? !has_lost_reply(c, r) : command_is(r->command, TRAIT_QUERIES);
  bool resumes = !strcmp(doc_str(part_at(r->op->arena, reply, "errorLabels"), "0", ""), "ResumableChangeStreamError");
  if (error_is_retriable(code) && !driver_retries && !resumes)
    record_error(c, r, arena_printf(r->op->arena, "It failed during %s. The driver did not retry it.", f->text));
}

bool chaos_finish(struct request *r, bson_t *reply, const struct error *err) {
  struct chaos *c = router_of(r)->chaos;
  gate_leave(&c->faults.gate, r);
  if (r->has_lsid && r->command && r->command->flags & CMD_ENDS_TRANSACTION) gate_release(&c->faults.gate, r);
  if (!c->kinds || !r->command || !testing_is_application(r)) return true;
  enum retry_class class = retry_class_of(r);
  int32_t code = error_code_of(reply, err);
  if (code) {
    attribute_error(c, r, reply, code);
    return true;
  }
  if (class == RETRY_NEVER_WRITE) return after_unretried_write(c, r, reply);
  // A retry that comes from another router is recognized by its reply.
  bool is_retry = has_lost_reply(c, r) || doc_has(reply, "retriedStmtIds") || doc_has(reply, "retriedStmtId");
  if (class == RETRY_BY_DRIVER && !is_retry && reply_loss_is_due(c)) lose_retried_reply(c, r, reply);
  return true;
}

void chaos_note_retry(struct router *rt, const uint8_t lsid[16]) {
  aborted_forget(&rt->chaos->aborted, lsid);
}

// --- the report ---

void chaos_settle(struct operation *op, struct router *rt) {
  struct chaos *c = rt->chaos;
  follow_settings(c);
  (void)fault_await(&c->faults, op, MIGRATION_WAIT_MS, NULL);
  c->faults.history.errors += aborted_settle(&c->aborted, op, rt, !c->kinds);
}

static void clear_history(struct chaos *c) {
  fault_history_clear(&c->faults.history);
  c->faults.history.enabled = c->kinds;
}

void chaos_append_report(struct operation *op, struct router *rt, bool clear, bson_t *reply) {
  struct chaos *c = rt->chaos;
  fault_history_append_merged(op, rt, &c->faults.history, c->seed, clear, reply);
  if (clear) clear_history(c);
}

static bool run_history(struct request *r, bson_t *reply, struct error *err) {
  struct chaos *c = router_of(r)->chaos;
  fault_history_export(&c->faults.history, reply);
  if (doc_bool(r->body, "clear", false)) clear_history(c);
  return true;
}

static bool run_gate(struct request *r, bson_t *reply, struct error *err) {
  fault_answer(&router_of(r)->chaos->faults, r, reply);
  return true;
}

static bool run_aborted(struct request *r, bson_t *reply, struct error *err) {
  struct chaos *c = router_of(r)->chaos;
  c->faults.history.errors += aborted_answer(&c->aborted, r);
  return true;
}

const struct command router_chaos_commands[] = {
    {"_shardletChaosAborted", NULL, CMD_ADMIN_ONLY | CMD_INTERNAL, run_aborted,
     "Follows an aborted transaction whose retry may use another router."},
    {"_shardletChaosGate", NULL, CMD_ADMIN_ONLY | CMD_INTERNAL, run_gate,
     "Holds back the commands that nobody retries, while another router injects a fault."},
    {"_shardletChaosHistory", NULL, CMD_ADMIN_ONLY | CMD_INTERNAL, run_history,
     "Returns the faults that this router has injected."},
    {0},
};
