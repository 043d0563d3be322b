// Stores the coordinator documents of DDL operations, calls their participants, and resumes them after a failover.
#include "shardd/ddl/ddl_coordinator.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/clock.h"
#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/net/loop/coordinated_work.h"
#include "common/net/loop/trace.h"
#include "common/net/remote/frozen.h"
#include "common/node/catalog/ddl_retries.h"
#include "common/sharding/zone_rows.h"
#include "shardd/background.h"
#include "shardd/ddl/ddl_run.h"
#include "shardd/ddl/ddl_send.h"
#include "shardd/metadata/critical_section.h"
#include "shardd/migration/migrations.h"
#include "shardd/peer.h"

enum {
  RETRY_MS = 1000,
  ANSWER_MS = 5000, // the timeout of the call that checks whether a shard is reachable
  ABSENT_MS = 3000, // how long to wait if no member of a shard replies
  LOOK_MS = 100,
};

const char *ddl_owner(struct arena *a, const char *type, const uint8_t uuid[16]) {
  char text[37];
  uuid_text(uuid, text);
  return arena_printf(a, "%s/%s", type, text);
}

// --- documents ---

static void append_id(bson_t *doc, const char *ns, const char *type) {
  BCON_APPEND(doc, "_id", "{", "namespace", BCON_UTF8(ns), "operationType", BCON_UTF8(type), "}");
}

bson_t *ddl_document(struct arena *a, const char *ns, const char *type) {
  bson_t *doc = arena_bson(a);
  append_id(doc, ns, type);
  return doc;
}

bool ddl_remember(struct operation *op, struct shard *sh, const bson_t *doc, struct error *err) {
  return ddl_protect(op, sh, err) && local_put_now(op, &sh->node, DDL_NS, doc, err);
}

const bson_t *ddl_recorded(struct arena *a, struct shard *sh, const char *ns, const char *type) {
  const bson_t *stored;
  bson_value_t id;
  doc_value(ddl_document(a, ns, type), "_id", &id);
  return local_find_id(&sh->node, a, DDL_NS, &id, &stored) ? stored : NULL;
}

bool ddl_tell(struct operation *op, struct shard *sh, const bson_t *doc, const struct ddl_news *news,
              struct error *err) {
  struct write *w = write_begin(op, sh->node.repl);
  const bson_t *now;
  bson_value_t id;
  doc_value(doc, "_id", &id);
  write_atomic(w);
  if (!local_lock(op, &sh->node, w, DDL_NS, &id, err)) return false;
  if (!local_find_id(&sh->node, op->arena, DDL_NS, &id, &now) || doc_bool(now, "told", false)) {
    write_abandon(w);
    return true;
  }
  bson_t *told = doc_clone(op->arena, now);
  BSON_APPEND_BOOL(told, "told", true);
  change_tell(write_changes(w), news->what, news->uuid, news->from, news->to, news->drop_target);
  return local_put(&sh->node, w, DDL_NS, told, err) && write_commit(op, w, err);
}

void ddl_append_key(bson_t *doc, const struct request *r) {
  uint8_t key[16];
  if (r && done_key(r->body, key)) doc_append_uuid(doc, "clientOperationKey", key);
}

bool ddl_forget(struct operation *op, struct shard *sh, const bson_t *doc, struct error *err) {
  return ddl_forget_answering(op, sh, doc, NULL, err);
}

bool ddl_discard(struct operation *op, struct shard *sh, const char *ns, const char *type, struct error *err) {
  return ddl_forget(op, sh, ddl_document(op->arena, ns, type), err);
}

bool ddl_forget_answering(struct operation *op, struct shard *sh, const bson_t *doc, const bson_t *reply,
                          struct error *err) {
  struct write *w = write_begin(op, sh->node.repl);
  bson_value_t id;
  uint8_t key[16];
  doc_value(doc, "_id", &id);
  write_atomic(w);
  return local_lock(op, &sh->node, w, DDL_NS, &id, err) && local_delete(&sh->node, w, DDL_NS, &id, err) &&
         (!done_key(doc, key) || done_add(&sh->node, op->arena, w, key, reply, err)) && write_commit(op, w, err);
}

