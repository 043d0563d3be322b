// renameCollection, which the source database's primary shard coordinates. Each step is idempotent, and braces mark one
// log entry.
// 1. {coordinator document}
// 2. Every shard blocks both namespaces.
// 3. The earlier checks are repeated, and every shard runs its own. If one fails, the rename continues at step 7.
// 4. {coordinator document, decided} An abandoned rename continues at step 7 instead (rule F2 of ddl_run.h).
// 5. The config server gives a tracked source its new name and a new epoch, and removes the target's metadata.
// 6. Every shard renames its part of the source, and drops its part of the target in the same entry.
// 7. Every shard unblocks both namespaces.
// 8. {coordinator document removed}
//
// Invariant: a reader of the target sees either all of its old documents (before step 2) or all of the new ones (after
// step 7). Requests wait between those steps, and afterwards the shards reject any request with the old version.
#include <string.h>

#include "common/bson/doc.h"
#include "common/node/catalog/ddl_retries.h"
#include "common/node/catalog/expected_uuid.h"
#include "common/node/catalog/rename_condition.h"
#include "common/store/catalog/description.h"
#include "shardd/change_log.h"
#include "shardd/ddl/ddl_coordinator.h"
#include "shardd/ddl/ddl_run.h"
#include "shardd/ddl/ddl_send.h"
#include "shardd/ddl/retry_records.h"
#include "shardd/metadata/version_check.h"

#define RENAME "renameCollection"

// --- Looking up the source and the target ---

struct found {
  bool exists, tracked, sharded, is_view;
  uint8_t uuid[16];
  const char *owner; // the shard that stores the collection, or would store it, if it is not sharded
};

[[nodiscard]] static bool look_up(struct operation *op, struct shard *sh, const char *ns, struct found *out,
                                  struct error *err) {
  struct routing *r;
  *out = (struct found){.is_view = store_view(sh->node.store, ns) != NULL};
  if (out->is_view) return true;
  if (!metadata_load(op, sh->metadata, ns, &r, err)) return false;
  const struct collection *c = store_collection(sh->node.store, ns);
  *out = (struct found){
      .exists = r->tracked || c, .tracked = r->tracked, .sharded = r->tracked && !r->collection.unsplittable};
  if (out->exists) memcpy(out->uuid, r->tracked ? r->collection.uuid : c->uuid, sizeof out->uuid);
  out->owner = sh->name;
  if (r->tracked) {
    struct chunk first;
    const bson_t *min = shard_key_global_min(chunk_map_key(r->chunks), op->arena);
    chunk_map_find(r->chunks, bound_point(op->arena, min), &first);
    out->owner = arena_strdup(op->arena, first.shard);
  }
  routing_unref(r);
  return true;
}

[[nodiscard]] static bool check_names(const struct found *source, const struct found *target, const char *from,
                                      bool drop_target, struct error *err) {
  if (source->is_view)
    return error_set(err, ERR_CommandNotSupportedOnView, "Can't rename source collection `%s` because it is a view.",
                     from);
  if (target->is_view) return error_set(err, ERR_NamespaceExists, "a view already exists with that name");
  if (!source->exists) return error_set(err, ERR_NamespaceNotFound, "Source collection %s does not exist", from);
  return !target->exists || drop_target || error_set(err, ERR_NamespaceExists, "target namespace exists");
}

[[nodiscard]] static bool check_uuid(struct operation *op, struct shard *sh, const bson_t *command, const char *field,
                                     const char *ns, const struct found *found, struct error *err) {
  return expected_uuid_check(op->arena, sh->node.store, command, field, ns, found->exists ? found->uuid : NULL, err);
}

// --- the steps ---

[[nodiscard]] static bool tell_config(struct operation *op, struct shard *sh, const char *from, const char *to,
                                      const uint8_t uuid[16], const bson_t *doc, struct error *err) {
  uint8_t target[16];
  bson_t *cmd = doc_of_int32(op->arena, "_configsvrCommitRenameCollection", 1);
  BSON_APPEND_UTF8(cmd, "from", from);
  BSON_APPEND_UTF8(cmd, "to", to);
  doc_append_uuid(cmd, "uuid", uuid);
  BSON_APPEND_BOOL(cmd, "dropTarget", true);
  if (doc_uuid(doc, "targetUUID", target)) doc_append_uuid(cmd, "targetUUID", target);
  append_majority(cmd);
  return ddl_send_to_config(op, sh, cmd, NULL, err);
}

