// See ddl_run.h.
#include "shardd/ddl/ddl_run.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/buf.h"
#include "common/base/invariant.h"
#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/net/loop/event_time.h"
#include "common/net/loop/trace_notices.h"
#include "common/net/remote/frozen.h"
#include "common/net/remote/provenance.h"
#include "common/net/remote/realistic.h"
#include "common/node/internal.h"
#include "common/repl/writes/unawaited.h"
#include "common/service/requests/known_fields.h"
#include "common/node/catalog/ddl_retries.h"
#include "common/store/catalog/successor.h"
#include "shardd/background.h"

enum { LOOK_AFTER_MS = 2000 }; // the interval at which a waiting request checks whether its job is stuck

struct job {
  struct shard *sh;
  struct arena *arena;
  const struct command *command;
  struct operation *op;   // NULL unless the job is running
  struct ddl_scope scope; // empty for a participant
  const char *db;
  const bson_t *body, *wanted; // `wanted` is the body without the fields that differ between attempts
  ddl_job_fn fn;
  size_t waiters;    // the requests that await its result
  bool needs_waiter; // it is abandoned when the last of them leaves
  bool is_protected; // see ddl_protect()
  bool closed;       // an identical command of another client may no longer join
  bool is_internal;  // a daemon has chosen its write concern, for example for a shard key rule
  bool done;
  bson_t *reply;
  uint64_t event_time;
  struct error err; // code 0 = success
  struct event ended;
  size_t refs;
  struct job *next;
  struct trace trace;
};

struct ddl_jobs {
  struct job *first; // the list of running jobs
};

struct ddl_jobs *ddl_jobs_new(void) {
  return object_new(sizeof(struct ddl_jobs));
}

void ddl_jobs_free(struct ddl_jobs *j) {
  free(j);
}

static void unref(struct job *j) {
  if (--j->refs) return;
  arena_free(j->arena); // this also frees the job
}

static void forget(struct ddl_jobs *all, const struct job *j) {
  struct job **at = &all->first;
  while (*at != j) at = &(*at)->next;
  *at = j->next;
}

// No request joins an abandoned job, so the job stays abandoned.
static bool is_abandoned(const struct job *j) {
  return j->needs_waiter && !j->waiters;
}

[[nodiscard]] static bool check_not_abandoned(const struct job *j, struct error *err) {
  return !is_abandoned(j) ||
         error_set(err, ERR_Interrupted, "The DDL command was abandoned because its request has ended");
}

static struct job *job_of(const struct shard *sh, const struct operation *op) {
  struct job *j = sh->ddl_jobs->first;
  while (j && j->op != op) j = j->next;
  return j;
}

bool ddl_is_abandoned(const struct operation *op, const struct shard *sh) {
  const struct job *j = job_of(sh, op);
  return j && is_abandoned(j);
}

bool ddl_protect(struct operation *op, struct shard *sh, struct error *err) {
  struct job *j = job_of(sh, op);
  if (j) j->is_protected = true;
  return op_check(op, err);
}

bool ddl_decide(struct operation *op, struct shard *sh, struct error *err) {
  const struct job *j = job_of(sh, op);
  INVARIANT(j && ddl_holds_lock(sh->ddl_locks, op)); // rule F2
  return check_not_abandoned(j, err) && ddl_protect(op, sh, err);
}

bool ddl_continue_unattended(struct operation *op, struct shard *sh, struct error *err) {
  struct job *j = job_of(sh, op);
  INVARIANT(j && j->scope.ns); // rule F2: later commands find the job by its scope
  if (!check_not_abandoned(j, err)) return false;
  j->needs_waiter = false;
  return true;
}

// Stores the reply of a retryable command, unless it is already stored. Invariant: such a reply is in the log before
// any request receives it. Most commands store it in the entry of their change, so this function serves the commands
// that changed nothing and the requests that joined another client's job.
[[nodiscard]] static bool note_done(struct operation *op, struct shard *sh, const bson_t *body, const bson_t *reply,
                                    struct error *err) {
  uint8_t key[16];
  if (!done_key(body, key) || done_before(&sh->node, op->arena, body, arena_bson(op->arena))) return true;
  struct write *w = write_begin(op, sh->node.repl);
  return done_add(&sh->node, op->arena, w, key, reply, err) && write_commit(op, w, err);
}

static bool creates_sharded(const bson_t *body) {
  return doc_has(body, "shardKey") && !doc_bool(body, "unsplittable", false);
}

static bool changes_definition(const struct job *j) {
  return !strcmp(j->command->name, "_shardsvrChangeDefinition");
}

bool ddl_needs_majorities(const struct operation *op, const struct shard *sh) {
  const struct job *j = job_of(sh, op);
  return realistic_failures && j && !j->is_internal && !changes_definition(j);
}

