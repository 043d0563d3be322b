// What routers ask of a database's primary shard about shard keys; and the two changes that copy nothing.
#include <string.h>

#include "common/bson/doc.h"
#include "shardd/change_log.h"
#include "shardd/ddl/ddl_run.h"
#include "shardd/metadata/version_check.h"
#include "shardd/reshard/redistribute.h"
#include "shardd/reshard/switch.h"

// --- refining, untracking ---

static bool refine_attempt(struct operation *op, struct lead *l, struct error *err) {
  struct arena *a = op->arena;
  struct shard_key key;
  bson_t pattern, *outcome = arena_bson(a);
  if (!l->routing->tracked && !ddl_namespace(l->sh->node.store, l->r->ns))
    return error_set(err, ERR_NamespaceNotFound, "Collection %s does not exist", l->r->ns);
  if (!lead_check_sharded(l, err) || !request_required_doc(l->r, "key", &pattern, err) ||
      !shard_key_parse(a, &pattern, &key, err))
    return false;
  const struct shard_key *old = chunk_map_key(l->routing->chunks);
  if (!shard_key_leads(old, key.pattern))
    return error_set(err, ERR_InvalidOptions,
                     "refineCollectionShardKey shard key %s does not extend the current shard key %s",
                     doc_text(a, key.pattern), doc_text(a, old->pattern));
  if (key.n == old->n) return true;
  BSON_APPEND_DOCUMENT(outcome, "shardKey", key.pattern);
  lead_event(l, l->command, key.pattern, NULL, outcome);
  return lead_begin(op, l, key.pattern, err) && lead_step(op, l, "indexOrphans", NULL, err) &&
         switch_over(op, l, lead_commit(a, l, "_configsvrCommitRefineCollectionShardKey", key.pattern), outcome, err);
}

static bool untrack_attempt(struct operation *op, struct lead *l, struct error *err) {
  const struct routing *r = l->routing;
  bson_t *commit = arena_bson(op->arena), *outcome = arena_bson(op->arena);
  if (!r->tracked) return true;
  if (!r->collection.unsplittable)
    return error_set(err, ERR_InvalidNamespace, "Collection %s must not be sharded", r->ns);
  if (!chunk_map_shard_count(r->chunks, l->sh->name))
    return error_set(err, ERR_OperationFailed,
                     "%s must be on its database's primary shard: moveCollection takes it to %s", r->ns, l->sh->name);
  BSON_APPEND_UTF8(commit, "_configsvrCommitDropCollection", r->ns);
  doc_append_uuid(commit, "uuid", r->collection.uuid);
  BSON_APPEND_BOOL(commit, "keepZones", true);
  BSON_APPEND_UTF8(outcome, "onlyOn", l->sh->name);
  if (!lead_begin(op, l, NULL, err) || !switch_over(op, l, commit, outcome, err)) return false;
  log_change_soon(op, l->sh, "untrackUnshardedCollection.end", r->ns, arena_bson(op->arena));
  return true;
}

// --- all four ---

static bool lead_change(struct request *r, bson_t *reply, struct error *err) {
  if (!strcmp(r->name, "_shardsvrReshardCollection")) return lead_run(r, "reshardCollection", reshard_attempt, err);
  if (!strcmp(r->name, "_shardsvrUnshardCollection")) return lead_run(r, "unshardCollection", unshard_attempt, err);
  if (!strcmp(r->name, "_shardsvrRefineCollectionShardKey"))
    return lead_run(r, "refineCollectionShardKey", refine_attempt, err);
  return lead_run(r, "untrackUnshardedCollection", untrack_attempt, err);
}

// With a reshardingUUID the client says itself which commands are one: it takes the place of the router's key.
static bool change(struct request *r, bson_t *reply, struct error *err) {
  if (doc_has(r->body, "reshardingUUID")) {
    bson_t *body = arena_bson(r->op->arena);
    uint8_t key[16];
    if (!doc_uuid(r->body, "reshardingUUID", key))
      return error_set(err, ERR_TypeMismatch, "reshardingUUID must be a UUID");
    bson_copy_to_excluding_noinit(r->body, body, "clientOperationKey", NULL);
    doc_append_uuid(body, "clientOperationKey", key);
    r->body = body;
  }
  return shard_require_identity(shard_of(r), err) && request_needs_collection(r, err) &&
         ddl_run(r, lead_change, reply, err);
}