[[nodiscard]] static bool rename_on_all(struct operation *op, struct shard *sh, const struct shard_list *all,
                                        const char *from, const char *to, const uint8_t uuid[16], struct error *err) {
  bson_t *cmd = doc_of_str(op->arena, "_shardsvrRenameCollectionParticipant", from);
  BSON_APPEND_UTF8(cmd, "to", to);
  doc_append_uuid(cmd, "uuid", uuid);
  BSON_APPEND_UTF8(cmd, "primary", sh->name);
  BSON_APPEND_UTF8(cmd, "reason", ddl_owner(op->arena, RENAME, uuid));
  append_majority(cmd);
  return ddl_call(op, sh, all, cmd, err);
}

// The owners of the renamed collection now receive the retries of writes on the former target.
[[nodiscard]] static bool spread_records(struct operation *op, struct shard *sh, const struct shard_list *all,
                                         const char *to, struct error *err) {
  struct found now;
  return look_up(op, sh, to, &now, err) && (!now.tracked || retry_records_send(op, sh, to, all, err));
}

[[nodiscard]] static bool unblock(struct operation *op, struct shard *sh, const struct shard_list *all,
                                  const char *from, const char *to, const char *owner, struct error *err) {
  ddl_joined_no_more(sh, from);
  ddl_joined_no_more(sh, to);
  return ddl_block(op, sh, all, to, owner, false, err) && ddl_block(op, sh, all, from, owner, false, err);
}

// A document of version 82939de has no field dropTarget, and it was written after the decision.
static bool is_decided(const bson_t *doc) {
  return doc_bool(doc, "decided", false) || !doc_has(doc, "dropTarget");
}

// Has every shard compare its own collections of both names with the catalog. Sets *refused if one of them objects.
[[nodiscard]] static bool check_on_all(struct operation *op, struct shard *sh, const char *from, const bson_t *doc,
                                       const struct found *target, struct error *refused, struct error *err) {
  struct shard_list all;
  bson_t *cmd = doc_of_str(op->arena, "_shardsvrCheckRename", from);
  bson_copy_to_excluding_noinit(doc, cmd, "_id", "clientOperationKey", NULL);
  BSON_APPEND_UTF8(cmd, "targetOwner", target->owner);
  if (!ddl_all_shards(op, sh, &all, err)) return false;
  if (ddl_call(op, sh, &all, cmd, err)) return true;
  if (!ddl_refused(err) || err->code == ERR_ShardNotFound) return false;
  *refused = *err;
  return true;
}

[[nodiscard]] static bool check_here(struct request *r, bson_t *reply, struct error *err) {
  struct shard *sh = shard_of(r);
  const char *to;
  uint8_t uuid[16];
  bson_t condition;
  if (!shard_require_identity(sh, err) || !request_required_str(r, "to", &to, err)) return false;
  if (!r->coll || !doc_uuid(r->body, "uuid", uuid))
    return error_set(err, ERR_NoSuchKey, "Missing the source's namespace or UUID");
  const struct collection *source = store_collection(sh->node.store, r->coll);
  const struct collection *target = store_collection(sh->node.store, to);
  if (source && memcmp(source->uuid, uuid, sizeof uuid) != 0)
    return error_set(err, ERR_InvalidUUID, "Shard %s has another collection with the source's name %s", sh->name,
                     r->coll);
  if (target && !doc_bool(r->body, "dropTarget", false))
    return error_set(err, ERR_NamespaceExists, "The target collection %s exists on shard %s", to, sh->name);
  return strcmp(doc_str(r->body, "targetOwner", ""), sh->name) != 0 || !doc_doc(r->body, "condition", &condition) ||
         rename_condition_check_target(&condition, to, target, err);
}