struct carrying {
  struct shard *sh;
  const char *ns;
  const bson_t *doc;
  ddl_steps steps;
};

[[nodiscard]] static bool carry_on(struct operation *op, void *ctx, bool *more, struct error *err) {
  const struct carrying *c = ctx;
  struct error refused = {0};
  *more = !c->steps(op, c->sh, c->ns, c->doc, &refused, err);
  ddl_note_stuck(c->sh->ddl_locks, op, *more ? err : NULL);
  if (!*more && refused.code) *err = refused;
  if (!*more) return !refused.code;
  struct error why = *err;
  if (!op_check(op, err) || !repl_in_office(c->sh->node.repl)) {
    ddl_note_stuck(c->sh->ddl_locks, op, NULL);
    return op_check(op, err) && error_set(err, ERR_NotWritablePrimary, "not primary");
  }
  log_warn("SHARDING", "Failed to continue a recorded DDL operation; retrying", "namespace:s error:e", c->ns, &why);
  return op_sleep(op, RETRY_MS, err);
}

bool ddl_carry_out(struct operation *op, struct shard *sh, const char *ns, const bson_t *doc, ddl_steps steps,
                   struct error *err) {
  bool ok = op_in_batches(op, carry_on, &(struct carrying){sh, ns, doc, steps}, err);
  ddl_note_stuck(sh->ddl_locks, op, NULL);
  return ok;
}

[[nodiscard]] static bool resume_one(struct operation *op, struct shard *sh, const bson_t *doc, struct error *err) {
  bson_t id;
  struct error refused = {0}; // ignored, because no request waits for the result
  if (!doc_doc(doc, "_id", &id)) return true;
  const char *ns = doc_str(&id, "namespace", ""), *type = doc_str(&id, "operationType", "");
  for (const struct ddl_kind *kind = sh->ddl_kinds; kind->type; kind++)
    if (!strcmp(kind->type, type)) return kind->resume(op, sh, ns, doc, &refused, err);
  log_warn("SHARDING", "Ignoring a DDL operation of an unknown type", "type:s namespace:s", type, ns);
  return true;
}

static struct ddl_scope scope_of(const bson_t *doc) {
  bson_t id;
  return (struct ddl_scope){doc_doc(doc, "_id", &id) ? doc_str(&id, "namespace", "") : "", doc_str(doc, "to", NULL)};
}

// The holders of different locks can find the same rename or dropDatabase, so they take turns under a further lock.
[[nodiscard]] static bool finish_one(struct operation *op, struct shard *sh, const char *ns, const bson_t *doc,
                                     struct error *err) {
  struct ddl_locks *l = sh->ddl_locks;
  const char *name = arena_printf(op->arena, "resumed/%s", ns);
  const bson_t *still;
  bson_value_t id;
  doc_value(doc, "_id", &id);
  if (!ddl_lock_scope(op, l, (struct ddl_scope){.ns = name}, err)) return false;
  bool ok = true;
  if (local_find_id(&sh->node, op->arena, DDL_NS, &id, &still)) {
    ok = ddl_protect(op, sh, err) && migrations_hold(op, sh->migrations, ns, true, err);
    if (ok) {
      ok = resume_one(op, sh, still, err);
      migrations_release(sh->migrations, ns);
    }
  }
  ddl_unlock_scope(l, name);
  return ok;
}

// Invariant: a recorded operation finishes its work on a namespace before a later operation reuses that name. The scope
// of a rename therefore includes its target.
bool ddl_finish_earlier(struct operation *op, struct shard *sh, const char *ns, struct error *err) {
  const bson_t **docs;
  size_t n = local_find(&sh->node, op->arena, DDL_NS, arena_bson(op->arena), NULL, 0, &docs);
  for (size_t i = 0; i < n; i++) {
    struct ddl_scope earlier = scope_of(docs[i]);
    if (ddl_scopes_overlap(earlier, (struct ddl_scope){.ns = ns}) && !finish_one(op, sh, earlier.ns, docs[i], err))
      return error_prefix(err, "An earlier operation on %s is not finished", earlier.ns);
  }
  return true;
}

