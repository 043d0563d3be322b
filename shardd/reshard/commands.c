// The commands that routers send to a database's primary shard to change a shard key. This file also implements the two
// changes that copy no documents. Start at change_command().
#include <string.h>

#include "common/bson/doc.h"
#include "common/node/catalog/ddl_retries.h"
#include "shardd/change_log.h"
#include "shardd/ddl/ddl_run.h"
#include "shardd/metadata/version_check.h"
#include "shardd/reshard/redistribute.h"
#include "shardd/reshard/switch.h"

// --- refineCollectionShardKey and untrackUnshardedCollection ---

[[nodiscard]] static bool refine_attempt(struct operation *op, struct lead *co, struct error *err) {
  struct arena *a = op->arena;
  struct shard_key key;
  bson_t pattern, *outcome = arena_bson(a);
  if (!co->routing->tracked && !ddl_namespace(co->sh->node.store, co->r->ns))
    return error_set(err, ERR_NamespaceNotFound, "Collection %s does not exist", co->r->ns);
  if (!reshard_check_sharded(co, err) || !request_required_doc(co->r, "key", &pattern, err) ||
      !shard_key_parse(a, &pattern, &key, err))
    return false;
  const struct shard_key *old = chunk_map_key(co->routing->chunks);
  if (!shard_key_leads(old, key.pattern))
    return error_set(err, ERR_InvalidOptions,
                     "refineCollectionShardKey shard key %s does not extend the current shard key %s",
                     doc_text(a, key.pattern), doc_text(a, old->pattern));
  if (key.n == old->n) return true;
  BSON_APPEND_DOCUMENT(outcome, "shardKey", key.pattern);
  reshard_append_event(co, co->command, key.pattern, NULL, outcome);
  return reshard_begin_attempt(op, co, key.pattern, err) && reshard_send_step(op, co, "indexOrphans", NULL, err) &&
         switch_over(op, co, reshard_commit_command(a, co, "_configsvrCommitRefineCollectionShardKey", key.pattern),
                     outcome, err);
}

[[nodiscard]] static bool untrack_attempt(struct operation *op, struct lead *co, struct error *err) {
  const struct routing *r = co->routing;
  bson_t *commit = arena_bson(op->arena), *outcome = arena_bson(op->arena);
  if (!r->tracked) return true;
  if (!r->collection.unsplittable)
    return error_set(err, ERR_InvalidNamespace, "Collection %s must not be sharded", r->ns);
  if (!chunk_map_shard_count(r->chunks, co->sh->name))
    return error_set(err, ERR_OperationFailed,
                     "%s must be on its database's primary shard; use moveCollection to move it to %s", r->ns,
                     co->sh->name);
  BSON_APPEND_UTF8(commit, "_configsvrCommitDropCollection", r->ns);
  doc_append_uuid(commit, "uuid", r->collection.uuid);
  BSON_APPEND_BOOL(commit, "keepZones", true);
  BSON_APPEND_UTF8(outcome, "onlyOn", co->sh->name);
  if (!reshard_begin_attempt(op, co, NULL, err) || !switch_over(op, co, commit, outcome, err)) return false;
  log_change_soon(op, co->sh, "untrackUnshardedCollection.end", r->ns, arena_bson(op->arena));
  return true;
}

// --- starting a change ---

[[nodiscard]] static bool coordinate_change(struct request *r, bson_t *reply, struct error *err) {
  if (!strcmp(r->name, "_shardsvrReshardCollection"))
    return reshard_coordinate(r, "reshardCollection", reshard_attempt, err);
  if (!strcmp(r->name, "_shardsvrUnshardCollection"))
    return reshard_coordinate(r, "unshardCollection", unshard_attempt, err);
  if (!strcmp(r->name, "_shardsvrRefineCollectionShardKey"))
    return reshard_coordinate(r, "refineCollectionShardKey", refine_attempt, err);
  return reshard_coordinate(r, "untrackUnshardedCollection", untrack_attempt, err);
}

// A client's reshardingUUID identifies the retries of its command, so it replaces the router's clientOperationKey.
[[nodiscard]] static bool change_command(struct request *r, bson_t *reply, struct error *err) {
  if (doc_has(r->body, "reshardingUUID")) {
    bson_t *body = arena_bson(r->op->arena);
    uint8_t key[16];
    if (!doc_uuid(r->body, "reshardingUUID", key))
      return error_set(err, ERR_TypeMismatch, "reshardingUUID must be a UUID");
    bson_copy_to_excluding_noinit(r->body, body, "clientOperationKey", NULL);
    doc_append_uuid(body, "clientOperationKey", key);
    r->body = body;
  }
  if (!shard_require_identity(shard_of(r), err) || !request_needs_collection(r, err)) return false;
  // A different change is rejected at once, instead of waiting for one whose client has left.
  bool is_repeated =
      ddl_would_join(r) || done_before(&shard_of(r)->node, r->op->arena, r->body, arena_bson(r->op->arena));
  // An abandoned change is about to end, and the client's retry must wait for that.
  const struct lead *other = reshard_find_coordinator(shard_of(r), r->ns);
  bool is_ending = other && ddl_is_abandoned(other->r->op, shard_of(r));
  return (is_repeated || is_ending || reshard_check_none_running(shard_of(r), r->ns, err)) &&
         ddl_coordinate(r, (struct ddl_scope){.ns = r->ns}, coordinate_change, reply, err);
}

