// See ddl.h.
#include "mongos/ddl/ddl.h"

#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/net/loop/concern_state.h"
#include "common/net/loop/trace.h"
#include "common/service/requests/collection_uuid.h"
#include "common/service/requests/concern_error.h"
#include "common/service/requests/rejection.h"
#include "mongos/ddl/departed_drops.h"
#include "mongos/routing/client_call.h"
#include "mongos/routing/forward.h"
#include "mongos/routing/shard_list.h"
#include "mongos/rw_defaults.h"
#include "proto/reply.h"

void name_unsupported(const struct request *r, struct error *err) {
  if (err->code == ERR_CommandNotFound) {
    error_set(err, ERR_CommandNotSupported, "'%s' is not supported by this cluster's shards or config servers",
              r->name);
  }
}

bool run_not_supported(struct request *r, bson_t *reply, struct error *err) {
  return error_set(err, ERR_CommandNotSupported, "'%s' is not supported by shardlet", r->name);
}

bool split_namespace(struct request *r, const char *ns, const char **db, const char **coll, struct error *err) {
  if (!namespace_valid(ns, err)) return false;
  const char *dot = strchr(ns, '.');
  *db = arena_strndup(r->op->arena, ns, (size_t)(dot - ns));
  *coll = dot + 1;
  return true;
}

bool namespace_argument(struct request *r, const char **ns, const char **db, const char **coll, struct error *err) {
  if (!BSON_ITER_HOLDS_UTF8(&r->first)) {
    return error_set(err, ERR_TypeMismatch, "BSON field '%s.%s' is the wrong type, expected type 'string'", r->name,
                     r->name);
  }
  *ns = bson_iter_utf8(&r->first, NULL);
  return split_namespace(r, *ns, db, coll, err);
}

// Adds a new clientOperationKey, which all attempts of the command share. A shard that has already run the command then
// repeats its reply. A key from the client is removed, because the client may use it for several commands.
static bson_t *with_key(struct arena *a, const bson_t *body) {
  uint8_t key[16];
  bson_t *out = arena_bson(a);
  uuid_new(key);
  bson_copy_to_excluding_noinit(body, out, "clientOperationKey", NULL);
  doc_append_uuid(out, "clientOperationKey", key);
  return out;
}

// --- to the primary shard ---

// Returns a copy of a coordinator's command with the operation's remaining time as its maxTimeMS. The coordinator then
// observes the deadline even if it cannot see that the router has closed the connection (rule F2 of shardd/ddl/ddl_run.h).
static bson_t *with_remaining_time(struct operation *op, const bson_t *body) {
  bson_t *out = DOC_WITHOUT(op->arena, body, "maxTimeMS");
  int64_t left_ms = op->deadline_ms - loop_now_ms(op->loop);
  if (op->deadline_code == ERR_MaxTimeMSExpired && left_ms <= INT32_MAX)
    BSON_APPEND_INT64(out, "maxTimeMS", BSON_MAX(left_ms, 1));
  return out;
}

struct primary_job {
  struct request *r;
  const char *command_db;
  const bson_t *body;
  const bson_t *reply;
  bool waits; // see awaits_other_set()
};

enum { REPEAT_PAUSE_MS = 500 };

// Returns true if a command is sent again because the primary shard could not reach another replica set. MongoDB's DDL
// coordinators wait without a limit. The router waits instead, so that the shard holds no lock meanwhile.
static bool awaits_other_set(struct operation *op, struct router *rt, const struct shard_call *call) {
  return call->reply != NULL && call->err.code == ERR_FailedToSatisfyReadPreference && call_is_for_client(op) &&
         replica_set_answers(op, rt->config);
}

[[nodiscard]] static bool primary_attempt(struct operation *op, struct router *rt, const struct placement *p, void *ctx,
                                          struct error *err) {
  struct primary_job *j = ctx;
  j->reply = NULL;
  if (p->kind == PLACE_NOWHERE) return true;
  if (p->kind == PLACE_CONFIG) {
    // The other admin commands that come here exist only on a router.
    if (!(j->r->command->flags & CMD_ADMIN_ONLY) || !strcmp(j->r->name, "renameCollection"))
      rejections_note(j->r->op, REJECTION_SYSTEM_DATABASE);
    return error_set(err, ERR_InvalidOptions, "'%s' is not possible in the database %s, which the config servers keep",
                     j->r->name, p->db);
  }
  struct shard_call call = {.target = target_database(p), .db = j->command_db != NULL ? j->command_db : p->db};
  for (;;) {
    call.body = with_remaining_time(op, j->body);
    departed_drops_note_call(op, &call);
    shard_call_run(j->r, op, &call, CALL_DDL);
    departed_drops_note_call(op, NULL);
    if (call.ok || !j->waits || !awaits_other_set(op, rt, &call)) break;
    // The error's text can quote a document, so only the timeout gets it, and the request's record does not.
    WAITING(op, ddl, arena_printf(op->arena, "another replica set: %s", call.err.message));
    if (!op_sleep(op, REPEAT_PAUSE_MS, err)) return false;
  }
  if (!call.ok) *err = call.err;
  j->reply = call.reply;
  return call.ok;
}