bool ddl_is_pending(struct arena *a, struct shard *sh, const char *ns) {
  struct ddl_scope scope = {.ns = ns};
  const bson_t **docs;
  size_t n = local_find(&sh->node, a, DDL_NS, arena_bson(a), NULL, 0, &docs);
  for (size_t i = 0; i < n; i++)
    if (ddl_scopes_overlap(scope_of(docs[i]), scope)) return true;
  return ddl_is_running(sh, scope);
}

bool ddl_enter_both(struct operation *op, struct shard *sh, const char *ns, const char *target, struct error *err) {
  if (!ddl_lock_scope(op, sh->ddl_locks, (struct ddl_scope){ns, target}, err)) return false;
  if (migrations_hold(op, sh->migrations, ns, true, err)) {
    if (ddl_finish_earlier(op, sh, ns, err) && (!target || ddl_finish_earlier(op, sh, target, err))) return true;
    migrations_release(sh->migrations, ns);
  }
  ddl_unlock_scope(sh->ddl_locks, ns);
  return false;
}

bool ddl_enter(struct operation *op, struct shard *sh, const char *ns, struct error *err) {
  return ddl_enter_both(op, sh, ns, NULL, err);
}

void ddl_release(struct shard *sh, const char *ns) {
  migrations_release(sh->migrations, ns);
  ddl_unlock_scope(sh->ddl_locks, ns);
}

void ddl_leave(struct shard *sh, const char *ns) {
  ddl_joined_no_more(sh, ns);
  ddl_release(sh, ns);
}

// --- Resuming operations ---

void ddl_restore_blocks(struct shard *sh) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  const bson_t **docs;
  size_t n = local_find(&sh->node, a, DDL_NS, arena_bson(a), NULL, 0, &docs);
  for (size_t i = 0; i < n; i++) {
    bson_t id;
    uint8_t uuid[16];
    if (!doc_doc(docs[i], "_id", &id)) continue;
    const char *ns = doc_str(&id, "namespace", ""), *type = doc_str(&id, "operationType", ""),
               *to = doc_str(docs[i], "to", NULL);
    if (!strcmp(type, "dropDatabase")) {
      metadata_block_database(sh->metadata, ns, true);
    } else if (doc_uuid(docs[i], "uuid", uuid)) {
      const char *owner = ddl_owner(a, type, uuid);
      section_restore(sh, ns, owner, owner, true);
      if (to) section_restore(sh, to, owner, owner, true);
    }
  }
}

struct resumption {
  struct shard *sh;
  const bson_t **docs;
  struct error error; // the last one
};

static void resume_branch(struct operation *op, size_t i, void *ctx) {
  struct resumption *x = ctx;
  struct error err = {0};
  const char *ns = scope_of(x->docs[i]).ns;
  COORDINATED_WORK(op, "change", ns);
  if (ddl_enter(op, x->sh, ns, &err)) // completes the operation
    ddl_leave(x->sh, ns);
  else
    x->error = err;
}

// The operations resume in parallel, because some of them may have to wait for an unavailable shard.
[[nodiscard]] static bool resume_all(struct operation *op, struct shard *sh, struct error *err) {
  struct resumption x = {.sh = sh};
  size_t n = local_find(&sh->node, op->arena, DDL_NS, arena_bson(op->arena), NULL, 0, &x.docs);
  if (n) op_parallel(op, n, resume_branch, &x);
  *err = x.error;
  return !err->code;
}

static void resume(struct operation *op, void *shard) {
  struct shard *sh = shard;
  struct ddl_locks *l = sh->ddl_locks;
  struct error err = {0};
  do {
    l->resume_again = false;
    if (resume_all(op, sh, &err)) continue;
    log_warn("SHARDING", "Failed to resume DDL operations; retrying", "error:e", &err);
    l->resume_again = op_sleep(op, RETRY_MS, &err);
    arena_reset(op->arena);
    err = (struct error){0};
  } while (l->resume_again && op_check(op, &err));
  l->resuming = false;
}

void ddl_resume_soon(struct shard *sh) {
  struct ddl_locks *l = sh->ddl_locks;
  l->resume_again = true;
  if (l->resuming || sh->stopping) return;
  l->resuming = true;
  background_start(sh, "resumeDDL", resume, sh);
}