// Performs steps 3 and 4. Sets *refused if the rename must not happen. Otherwise it replaces *doc with the decided
// document.
[[nodiscard]] static bool decide(struct operation *op, struct shard *sh, const char *from, const char *to,
                                 const uint8_t uuid[16], const bson_t **doc, struct error *refused, struct error *err) {
  struct found source, target;
  if (!look_up(op, sh, from, &source, err) || !look_up(op, sh, to, &target, err)) return false;
  source.exists = source.exists && !memcmp(source.uuid, uuid, sizeof source.uuid);
  if (!check_uuid(op, sh, *doc, "expectedTarget", to, &target, refused)) return true;
  if (!check_names(&source, &target, from, doc_bool(*doc, "dropTarget", false), refused)) return true;
  bson_t condition;
  if (doc_doc(*doc, "condition", &condition) &&
      !rename_condition_check_names(&condition, uuid, to, target.sharded, refused))
    return true;
  if (!check_on_all(op, sh, from, *doc, &target, refused, err)) return false;
  if (refused->code || !ddl_decide(op, sh, refused)) return true;
  bson_t *decided = doc_clone(op->arena, *doc);
  BSON_APPEND_BOOL(decided, "decided", true);
  if (target.tracked) doc_append_uuid(decided, "targetUUID", target.uuid);
  if (target.exists) doc_append_uuid(decided, "dropped", target.uuid);
  *doc = decided;
  return ddl_remember(op, sh, decided, err);
}

// Performs steps 2 to 8. If *refused is already set, an undecided rename is abandoned.
[[nodiscard]] static bool rename_steps(struct operation *op, struct shard *sh, const char *ns, const bson_t *doc,
                                       struct error *refused, struct error *err) {
  uint8_t uuid[16];
  const char *to = doc_str(doc, "to", NULL);
  struct shard_list all;
  if (!to || !doc_uuid(doc, "uuid", uuid)) return true;
  const char *owner = ddl_owner(op->arena, RENAME, uuid);
  if (!ddl_all_shards(op, sh, &all, err) || !ddl_block(op, sh, &all, ns, owner, true, err) ||
      !ddl_block(op, sh, &all, to, owner, true, err))
    return false;
  const bson_t *stored = ddl_recorded(op->arena, sh, ns, RENAME);
  if (stored) doc = stored;
  if (!is_decided(doc) && !refused->code && !decide(op, sh, ns, to, uuid, &doc, refused, err)) return false;
  if (!is_decided(doc)) return unblock(op, sh, &all, ns, to, owner, err) && ddl_discard(op, sh, ns, RENAME, err);
  uint8_t target[16];
  bool dropped = doc_uuid(doc, "dropped", target);
  const struct ddl_news news = {
      .what = "rename", .uuid = uuid, .from = ns, .to = to, .drop_target = dropped ? target : NULL};
  return tell_config(op, sh, ns, to, uuid, doc, err) && rename_on_all(op, sh, &all, ns, to, uuid, err) &&
         spread_records(op, sh, &all, to, err) && ddl_tell(op, sh, doc, &news, err) &&
         unblock(op, sh, &all, ns, to, owner, err) && ddl_forget(op, sh, doc, err);
}

bool ddl_resume_rename(struct operation *op, struct shard *sh, const char *ns, const bson_t *doc, struct error *refused,
                       struct error *err) {
  if (!is_decided(doc)) error_set(refused, ERR_Interrupted, "The rename was abandoned because of a failover");
  return rename_steps(op, sh, ns, doc, refused, err);
}

// --- the command ---

// Checks that this shard is the primary shard of both databases, because the collection's data stays where it is. The
// result remains valid, because the caller holds the DDL locks of both namespaces.
[[nodiscard]] static bool check_databases(struct operation *op, struct shard *sh, const char *from, const char *to,
                                          bool sharded, struct error *err) {
  const char *a = namespace_database(op->arena, from), *b = namespace_database(op->arena, to);
  struct database_type t;
  bool exists;
  if (!strcmp(a, b)) return true;
  if (sharded) return error_set(err, ERR_CommandFailed, "Source and destination namespaces must be on same database.");
  if (!metadata_load_database(op, sh->metadata, b, &t, &exists, err)) return false;
  if (exists && !strcmp(t.primary, sh->name)) return true;
  return error_set(err, ERR_CommandFailed,
                   "Source and destination collections must be on the same shard: the primary shard of %s is not %s", b,
                   sh->name);
}

