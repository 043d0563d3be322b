// createIndexes, dropIndexes and collMod on a tracked collection. The database's primary shard coordinates them:
// 1. It logs a coordinator document under the DDL lock, so every shard sees these commands in the same order.
// 2. Each shard with chunks runs the command with its shard version. This round is repeated as long as a shard reports
//    that its version has changed.
// 3. One log entry removes the document and stores the shards' replies for the router.
// At that point, new indexes are only declared. The router waits for their builds, and the lock is not held meanwhile.
//
// Invariant: after a round in which no version was stale, every owner has the change and keeps it. The change aborts a
// migration that its donor had already begun, and only a recipient without chunks adopts the donor's definition. This
// also holds for a cached routing table, because the first migration after it was loaded has changed its donor's
// version. The command therefore needs no majority of the config servers if the table is cached.
#include <string.h>

#include "common/bson/doc.h"
#include "common/node/catalog/ddl_retries.h"
#include "common/node/commands.h"
#include "common/service/faults/fail_points.h"
#include "common/sharding/catalog_scan.h"
#include "proto/reply.h"
#include "shardd/ddl/ddl_coordinator.h"
#include "shardd/ddl/ddl_run.h"
#include "shardd/ddl/ddl_send.h"
#include "shardd/metadata/version_check.h"

enum { ROUNDS = 10 }; // the rounds that run without a pause; further rounds follow after a delay

static bool is_final(const struct error *err) {
  return ddl_refused(err) && !error_is_stale(err->code) && err->code != ERR_ShardNotFound;
}

// --- The participant ---

// Applies the change on this shard. A final error is returned as a successful reply with the field `refusal`, so that
// it is stored like any other reply. Otherwise a delayed copy of the request could take effect after later commands.
[[nodiscard]] static bool change_here(struct request *r, bson_t *reply, struct error *err) {
  struct request inner;
  bson_t command, *refusal = arena_bson(r->op->arena);
  if (!request_required_doc(r, "command", &command, err) ||
      !fail_point_pause(r->op, FAIL_hangBeforeChangeOfDefinition, err) ||
      !request_detached(&inner, r->op, r->daemon, r->command, r->db, &command, err))
    return false;
  if (doc_has(&command, "createIndexes") ? declare_indexes_run(&inner, reply, err)
      : doc_has(&command, "collMod")     ? coll_mod_run(&inner, reply, err)
                                         : drop_indexes_run(&inner, reply, err))
    return true;
  if (!is_final(err)) return false;
  reply_error(refusal, err);
  return BSON_APPEND_DOCUMENT(reply, "refusal", refusal);
}

[[nodiscard]] static bool participant(struct request *r, bson_t *reply, struct error *err) {
  return ddl_run(r, change_here, reply, err);
}

// --- step 2 ---

struct answer {
  const char *shard;
  const bson_t *reply; // includes the field `ok`
};

struct redefinition {
  struct shard *sh;
  const char *ns;
  bson_t command;
  uint8_t key[16];
  struct answer *answers; // one for each shard, collected over all rounds
  size_t n, cap;

  // The state of the current round:
  struct routing *routing;
  struct shard_list shards;
  struct error error; // the reason why another round is needed
};

// Selects the shards with chunks. collMod also goes to the primary shard, because listCollections reads the options
// there.
[[nodiscard]] static bool find_shards(struct operation *op, struct redefinition *c, bool reload, struct error *err) {
  struct shard_type *all;
  size_t n, chunks = 0;
  if (!shard_registry_all(op, c->sh->shards, reload, &all, &n, err)) return false;
  c->shards = (struct shard_list){.names = arena_alloc(op->arena, (n + 1) * sizeof *c->shards.names)};
  for (size_t i = 0; i < n; i++) {
    size_t has = chunk_map_shard_count(c->routing->chunks, all[i].name);
    if (has || (doc_has(&c->command, "collMod") && !strcmp(all[i].name, c->sh->name)))
      c->shards.names[c->shards.n++] = all[i].name;
    chunks += has;
  }
  return chunks == chunk_map_count(c->routing->chunks) ||
         error_set(err, ERR_StaleEpoch, "A shard of %s was removed meanwhile", c->ns);
}

// Sets c->routing, which the caller must release after a success, and c->shards if the collection is tracked.
[[nodiscard]] static bool locate(struct operation *op, struct redefinition *c, bool prefers_cache, struct error *err) {
  const struct ns_metadata *cached = prefers_cache ? metadata_find_ns(c->sh->metadata, c->ns) : NULL;
  struct error ignored;
  if (cached && cached->routing && cached->routing->tracked) {
    c->routing = routing_ref(cached->routing);
    if (find_shards(op, c, false, &ignored)) return true;
    routing_unref(c->routing);
  }
  if (!metadata_load(op, c->sh->metadata, c->ns, &c->routing, err)) return false;
  if (!c->routing->tracked || find_shards(op, c, true, err)) return true;
  routing_unref(c->routing);
  return false;
}