// --- Requests that were admitted before a block ---

bool ddl_turn_away(struct operation *op, struct shard *sh, const char *db, struct error *err) {
  metadata_invalidate_database(sh->metadata, db);
  struct write *w = write_begin(op, sh->node.repl);
  // Wait for prepared transactions that create collections in the database (common/node/transactions/creations.h).
  if (!write_await_namespace(op, w, db, true, err)) return false;
  change_noop(write_changes(w)); // the no-op follows any entry that those requests have proposed
  return write_commit(op, w, err);
}

// --- the config server ---

bool ddl_tracked_of(struct operation *op, struct shard *sh, const char *db, const bson_t ***docs, size_t *n,
                    struct error *err) {
  bson_t *filter = arena_bson(op->arena);
  // '/' follows '.' in ASCII, so this range covers all names that start with "db.".
  BCON_APPEND(filter, "_id", "{", "$gte", BCON_UTF8(arena_printf(op->arena, "%s.", db)), "$lt",
              BCON_UTF8(arena_printf(op->arena, "%s/", db)), "}");
  return catalog_find(op, sh->config, "collections", filter, NULL, 0, docs, n, err);
}

bool ddl_zones_of(struct operation *op, struct shard *sh, const char *ns, struct tag_type **zones, size_t *n,
                  struct error *err) {
  bson_t *filter = zone_rows_filter(op->arena, ns, false), *sort = arena_bson(op->arena);
  const bson_t **docs;
  BSON_APPEND_INT32(sort, "min", 1);
  if (!catalog_find(op, sh->config, "tags", filter, sort, 0, &docs, n, err)) return false;
  *zones = arena_alloc(op->arena, (*n + 1) * sizeof **zones);
  for (size_t i = 0; i < *n; i++)
    if (!tag_type_parse(op->arena, docs[i], &(*zones)[i], err)) return false;
  return true;
}

bool ddl_refused(const struct error *err) {
  return !error_is_network(err->code) && !error_is_retriable(err->code) && !error_is_interruption(err->code) &&
         err->code != ERR_FailedToSatisfyReadPreference;
}

// --- shards ---

bool ddl_check_target(struct operation *op, struct shard *sh, const char *shard, struct error *err) {
  struct shard_type *shards;
  size_t n;
  if (!shard_registry_all(op, sh->shards, true, &shards, &n, err)) return false;
  for (size_t i = 0; i < n; i++)
    if (!strcmp(shards[i].name, shard))
      return !shards[i].draining ||
             error_set(err, ERR_ShardNotFound, "Shard %s is draining and receives nothing", shard);
  return error_set(err, ERR_ShardNotFound, "Shard %s not found", shard);
}

bool ddl_all_shards(struct operation *op, struct shard *sh, struct shard_list *out, struct error *err) {
  struct shard_type *shards;
  if (!shard_registry_all(op, sh->shards, true, &shards, &out->n, err)) return false;
  out->names = arena_alloc(op->arena, (out->n + 1) * sizeof *out->names);
  for (size_t i = 0; i < out->n; i++) out->names[i] = shards[i].name;
  return true;
}

struct calls {
  struct shard *sh;
  const struct shard_list *shards;
  const bson_t *cmd;
  bool needs_majorities; // see ddl_needs_majorities()
  struct error error;    // the first one
};

static void call_branch(struct operation *op, size_t i, void *ctx) {
  struct calls *c = ctx;
  struct error err = {0};
  shard_wait_begin(op, c->shards->names[i]);
  bool ok = ddl_send_to_shard(op, c->sh, c->shards->names[i], "admin", c->cmd, NULL, &err);
  shard_wait_end(op, !ok);
  if (ok) return;
  if (err.code == ERR_ShardNotFound) return; // a shard that was removed no longer takes part
  // Invariant: a participant's network error is not passed on. The caller would mistake it for a failure of this
  // member, and would retry.
  if (error_is_network(err.code)) err.code = ERR_FailedToSatisfyReadPreference;
  error_prefix(&err, "Failed command %s on shard %s", doc_first_key(c->cmd), c->shards->names[i]);
  if (!c->error.code) c->error = err;
}