bool primary_call(struct request *r, const char *db, const char *command_db, bool create, const bson_t *body,
                  const bson_t **reply, struct error *err) {
  struct primary_job j = {.r = r, .command_db = command_db, .body = with_key(r->op->arena, body)};
  j.waits = strcmp(r->name, "checkMetadataConsistency") != 0; // it has no coordinator on MongoDB
  bool ok = routed_run_database(r->op, router_of(r), db, r->name, create, primary_attempt, &j, err);
  if (!ok) name_unsupported(r, err);
  *reply = ok ? j.reply : NULL;
  return ok;
}

// --- Calls to every shard that has a part of the collection ---

struct broadcast_job {
  struct broadcast *b;
  const bson_t *body;
  bson_t *reply;
};

static const char *raw_name(struct operation *op, struct router *rt, const struct shard_call *call) {
  struct error ignored;
  struct replica_set *set = shard_registry_get(op, rt->shards, call->target.shard, &ignored);
  return set != NULL ? replica_set_string(set) : call->target.shard;
}

static void append_raw(struct operation *op, struct router *rt, const struct shard_call *calls, size_t n,
                       bson_t *reply) {
  bson_t *raw = DOC_BEGIN(reply, "raw");
  for (int failed = 0; failed < 2; failed++) { // successes first
    for (size_t i = 0; i < n; i++) {
      if (calls[i].reply == NULL || calls[i].ok == (failed == 1)) continue;
      bson_t *one = DOC_BEGIN(raw, raw_name(op, rt, &calls[i]));
      forward_reply(one, calls[i].reply);
      bson_append_double(one, "ok", -1, calls[i].ok ? 1 : 0);
      bson_append_document_end(raw, one);
    }
  }
  bson_append_document_end(reply, raw);
}

static void append_failure(const struct error *e, bson_t *reply) {
  char name[24];
  bson_append_int32(reply, "code", -1, e->code);
  bson_append_utf8(reply, "codeName", -1, error_code_name(e->code, name), -1);
  if (e->extra != NULL) bson_concat(reply, e->extra);
  bson_append_double(reply, "ok", -1, 0);
  bson_append_utf8(reply, "errmsg", -1, e->message, -1);
}

// Drivers look for a write concern error only at the top of the reply.
static void append_concern_error(const struct shard_call *calls, size_t n, bson_t *reply) {
  for (size_t i = 0; i < n && !doc_has(reply, "writeConcernError"); i++)
    doc_append_field(reply, NULL, calls[i].reply, "writeConcernError");
}

static bool all_went_out(const struct shard_call *calls, size_t n) {
  for (size_t i = 0; i < n; i++) {
    if (calls[i].reply == NULL) return false;
  }
  return true;
}

static size_t with_primary(struct arena *a, const struct placement *p, struct target **targets, size_t n) {
  if (p->kind != PLACE_CHUNKS) return n;
  for (size_t i = 0; i < n; i++)
    if (!strcmp((*targets)[i].shard, p->primary)) return n;
  struct target *more = arena_alloc(a, (n + 1) * sizeof *more);
  memcpy(more, *targets, n * sizeof *more);
  more[n] = target_shard(p, p->primary);
  *targets = more;
  return n + 1;
}

// Converts the shards' replies, which the primary shard has collected, into calls, as if this router had made them.
// Returns their number.
static size_t read_answers(struct arena *a, const bson_t *reply, struct shard_call **calls) {
  bson_t answers;
  size_t n = 0;
  if (!doc_doc(reply, "answers", &answers)) return 0;
  *calls = arena_zalloc(a, (bson_count_keys(&answers) + 1) * sizeof **calls);
  for (bson_iter_t it = doc_iter(&answers); bson_iter_next(&it); n++) {
    struct shard_call *call = &(*calls)[n];
    call->target = target_unversioned(bson_iter_key(&it));
    const bson_t *one = ITER_DOC(&it);
    call->reply = doc_copy(a, one);
    call->ok = reply_check(call->reply, a, &call->err);
  }
  return n;
}