// Returns the name of a coordinator's work for users. Returns NULL if the job must not wait for a frozen member. An internal
// job must not, because the router can make unrelated requests wait for it.
static const char *noun_of(const struct job *j) {
  static const char *const nouns[][2] = {{"Drop", "drop"},          {"Rename", "renaming"},    {"Move", "move"},
                                         {"Reshard", "resharding"}, {"Unshard", "unsharding"}, {"Create", "creation"}};
  if (!j->scope.ns || j->is_internal) return NULL;
  if (creates_sharded(j->body)) return "sharding";
  for (size_t i = 0; i < sizeof nouns / sizeof *nouns; i++)
    if (strstr(j->command->name, nouns[i][0])) return nouns[i][1];
  return "change";
}

// On MongoDB, a change of indexes or options and the creation of an unsharded collection need no config primary.
[[nodiscard]] static bool await_config_servers(struct operation *op, const struct job *j, struct error *err) {
  bool is_exempt =
      changes_definition(j) || (!strcmp(j->command->name, "_shardsvrCreateCollection") && !creates_sharded(j->body));
  return is_exempt || !j->sh->config || frozen_await_config(op, j->sh->node.remotes, j->sh->config, true, err);
}

static void run(struct operation *op, void *arg) {
  struct job *j = arg;
  struct request r;
  struct error err = {0};
  j->op = op;
  trace_begin_job(&j->trace, op, j->arena);
  COORDINATED_WORK(op, noun_of(j), j->scope.ns);
  bool ok = request_detached(&r, op, &j->sh->node, j->command, j->db, j->body, &err) && check_not_abandoned(j, &err) &&
            shard_wait_recovered(op, j->sh, &err) &&
            (done_before(&j->sh->node, op->arena, j->body, j->reply) ||
             (await_config_servers(op, j, &err) && j->fn(&r, j->reply, &err))) &&
            ddl_protect(op, j->sh, &err) && note_done(op, j->sh, j->body, j->reply, &err);
  INVARIANT(!ddl_holds_lock(j->sh->ddl_locks, op));
  // Each queued command would otherwise search for the config servers after the previous one.
  if (!ok && err.code == ERR_FailedToSatisfyReadPreference && j->scope.ns && !replica_set_primary(j->sh->config))
    ddl_fail_waiters(j->sh->ddl_locks, j->scope, &err);
  if (is_abandoned(j) && !ok && err.code == ERR_Interrupted)
    log_info("SHARDING", "Abandoned a DDL command because its request has ended", "command:s namespace:s",
             j->command->name, j->scope.ns);
  (void)trace_end(&j->trace);
  j->op = NULL;
  j->event_time = operation_event_time(op);
  if (!ok) error_copy(&j->err, &err, j->arena);
  forget(j->sh->ddl_jobs, j);
  j->done = true;
  event_signal(&j->ended);
  unref(j);
}

// Equal commands of different clients share a job. dropIndexes is the exception, because MongoDB lets only one of them
// drop the index, and the others get IndexNotFound.
static bool is_shared(const bson_t *body) {
  bson_t command;
  return !doc_doc(body, "command", &command) ||
         !(doc_has(&command, "dropIndexes") || doc_has(&command, "deleteIndexes"));
}

static bool is_same(const struct job *j, const struct request *r, const bson_t *wanted) {
  uint8_t mine[16], its[16];
  if (done_key(r->body, mine) && done_key(j->body, its) && !memcmp(mine, its, sizeof mine)) return true;
  return !j->closed && !strcmp(j->db, r->db) && doc_equal_bytes(j->wanted, wanted) && is_shared(wanted);
}

static struct job *find_joinable(struct request *r) {
  const bson_t *wanted = known_fields_without_generic(r->op->arena, r->body);
  struct job *j = shard_of(r)->ddl_jobs->first;
  while (j && (is_abandoned(j) || !is_same(j, r, wanted))) j = j->next;
  return j;
}

bool ddl_would_join(struct request *r) {
  return find_joinable(r) != NULL;
}

bool ddl_is_running(const struct shard *sh, struct ddl_scope scope) {
  const struct job *j = sh->ddl_jobs->first;
  while (j && !ddl_scopes_overlap(j->scope, scope)) j = j->next;
  return j != NULL;
}

static bool has_internal_concern(const struct request *r) {
  return r->has_write_concern && !strcmp(doc_str(&r->write_concern, "provenance", ""), INTERNAL_PROVENANCE);
}