static void log_rename(struct operation *op, struct shard *sh, const char *what, const char *from, const char *to) {
  bson_t *details = ARENA_BCON(op->arena, "source", BCON_UTF8(from), "destination", BCON_UTF8(to));
  log_change(op, sh, what, from, details);
}

// Only $out may rename or replace a time series collection.
[[nodiscard]] static bool check_kinds(struct request *r, const char *to, struct error *err) {
  struct store *s = shard_of(r)->node.store;
  if (doc_has(r->body, RENAME_CONDITION)) return true;
  return namespace_allows(s, r->ns, FEATURE_RENAME, err) &&
         (namespace_allows(s, to, FEATURE_RENAME, err) ||
          error_set(err, ERR_NamespaceExists, "a time-series collection already exists with that name: %s", to));
}

[[nodiscard]] static bool rename_entered(struct request *r, const char *to, struct error *err) {
  struct operation *op = r->op;
  struct shard *sh = shard_of(r);
  bool drop = doc_bool(r->body, "dropTarget", false);
  struct found source, target;
  if (!version_check_database(op, sh, r, r->db, err) || !look_up(op, sh, r->ns, &source, err) ||
      !look_up(op, sh, to, &target, err) || !check_uuid(op, sh, r->body, COLLECTION_UUID, r->ns, &source, err) ||
      !check_uuid(op, sh, r->body, "dropTarget", to, &target, err) ||
      !check_names(&source, &target, r->ns, drop, err) || !check_databases(op, sh, r->ns, to, source.sharded, err) ||
      !check_kinds(r, to, err))
    return false;
  bson_t *doc = ddl_document(op->arena, r->ns, RENAME);
  BSON_APPEND_UTF8(doc, "to", to);
  doc_append_uuid(doc, "uuid", source.uuid);
  BSON_APPEND_BOOL(doc, "dropTarget", drop);
  uint8_t expected[16];
  if (doc_uuid(r->body, "dropTarget", expected)) doc_append_uuid(doc, "expectedTarget", expected);
  bson_t condition;
  if (doc_doc(r->body, RENAME_CONDITION, &condition)) BSON_APPEND_DOCUMENT(doc, "condition", &condition);
  ddl_append_key(doc, r);
  struct shard_list all;
  if (!ddl_all_shards(op, sh, &all, err) || !ddl_check_answers(op, sh, &all, err)) return false;
  log_rename(op, sh, "renameCollection.start", r->ns, to);
  if (!ddl_remember(op, sh, doc, err) || !ddl_carry_out(op, sh, r->ns, doc, rename_steps, err)) return false;
  log_rename(op, sh, "renameCollection.end", r->ns, to);
  return true;
}

[[nodiscard]] static bool rename_run(struct request *r, bson_t *reply, struct error *err) {
  struct shard *sh = shard_of(r);
  const char *to = doc_str(r->body, "to", "");
  if (!ddl_enter_both(r->op, sh, r->ns, to, err)) return false;
  bool ok = done_before(&sh->node, r->op->arena, r->body, reply) || rename_entered(r, to, err);
  ddl_leave(sh, r->ns);
  return ok;
}

[[nodiscard]] static bool rename_collection(struct request *r, bson_t *reply, struct error *err) {
  const char *to;
  if (!request_needs_collection(r, err) || !request_required_str(r, "to", &to, err) || !namespace_valid(to, err))
    return false;
  if (!strcmp(to, r->ns)) return error_set(err, ERR_IllegalOperation, "Can't rename a collection to itself");
  return ddl_coordinate(r, (struct ddl_scope){r->ns, to}, rename_run, reply, err);
}

const struct command shardd_rename_commands[] = {
    {"_shardsvrRenameCollection", NULL, CMD_WRITE | CMD_INTERNAL, rename_collection,
     "Gives a collection another name on all shards."},
    {"_shardsvrCheckRename", NULL, CMD_WRITE | CMD_ADMIN_ONLY | CMD_INTERNAL, check_here,
     "Checks this shard's collections before a rename is decided."},
    {0},
};