struct awaited {
  struct request *r;
  struct shard_call *calls;
};

// Waits for one shard's index builds and write concern. Both may take long, so the router waits for them after the
// coordinator has released the DDL lock.
static void await_shard(struct operation *op, size_t i, void *ctx) {
  const struct awaited *x = ctx;
  struct request *r = x->r;
  struct shard_call *call = &x->calls[i];
  bson_t builds, *reply = arena_bson(r->op->arena);
  bool building = doc_doc(call->reply, "builds", &builds);
  const bson_t *concern = router_write_concern(r);
  if (!call->ok || !(building || concern != NULL)) return;
  bson_copy_to_excluding_noinit(call->reply, reply, "builds", NULL);
  call->body = arena_bson(r->op->arena);
  BSON_APPEND_UTF8(call->body, "_shardsvrAwaitDefinition", r->coll);
  if (building) BSON_APPEND_DOCUMENT(call->body, "builds", &builds);
  doc_append_field(call->body, NULL, r->body, "commitQuorum");
  if (concern != NULL) BSON_APPEND_DOCUMENT(call->body, "writeConcern", concern);
  shard_call_run(r, op, call, CALL_DDL);
  if (call->ok) forward_reply(reply, call->reply);
  // A shard that has been removed meanwhile is no error, because its indexes have migrated with its ranges.
  call->ok = call->ok || stale_is(&call->err);
  if (call->ok) call->reply = reply;
}

// Has the database's primary shard coordinate the change (shardd/ddl/ddl_definition.c). Returns the number of shards
// that have replied, or 0 on failure.
[[nodiscard]] static size_t call_through_primary(struct operation *op, const struct broadcast_job *j,
                                                 const struct placement *p, struct shard_call **calls,
                                                 struct error *err) {
  static const char *const not_recorded[] = {"writeConcern", "readConcern", "$readPreference",    "lsid",
                                             "txnNumber",    "maxTimeMS",   "clientOperationKey", NULL};
  struct request *r = j->b->r;
  struct shard_call call = {.target = target_database(p), .body = arena_bson(op->arena)};
  bson_t *command = arena_bson(op->arena);
  forward_fields(command, j->body, not_recorded);
  BSON_APPEND_UTF8(call.body, "_shardsvrChangeDefinition", r->coll);
  BSON_APPEND_DOCUMENT(call.body, "command", command);
  doc_append_field(call.body, NULL, j->body, "clientOperationKey");
  concern_append_limit(call.body, operation_concern(op)->limit_ms);
  call.body = with_remaining_time(op, call.body);
  shard_call_run(r, op, &call, CALL_DDL);
  if (!call.ok) {
    *err = call.err;
    return 0;
  }
  size_t n = read_answers(op->arena, call.reply, calls);
  if (n > 0)
    op_parallel(op, n, await_shard, &(struct awaited){r, *calls});
  else
    error_set(err, ERR_NamespaceNotFound, "ns not found %s", p->ns);
  return n;
}

static bool has_given_up(const struct operation *op, const struct shard_call *call) {
  return !call->ok && call->reply == NULL && call_error_is_absence(&call->err) && call_is_for_client(op);
}

// Returns the number of shards if their replies answer the command, and otherwise 0. They do if all shards have built
// the indexes, or if the router has given up on a shard under realisticFailures. Changes nothing on the shards.
static size_t confirm_indexes(struct operation *op, const struct broadcast_job *j, const struct placement *p,
                              struct shard_call **calls) {
  // An earlier command whose client has left could still drop an index that the shards have now (rule F2).
  struct target coordinator = target_database(p), *targets;
  bson_t *check = doc_of_str(op->arena, "_shardsvrCheckNoDDL", j->b->r->coll);
  *calls = shard_calls_new(op->arena, &coordinator, 1, check);
  shard_call_run(j->b->r, op, *calls, CALL_DDL);
  if (!(*calls)->ok) return has_given_up(op, *calls) ? 1 : 0;
  size_t n = placement_all(op->arena, p, &targets);
  bson_t *body = DOC_WITHOUT(op->arena, j->body, "clientOperationKey", "$_onlyIfPresent");
  BSON_APPEND_BOOL(body, "$_onlyIfPresent", true);
  *calls = shard_calls_new(op->arena, targets, n, body);
  shard_calls_run(j->b->r, op, *calls, n, CALL_DDL);
  for (size_t i = 0; i < n; i++) {
    const struct shard_call *call = &(*calls)[i];
    if (!has_given_up(op, call)) continue;
    (*calls)[0] = *call; // the other shards may only have reported that an index is missing
    return 1;
  }
  for (size_t i = 0; i < n; i++) {
    if (!(*calls)[i].ok) return 0;
  }
  return n;
}