static struct job *start(struct request *r, struct ddl_scope scope, ddl_job_fn fn) {
  struct shard *sh = shard_of(r);
  struct arena *a = arena_new();
  struct job *j = arena_zalloc(a, sizeof *j);
  bson_t *body = DOC_WITHOUT(a, r->body, "writeConcern"); // the job must not await a write concern under a DDL lock
  *j = (struct job){.sh = sh,
                    .arena = a,
                    .command = r->command,
                    .db = arena_strdup(a, r->db),
                    .body = body,
                    .wanted = known_fields_without_generic(a, body),
                    .scope = ddl_scope_copy(a, scope),
                    .fn = fn,
                    .needs_waiter = scope.ns != NULL,
                    .is_internal = has_internal_concern(r),
                    .reply = arena_bson(a),
                    .refs = 1,
                    .next = sh->ddl_jobs->first};
  sh->ddl_jobs->first = j;
  background_start(sh, r->command->name, run, j);
  return j;
}

// Fails if the job is stuck, so that a client does not wait indefinitely for an unavailable shard.
[[nodiscard]] static bool wait_for(struct operation *op, struct job *j, bool is_own, struct error *err) {
  WAITING(op, ddl, "a DDL operation on {on}", .on = arena_strdup(op->arena, j->scope.ns ? j->scope.ns : j->db));
  if (is_own) {
    waiting.kind = WAITS_work;
    waiting.detail = j->scope.ns ? "the shards to carry out the command" : "its own part of the command";
    waiting.job = &j->trace;
  }
  while (!j->done) {
    bool timed_out;
    if (event_wait_for(op, &j->ended, LOOK_AFTER_MS, &timed_out, err)) continue;
    if (!timed_out) return false;
    if (ddl_is_stuck(j->sh->ddl_locks, j->op, err)) return false;
  }
  return true;
}

// Waits for the overlapping jobs whose clients may already have a reply (rule F2), except for one that the request joins.
[[nodiscard]] static bool await_unattended(struct request *r, struct ddl_scope scope, struct error *err) {
  for (;;) {
    struct job *j = shard_of(r)->ddl_jobs->first, *joinable = find_joinable(r);
    while (j && (j->waiters || j == joinable || !ddl_scopes_overlap(j->scope, scope))) j = j->next;
    if (!j) return true;
    j->refs++;
    bool ended = wait_for(r->op, j, false, err);
    unref(j);
    if (!ended) return false;
  }
}

[[nodiscard]] static bool attend(struct operation *op, struct job *j, struct error *err) {
  j->waiters++;
  bool ended = wait_for(op, j, true, err);
  j->waiters--;
  if (!ended) repl_mark_pending_unawaited(j->sh->node.repl); // rule F1 then covers the job's proposals
  if (is_abandoned(j) && j->op && !j->is_protected) operation_kill(j->op, ERR_Interrupted);
  return ended;
}

[[nodiscard]] static bool join_or_start(struct request *r, struct ddl_scope scope, ddl_job_fn fn, bson_t *reply,
                                        struct error *err) {
  struct job *j = find_joinable(r);
  if (!j) j = start(r, scope, fn);
  j->refs++;
  bool ok = attend(r->op, j, err);
  struct trace *trace = operation_trace(r->op);
  if (trace) trace->may_have_written |= !j->done || j->trace.may_have_written;
  if (ok && j->err.code) {
    error_copy(err, &j->err, r->op->arena);
    ok = false;
  }
  if (ok) bson_concat(reply, j->reply);
  if (ok) operation_note_event(r->op, j->event_time);
  ok = ok && note_done(r->op, j->sh, r->body, j->reply, err);
  unref(j);
  struct node *n = request_node(r);
  if (ok) node_write_concern(r, repl_last_applied(n->repl).index, reply);
  return ok;
}

bool ddl_coordinate(struct request *r, struct ddl_scope scope, ddl_job_fn fn, bson_t *reply, struct error *err) {
  // The DDL lock of a resharding does not cover its temporary collection, which can hold the only copy of the data.
  if (namespace_is_aside(scope.ns) || (scope.target && namespace_is_aside(scope.target)))
    return error_set(err, ERR_InvalidNamespace, "The temporary collection of a resharding cannot be changed");
  // The yield lets requests leave their jobs if they were killed in this turn of the loop.
  return op_yield(r->op, err) && await_unattended(r, scope, err) && join_or_start(r, scope, fn, reply, err);
}

bool ddl_run(struct request *r, ddl_job_fn fn, bson_t *reply, struct error *err) {
  return join_or_start(r, (struct ddl_scope){0}, fn, reply, err);
}

void ddl_joined_no_more(struct shard *sh, const char *ns) {
  size_t n = strcspn(ns, ".");
  for (struct job *j = sh->ddl_jobs->first; j; j = j->next)
    if (!strncmp(j->db, ns, n) && !j->db[n]) j->closed = true;
}