// Builds a participant's command. Its operation key depends on the shard's major version, so the shard runs it once for
// each version. That is necessary because a migration may have brought the old definition back.
static const bson_t *command_for(struct arena *a, const struct redefinition *c, const char *shard) {
  struct chunk_version version = chunk_map_shard_version(c->routing->chunks, shard);
  bson_t *cmd = arena_bson(a), *inner = arena_bson(a);
  uint8_t key[16];
  memcpy(key, c->key, sizeof key);
  for (size_t i = 0; i < sizeof version.major; i++) key[i] ^= (uint8_t)(~version.major >> (8 * i));
  bson_concat(inner, &c->command);
  chunk_version_append(inner, "shardVersion", &version);
  doc_append_uuid(inner, "clientOperationKey", key);
  BSON_APPEND_INT32(cmd, "_shardsvrChangeDefinitionParticipant", 1);
  BSON_APPEND_DOCUMENT(cmd, "command", inner);
  doc_append_uuid(cmd, "clientOperationKey", key);
  return cmd;
}

static bool went_well(const bson_t *reply) {
  return doc_bool(reply, "ok", false);
}

// Records a shard's reply. The first success is kept, because it describes the change and later rounds find nothing to
// do. A later reply replaces it only if it reports new index builds.
static void note_answer(struct arena *a, struct redefinition *c, const char *shard, const bson_t *reply) {
  size_t i = 0;
  while (i < c->n && strcmp(c->answers[i].shard, shard) != 0) i++;
  if (i < c->n && went_well(c->answers[i].reply) && !doc_has(reply, "builds")) return;
  if (i == c->n) c->answers = arena_grow(a, c->answers, c->n++, &c->cap, sizeof *c->answers);
  c->answers[i] = (struct answer){shard, doc_copy(a, reply)};
}

static void ask_one(struct operation *op, size_t i, void *change) {
  struct redefinition *c = change;
  struct arena *a = op->arena;
  const char *shard = c->shards.names[i];
  const bson_t *reply;
  bson_t refusal, *failure = arena_bson(a);
  struct error err = {0};
  if (ddl_send_to_shard(op, c->sh, shard, namespace_database(a, c->ns), command_for(a, c, shard), &reply, &err)) {
    if (doc_doc(reply, "refusal", &refusal)) reply = &refusal;
  } else if (is_final(&err)) {
    reply_error(failure, &err);
    reply = failure;
  } else {
    error_set(&c->error, err.code, "Shard %s :: caused by :: %s", shard, err.message);
    return;
  }
  // Ignore the reply of a shard without chunks, because its indexes may be outdated.
  if (chunk_map_shard_count(c->routing->chunks, shard)) note_answer(a, c, shard, reply);
}

[[nodiscard]] static bool run_round(struct operation *op, struct redefinition *c, bool is_first, struct error *err) {
  if (!locate(op, c, is_first, err)) return false;
  c->error.code = 0;
  if (c->routing->tracked) op_parallel(op, c->shards.n, ask_one, c);
  routing_unref(c->routing);
  if (c->error.code) *err = c->error;
  return !c->error.code;
}

// --- The coordinator ---

// Collects the shards' replies. If any shard has dropped the index, IndexNotFound from the others is omitted, because
// they may have received their first range from that shard after its drop.
static const bson_t *reply_of(struct arena *a, const struct redefinition *c) {
  bson_t *reply = arena_bson(a), answers;
  bool dropped = false;
  for (size_t i = 0; i < c->n; i++) dropped |= doc_has(c->answers[i].reply, "nIndexesWas");
  BSON_APPEND_DOCUMENT_BEGIN(reply, "answers", &answers);
  for (size_t i = 0; i < c->n; i++)
    if (!dropped || doc_i64(c->answers[i].reply, "code", 0) != ERR_IndexNotFound)
      BSON_APPEND_DOCUMENT(&answers, c->answers[i].shard, c->answers[i].reply);
  bson_append_document_end(reply, &answers);
  return reply;
}