// --- one that runs ---

// NULL: err.
static struct lead *running(struct request *r, const char *command, struct error *err) {
  struct shard *sh = shard_of(r);
  struct routing *routing;
  if (!request_needs_collection(r, err) || !version_check_database(r->op, sh, r, r->db, err)) return NULL;
  struct lead *l = lead_of(sh, r->ns);
  if (l && !strcmp(l->command, command)) return l;
  if (!metadata_load(r->op, sh->metadata, r->ns, &routing, err)) return NULL;
  error_set(err, routing->tracked ? ERR_NoSuchReshardCollection : ERR_NamespaceNotFound, "No %s of %s is in progress",
            command, r->ns);
  routing_unref(routing);
  return NULL;
}

static bool abort_running(struct request *r, const char *command, struct error *err) {
  struct shard *sh = shard_of(r);
  struct lead *l = running(r, command, err);
  if (!l) return false;
  if (l->decided)
    return error_set(err, ERR_ReshardCollectionCommitted, "%s of %s is decided and cannot be aborted", command, r->ns);
  for (l->aborted = true; l && l->aborted; l = lead_of(sh, r->ns))
    if (!event_wait(r->op, &sh->changed, err)) return false;
  return true;
}

static bool abort_reshard(struct request *r, bson_t *reply, struct error *err) {
  return abort_running(r, "reshardCollection", err);
}

static bool abort_unshard(struct request *r, bson_t *reply, struct error *err) {
  return abort_running(r, "unshardCollection", err);
}

static bool hurry(struct request *r, bson_t *reply, struct error *err) {
  struct lead *l = running(r, "reshardCollection", err);
  if (l) l->hurried = true;
  return l != NULL;
}

// The janitor does it unasked.
static bool clean_up(struct request *r, bson_t *reply, struct error *err) {
  if (!running(r, "reshardCollection", err)) return err->code == ERR_NoSuchReshardCollection;
  return error_set(err, ERR_ReshardCollectionInProgress,
                   "%s is being resharded; use abortReshardCollection to cancel the resharding", r->ns);
}

static bool is_led(struct request *r, bson_t *reply, struct error *err) {
  uint8_t id[16];
  if (!doc_uuid(r->body, r->name, id)) return error_set(err, ERR_BadValue, "%s needs a UUID", r->name);
  for (const struct lead *l = shard_of(r)->leads; l; l = l->next)
    if (!memcmp(l->id, id, sizeof id)) return true;
  return error_set(err, ERR_NoSuchReshardCollection, "This attempt is over");
}

enum { INTERNAL = CMD_WRITE | CMD_INTERNAL };

const struct command shardd_reshard_commands[] = {
    {"_shardsvrReshardCollection", NULL, INTERNAL, change, "Distributes a collection anew."},
    {"_shardsvrUnshardCollection", NULL, INTERNAL, change, "Brings a sharded collection to one shard."},
    {"_shardsvrRefineCollectionShardKey", NULL, INTERNAL, change, "Adds fields to a shard key."},
    {"_shardsvrUntrackUnshardedCollection", NULL, INTERNAL, change,
     "Lets the config server forget an unsharded collection."},
    {"_shardsvrAbortReshardCollection", NULL, INTERNAL, abort_reshard, "Ends a resharding that is not decided."},
    {"_shardsvrAbortUnshardCollection", NULL, INTERNAL, abort_unshard, "Ends an unsharding that is not decided."},
    {"_shardsvrCommitReshardCollection", NULL, INTERNAL, hurry,
     "Lets a resharding block writes without catching up first."},
    {"_shardsvrCleanupReshardCollection", NULL, INTERNAL, clean_up, "Tells whether a resharding is over."},
    {"_shardsvrReshardIsLed", NULL, INTERNAL | CMD_ADMIN_ONLY, is_led,
     "Tells whether a change of a shard key goes on."},
    {0},
};