// Runs the command on the shards. Returns the number of calls, or 0 on failure.
[[nodiscard]] static size_t call_shards(struct operation *op, const struct broadcast_job *j, const struct placement *p,
                                        struct shard_call **calls, struct error *err) {
  const struct broadcast *b = j->b;
  if (b->led && p->kind == PLACE_CHUNKS && b->r->transaction == NULL) {
    size_t confirmed = b->probably_done ? confirm_indexes(op, j, p, calls) : 0;
    return confirmed > 0 ? confirmed : call_through_primary(op, j, p, calls, err);
  }
  struct target *targets;
  size_t n = placement_all(op->arena, p, &targets);
  if (b->also_primary) n = with_primary(op->arena, p, &targets, n);
  *calls = shard_calls_new(op->arena, targets, n, j->body);
  shard_calls_run(b->r, op, *calls, n, CALL_DDL);
  return n;
}

// Appends the fields of the longest reply, which is from a shard that has changed something. For a sharded collection,
// 64-bit integers get the numeric type that the router uses in its own replies.
static void append_plain(const struct shard_call *calls, size_t n, bool sharded, bson_t *reply) {
  const struct shard_call *one = &calls[0];
  bson_t fields = BSON_INITIALIZER;
  for (size_t i = 1; i < n; i++)
    if (calls[i].reply->len > one->reply->len) one = &calls[i];
  forward_reply(&fields, one->reply);
  for (bson_iter_t it = doc_iter(&fields); bson_iter_next(&it);) {
    if (sharded && BSON_ITER_HOLDS_INT64(&it))
      doc_append_num(reply, bson_iter_key(&it), bson_iter_int64(&it));
    else
      doc_append_iter(reply, NULL, &it);
  }
  bson_destroy(&fields);
}

[[nodiscard]] static bool broadcast_attempt(struct operation *op, struct router *rt, const struct placement *p,
                                            void *ctx, struct error *err) {
  struct broadcast_job *j = ctx;
  struct broadcast *b = j->b;
  if (p->kind == PLACE_NOWHERE)
    return collection_uuid_check_absent(op->arena, j->body, p->ns, err) &&
           error_set(err, ERR_NamespaceNotFound, "ns not found %s", p->ns);
  if (b->check != NULL && !b->check(b, p, err)) return false;
  struct shard_call *calls = NULL;
  size_t n = call_shards(op, j, p, &calls, err);
  if (n == 0) return false;
  struct error first;
  // MongoDB's router looks up each shard again for the field `raw`, so it waits for a second reload.
  // Only the delay matters, because the calls have their own errors.
  if (has_given_up(op, &calls[0])) (void)shard_list_await(op, rt, &first);
  bool ok = shard_calls_ok(rt, p, calls, n, &first);
  bool single = !placement_sharded(p) && b->flat_if_single;
  if (!ok && (stale_is(&first) || (single && (!b->raw_failure || p->kind == PLACE_CONFIG)) ||
              b->r->transaction != NULL || !all_went_out(calls, n))) {
    *err = first;
    return false;
  }
  if (b->plain) {
    if (!ok) {
      *err = first;
      return false;
    }
    append_plain(calls, n, placement_sharded(p), j->reply);
    append_concern_error(calls, n, j->reply);
    return true;
  }
  if (single && ok) forward_reply(j->reply, calls[0].reply);
  if (p->kind != PLACE_CONFIG) append_raw(op, rt, calls, n, j->reply);
  append_concern_error(calls, n, j->reply);
  if (!ok) append_failure(&first, j->reply);
  return true;
}

bool broadcast_run(struct broadcast *b, const char *ns, bson_t *reply, struct error *err) {
  bson_t *body = with_key(b->r->op->arena, b->body);
  if (b->r->command->flags & CMD_WRITE && b->r->transaction == NULL) router_rw_defaults_append(b->r, CALL_WRITE, body);
  struct broadcast_job j = {.b = b, .body = body, .reply = reply};
  return routed_run(b->r->op, router_of(b->r), ns, b->r->name, b->create, broadcast_attempt, &j, err);
}