bool ddl_resume_definition(struct operation *op, struct shard *sh, const char *ns, const bson_t *doc,
                           struct error *refused, struct error *err) {
  struct redefinition c = {.sh = sh, .ns = ns};
  if (!doc_doc(doc, "command", &c.command) || !done_key(doc, c.key)) return true;
  for (int round = 1; !run_round(op, &c, round == 1 && !catalog_has_majority(op, sh->config), err); round++)
    if (!(error_is_stale(err->code) || err->code == ERR_ShardNotFound) || round == ROUNDS) return false;
  return ddl_forget_answering(op, sh, doc, reply_of(op->arena, &c), err);
}

[[nodiscard]] static bool discard_step(struct operation *op, struct shard *sh, const char *ns, const bson_t *doc,
                                       struct error *refused, struct error *err) {
  return ddl_discard(op, sh, ns, DEFINITION_CHANGE, err);
}

[[nodiscard]] static bool lead_entered(struct request *r, struct error *err) {
  struct operation *op = r->op;
  struct redefinition c = {.sh = shard_of(r), .ns = r->ns};
  if (done_before(&c.sh->node, op->arena, r->body, arena_bson(op->arena))) return true;
  if (!done_key(r->body, c.key)) return error_set(err, ERR_NoSuchKey, "Missing required field 'clientOperationKey'");
  if (!request_required_doc(r, "command", &c.command, err) || !version_check_database(op, c.sh, r, r->db, err) ||
      !locate(op, &c, !catalog_has_majority(op, c.sh->config), err))
    return false;
  bool ok = c.routing->tracked || error_set(err, ERR_StaleEpoch, "%s is not tracked any more", c.ns);
  routing_unref(c.routing);
  bson_t *doc = ddl_document(op->arena, c.ns, DEFINITION_CHANGE);
  BSON_APPEND_DOCUMENT(doc, "command", &c.command);
  ddl_append_key(doc, r);
  if (!ok || !ddl_check_answers(op, c.sh, &c.shards, err) || !ddl_remember(op, c.sh, doc, err)) return false;
  // The decision follows the record, so that a command which has timed out for lack of a majority is abandoned.
  if (ddl_decide(op, c.sh, err)) return ddl_carry_out(op, c.sh, c.ns, doc, ddl_resume_definition, err);
  struct error ignored = {0}; // If this member steps down, the next primary discards the record.
  (void)ddl_carry_out(op, c.sh, c.ns, doc, discard_step, &ignored);
  return false;
}

// Takes the DDL lock without ddl_enter(), which would abort migrations. Applications request their existing indexes at
// every start, and such a request must not abort a migration.
[[nodiscard]] static bool lead(struct request *r, bson_t *reply, struct error *err) {
  struct shard *sh = shard_of(r);
  if (!ddl_lock_scope(r->op, sh->ddl_locks, (struct ddl_scope){.ns = r->ns}, err)) return false;
  bool ok = ddl_finish_earlier(r->op, sh, r->ns, err) && lead_entered(r, err);
  if (ok) (void)done_before(&sh->node, r->op->arena, r->body, reply);
  ddl_unlock_scope(sh->ddl_locks, r->ns);
  return ok;
}

[[nodiscard]] static bool change_definition(struct request *r, bson_t *reply, struct error *err) {
  return shard_require_identity(shard_of(r), err) && request_needs_collection(r, err) &&
         ddl_coordinate(r, (struct ddl_scope){.ns = r->ns}, lead, reply, err);
}

// A router may confirm existing indexes without a coordinator only if no earlier command can still change them (rule F2).
[[nodiscard]] static bool check_no_ddl(struct request *r, bson_t *reply, struct error *err) {
  struct shard *sh = shard_of(r);
  if (!request_needs_collection(r, err) || !version_check_database(r->op, sh, r, r->db, err)) return false;
  if (!repl_in_office(sh->node.repl)) return error_set(err, ERR_NotWritablePrimary, "not primary");
  return !ddl_is_pending(r->op->arena, sh, r->ns) ||
         error_set(err, ERR_ConflictingOperationInProgress, "A DDL operation on %s is in progress", r->ns);
}

const struct command shardd_definition_commands[] = {
    {"_shardsvrCheckNoDDL", NULL, CMD_INTERNAL, check_no_ddl,
     "Checks that no DDL operation on a collection is in progress."},
    {"_shardsvrChangeDefinition", NULL, CMD_WRITE | CMD_INTERNAL, change_definition,
     "Changes indexes or options of a collection on all of its shards."},
    {"_shardsvrChangeDefinitionParticipant", NULL, CMD_WRITE | CMD_INTERNAL, participant,
     "Changes indexes or options of a collection here."},
    {"_shardsvrAwaitDefinition", NULL, CMD_WRITE | CMD_INTERNAL, await_definition_run,
     "Waits for the index builds and the write concern of such a change."},
    {0},
};