// --- commands for a running change ---

// Returns the coordinator that runs `command` on the request's collection. Fails with NULL if there is none.
[[nodiscard]] static struct lead *find_running(struct request *r, const char *command, struct error *err) {
  struct shard *sh = shard_of(r);
  struct routing *routing;
  if (!request_needs_collection(r, err) || !version_check_database(r->op, sh, r, r->db, err)) return NULL;
  struct lead *co = reshard_find_coordinator(sh, r->ns);
  if (co && !strcmp(co->command, command)) return co;
  if (!metadata_load(r->op, sh->metadata, r->ns, &routing, err)) return NULL;
  error_set(err, routing->tracked ? ERR_NoSuchReshardCollection : ERR_NamespaceNotFound, "No %s of %s is in progress",
            command, r->ns);
  routing_unref(routing);
  return NULL;
}

// Requests the abort, and waits until the coordinator has finished. A decided change cannot be aborted (rule S4).
[[nodiscard]] static bool abort_running(struct request *r, const char *command, struct error *err) {
  struct shard *sh = shard_of(r);
  struct lead *co = find_running(r, command, err);
  if (!co) return false;
  if (co->decided)
    return error_set(err, ERR_ReshardCollectionCommitted, "%s of %s is committing and can no longer be aborted",
                     command, r->ns);
  for (co->aborted = true; co && co->aborted; co = reshard_find_coordinator(sh, r->ns))
    if (!event_wait(r->op, &sh->changed, err)) return false;
  return true;
}

[[nodiscard]] static bool abort_reshard(struct request *r, bson_t *reply, struct error *err) {
  return abort_running(r, "reshardCollection", err);
}

[[nodiscard]] static bool abort_unshard(struct request *r, bson_t *reply, struct error *err) {
  return abort_running(r, "unshardCollection", err);
}

// Makes the coordinator block writes without waiting for a small backlog.
[[nodiscard]] static bool commit_reshard(struct request *r, bson_t *reply, struct error *err) {
  struct lead *co = find_running(r, "reshardCollection", err);
  if (co) co->commit_requested = true;
  return co != NULL;
}

// Only checks that no resharding is running, because the janitor cleans up automatically (janitor.h).
[[nodiscard]] static bool clean_up(struct request *r, bson_t *reply, struct error *err) {
  if (!find_running(r, "reshardCollection", err)) return err->code == ERR_NoSuchReshardCollection;
  return error_set(err, ERR_ReshardCollectionInProgress,
                   "%s is being resharded; use abortReshardCollection to cancel the resharding", r->ns);
}

// Succeeds if this shard still coordinates the attempt. The janitors of the participants send this query.
[[nodiscard]] static bool check_attempt_running(struct request *r, bson_t *reply, struct error *err) {
  uint8_t id[16];
  if (!doc_uuid(r->body, r->name, id)) return error_set(err, ERR_BadValue, "%s requires a UUID", r->name);
  for (const struct lead *co = shard_of(r)->leads; co; co = co->next)
    if (!memcmp(co->id, id, sizeof id)) return true;
  return error_set(err, ERR_NoSuchReshardCollection, "This attempt to change a shard key has ended");
}

enum { INTERNAL = CMD_WRITE | CMD_INTERNAL };

const struct command shardd_reshard_commands[] = {
    {"_shardsvrReshardCollection", NULL, INTERNAL, change_command, "Redistributes a collection by a new shard key."},
    {"_shardsvrUnshardCollection", NULL, INTERNAL, change_command, "Moves a sharded collection to one shard."},
    {"_shardsvrRefineCollectionShardKey", NULL, INTERNAL, change_command, "Adds fields to a shard key."},
    {"_shardsvrUntrackUnshardedCollection", NULL, INTERNAL, change_command,
     "Removes an unsharded collection from the config server's metadata."},
    {"_shardsvrAbortReshardCollection", NULL, INTERNAL, abort_reshard, "Aborts an undecided resharding."},
    {"_shardsvrAbortUnshardCollection", NULL, INTERNAL, abort_unshard, "Aborts an undecided unsharding."},
    {"_shardsvrCommitReshardCollection", NULL, INTERNAL, commit_reshard,
     "Makes a resharding block writes without catching up first."},
    {"_shardsvrCleanupReshardCollection", NULL, INTERNAL, clean_up, "Checks that no resharding is running."},
    {"_shardsvrReshardIsLed", NULL, INTERNAL | CMD_ADMIN_ONLY, check_attempt_running,
     "Checks that an attempt to change a shard key is still running."},
    {0},
};