bool ddl_call(struct operation *op, struct shard *sh, const struct shard_list *shards, const bson_t *cmd,
              struct error *err) {
  struct calls c = {.sh = sh, .shards = shards, .cmd = cmd};
  if (shards->n) op_parallel(op, shards->n, call_branch, &c);
  if (!c.error.code) return true;
  *err = c.error;
  return false;
}

// Waits for an election, but fails soon if no member of the shard answers.
[[nodiscard]] static bool await_any_member(struct operation *op, struct shard *sh, const char *name,
                                           struct error *err) {
  int64_t end = loop_now_ms(op->loop) + ABSENT_MS;
  struct replica_set *set;
  WAITING(op, member, "a member of shard {on}", .on = name);
  while ((set = shard_registry_get(op, sh->shards, name, err)) && !replica_set_answers(op, set)) {
    if (loop_now_ms(op->loop) >= end)
      return error_set(err, ERR_FailedToSatisfyReadPreference, "no member of it answers%s",
                       replica_set_cause(op->arena, set));
    if (!op_sleep(op, LOOK_MS, err)) return false;
  }
  return set != NULL;
}

// Waits until a majority of a shard has applied a no-op. MongoDB's coordinator writes on every participant, even on one
// that stores nothing of the namespace.
[[nodiscard]] static bool await_majority(struct operation *op, struct shard *sh, const char *name, struct error *err) {
  bson_t *note = arena_bson(op->arena), failure;
  const bson_t *reply;
  BCON_APPEND(note, "appendOplogNote", BCON_INT32(1), "data", "{", "reason", "a DDL command needs a majority", "}",
              "writeConcern", "{", "w", "majority", "}");
  // A shard that rejects the no-op, for example because its disk is full, must not prevent a drop.
  if (!peer_call(op, sh, name, "admin", note, 0, true, &reply, err))
    return !peer_is_unavailable(err) && op_check(op, err);
  return !doc_doc(reply, "writeConcernError", &failure) ||
         error_set(err, ERR_WriteConcernFailed, "%s", doc_str(&failure, "errmsg", ""));
}

static void answer_branch(struct operation *op, size_t i, void *ctx) {
  struct calls *c = ctx;
  struct error err = {0};
  const char *name = c->shards->names[i];
  shard_wait_begin(op, name);
  bool needs_majority = c->needs_majorities && strcmp(name, c->sh->name) != 0;
  bool answered = await_any_member(op, c->sh, name, &err) &&
                  (needs_majority ? await_majority(op, c->sh, name, &err)
                                  : peer_call(op, c->sh, name, "admin", c->cmd, ANSWER_MS, true, NULL, &err));
  shard_wait_end(op, !answered);
  if (answered || err.code == ERR_ShardNotFound) return;
  error_prefix(&err, "Shard %s", name);
  if (!c->error.code) c->error = err;
}

bool ddl_check_answers(struct operation *op, struct shard *sh, const struct shard_list *shards, struct error *err) {
  bson_t *ping = doc_of_int32(op->arena, "ping", 1);
  struct calls c = {.sh = sh, .shards = shards, .cmd = ping, .needs_majorities = ddl_needs_majorities(op, sh)};
  if (shards->n) op_parallel(op, shards->n, answer_branch, &c);
  if (!c.error.code) return true;
  return op_check(op, err) && error_set(err, ERR_FailedToSatisfyReadPreference,
                                        "Nothing was changed: a participating shard does not answer :: caused "
                                        "by :: %s",
                                        c.error.message);
}

bool ddl_block(struct operation *op, struct shard *sh, const struct shard_list *shards, const char *ns,
               const char *owner, bool block, struct error *err) {
  bson_t *cmd = ARENA_BCON(op->arena, "_shardsvrParticipantBlock", BCON_UTF8(ns), "blockType",
                           BCON_UTF8(block ? "ReadsAndWrites" : "Unblock"), "reason", BCON_UTF8(owner));
  append_majority(cmd);
  return ddl_call(op, sh, shards, cmd, err);
}
