// The commands that a DDL coordinator sends to its participants. Each command is idempotent, because a coordinator
// repeats it when it resumes after a crash.
//
// Invariant: when a command replies, no earlier attempt of it is still running. Such an attempt could block a namespace
// again that the coordinator has already unblocked. Each command therefore runs as one job, which all attempts join.
#include <string.h>

#include "common/bson/doc.h"
#include "common/node/transactions/catalog_conflicts.h"
#include "common/sharding/catalog_client.h"
#include "shardd/ddl/ddl_coordinator.h"
#include "shardd/ddl/ddl_run.h"
#include "shardd/ddl/local_collection.h"
#include "shardd/ddl/retry_records.h"
#include "shardd/metadata/cache_writer.h"
#include "shardd/metadata/critical_section.h"
#include "shardd/migration/migrations.h"

[[nodiscard]] static bool need_namespace(const struct request *r, struct error *err) {
  if (!r->coll) return error_set(err, ERR_InvalidNamespace, "Invalid namespace specified");
  return shard_require_identity(shard_of(r), err) && namespace_valid(r->coll, err);
}

// --- blocking ---

// Enters and stores the critical section. It first aborts a running migration, or waits for it if it is in its own
// critical section. A migration that starts later waits for this section.
[[nodiscard]] static bool block(struct operation *op, struct shard *sh, const char *ns, const char *owner,
                                struct error *err) {
  if (!migrations_hold(op, sh->migrations, ns, true, err)) return false;
  // Invariant: the refresh decides the migrations of an earlier primary while the config server still knows the
  // collection by the name in their coordinator documents.
  bool ok = metadata_refresh(op, sh->metadata, ns, err) && catalog_await_transactions(op, &sh->node, ns, err) &&
            section_enter(op, sh, ns, owner, owner, true, err);
  migrations_release(sh->migrations, ns);
  if (!ok) return false;
  if (local_put_now(op, &sh->node, SECTIONS_NS, section_document(op->arena, ns, owner, owner, true), err)) return true;
  section_leave(sh, ns, owner);
  return false;
}

// Refreshes the metadata before it leaves the critical section, so that waiting requests see the change. If the refresh
// fails, the metadata stays unknown, and the next request refreshes it.
[[nodiscard]] static bool unblock(struct operation *op, struct shard *sh, const char *ns, const char *owner,
                                  struct error *err) {
  bson_value_t id = value_str(ns);
  metadata_renew(op, sh->metadata, ns, "a change of the collection");
  if (!local_delete_now(op, &sh->node, SECTIONS_NS, &id, err)) return false;
  section_leave(sh, ns, owner);
  return true;
}

[[nodiscard]] static bool block_or_unblock(struct request *r, bson_t *reply, struct error *err) {
  const char *type, *owner;
  if (!need_namespace(r, err) || !request_required_str(r, "blockType", &type, err) ||
      !request_required_str(r, "reason", &owner, err))
    return false;
  if (!strcmp(type, "Unblock")) return unblock(r->op, shard_of(r), r->coll, owner, err);
  if (strcmp(type, "ReadsAndWrites") != 0) return error_set(err, ERR_BadValue, "Unknown blockType '%s'", type);
  return block(r->op, shard_of(r), r->coll, owner, err);
}

// --- collections ---

[[nodiscard]] static bool create_here(struct request *r, bson_t *reply, struct error *err) {
  struct collection_plan plan;
  if (!need_namespace(r, err) || !collection_plan_parse(r->op->arena, r->coll, r->body, &plan, err)) return false;
  // A primary shard without chunks has current options but may have outdated indexes.
  bool there = store_collection_by_uuid(shard_of(r)->node.store, plan.uuid) != NULL;
  if (there && doc_bool(r->body, "unlessThere", false))
    return local_collection_update_options(r->op, shard_of(r), &plan, err);
  return local_collection_ensure(r->op, shard_of(r), &plan, err);
}

// Sends the records of retryable writes on `ns` to the database's primary shard, because that shard serves a namespace
// once it has no tracked collection.
[[nodiscard]] static bool return_records(struct request *r, const char *ns, struct error *err) {
  const char *primary = doc_str(r->body, "primary", NULL);
  return !primary || retry_records_send_to(r->op, shard_of(r), ns, primary, err);
}

[[nodiscard]] static bool drop_here(struct request *r, bson_t *reply, struct error *err) {
  struct shard *sh = shard_of(r);
  uint8_t uuid[16];
  if (!need_namespace(r, err)) return false;
  bool has_uuid = doc_uuid(r->body, "uuid", uuid);
  if (!local_collection_drop(r->op, sh, r->coll, has_uuid ? uuid : NULL, err)) return false;
  metadata_invalidate(sh->metadata, r->coll);
  return cache_forget(r->op, sh, r->coll, err) && return_records(r, r->coll, err);
}

// Enforces rule D2 of ddl_fence.h.
[[nodiscard]] static bool check_still_blocked(struct request *r, const char *ns, struct error *err) {
  const char *owner;
  if (!request_required_str(r, "reason", &owner, err)) return false;
  bson_value_t id = value_str(ns);
  const bson_t *section;
  bson_t reason;
  bool blocked = local_find_id(&shard_of(r)->node, r->op->arena, SECTIONS_NS, &id, &section) &&
                 doc_doc(section, "reason", &reason) && !strcmp(doc_str(&reason, "owner", ""), owner);
  return blocked || error_set(err, ERR_Interrupted, "This rename no longer holds the critical section of %s", ns);
}

[[nodiscard]] static bool rename_here(struct request *r, bson_t *reply, struct error *err) {
  struct shard *sh = shard_of(r);
  struct ddl d = {.op = r->op, .node = &sh->node, .quiet = true};
  const char *to;
  uint8_t uuid[16];
  if (!need_namespace(r, err) || !request_required_str(r, "to", &to, err)) return false;
  if (!doc_uuid(r->body, "uuid", uuid)) return error_set(err, ERR_NoSuchKey, "Missing required field 'uuid'");
  if (!check_still_blocked(r, to, err)) return false;
  const struct collection *c = store_collection_by_uuid(sh->node.store, uuid);
  bool here = c && !strcmp(c->ns, r->coll); // false if this shard has no part of it, or has already renamed it
  if (here && !ddl_rename(&d, r->coll, to, true, err)) return false;
  // Drop the old target if it remains, which happens on a shard that has no part of the source.
  struct collection *target = store_collection(sh->node.store, to);
  if (target && memcmp(target->uuid, uuid, 16) != 0 && !local_collection_drop(r->op, sh, to, target->uuid, err))
    return false;
  metadata_invalidate(sh->metadata, r->coll);
  metadata_invalidate(sh->metadata, to);
  return cache_forget(r->op, sh, r->coll, err) && cache_forget(r->op, sh, to, err) && return_records(r, r->coll, err) &&
         return_records(r, to, err);
}

// Enforces rule D2 of ddl_fence.h.
[[nodiscard]] static bool check_same_database(struct request *r, struct error *err) {
  bson_t given;
  struct database_version dropped;
  struct database_type current;
  bool exists;
  if (!doc_doc(r->body, "dbVersion", &given))
    return error_set(err, ERR_NoSuchKey, "Missing required field 'dbVersion'");
  if (!database_version_parse(&given, &dropped, err) ||
      !catalog_load_database(r->op, shard_of(r)->config, r->coll, &current, &exists, err))
    return false;
  return (exists && database_version_equal(&current.version, &dropped)) ||
         error_set(err, ERR_Interrupted, "The database %s has already been dropped", r->coll);
}

[[nodiscard]] static bool drop_database_here(struct request *r, bson_t *reply, struct error *err) {
  struct shard *sh = shard_of(r);
  // Only the primary shard stores untracked collections, so only it logs change events for their drops.
  struct ddl d = {
      .op = r->op, .node = &sh->node, .quiet = strcmp(doc_str(r->body, "primary", sh->name), sh->name) != 0};
  if (!r->coll || strchr(r->coll, '.')) return error_set(err, ERR_InvalidNamespace, "Invalid database name");
  if (!strcmp(r->coll, "admin") || !strcmp(r->coll, "config") || !strcmp(r->coll, "local"))
    return error_set(err, ERR_IllegalOperation, "Cannot drop the database '%s'", r->coll);
  if (!shard_require_identity(sh, err) || !check_same_database(r, err)) return false;
  if (!ddl_turn_away(r->op, sh, r->coll, err) || !ddl_drop_database(&d, r->coll, err)) return false;
  metadata_invalidate_database(sh->metadata, r->coll);
  return cache_forget_database(r->op, sh, r->coll, err);
}

// --- the commands ---

[[nodiscard]] static bool participant_block(struct request *r, bson_t *reply, struct error *err) {
  return ddl_run(r, block_or_unblock, reply, err);
}

[[nodiscard]] static bool create_participant(struct request *r, bson_t *reply, struct error *err) {
  return ddl_run(r, create_here, reply, err);
}

[[nodiscard]] static bool drop_participant(struct request *r, bson_t *reply, struct error *err) {
  return ddl_run(r, drop_here, reply, err);
}

[[nodiscard]] static bool rename_participant(struct request *r, bson_t *reply, struct error *err) {
  return ddl_run(r, rename_here, reply, err);
}

[[nodiscard]] static bool drop_database_participant(struct request *r, bson_t *reply, struct error *err) {
  return ddl_run(r, drop_database_here, reply, err);
}

const struct command shardd_participant_commands[] = {
    {"_shardsvrParticipantBlock", NULL, CMD_WRITE | CMD_ADMIN_ONLY | CMD_INTERNAL, participant_block,
     "Blocks a collection here while its placement changes, or ends that."},
    {"_shardsvrCreateCollectionParticipant", NULL, CMD_WRITE | CMD_ADMIN_ONLY | CMD_INTERNAL, create_participant,
     "Creates a collection here as its coordinator has it."},
    {"_shardsvrDropCollectionParticipant", NULL, CMD_WRITE | CMD_ADMIN_ONLY | CMD_INTERNAL, drop_participant,
     "Drops what is here of a collection."},
    {"_shardsvrRenameCollectionParticipant", NULL, CMD_WRITE | CMD_ADMIN_ONLY | CMD_INTERNAL, rename_participant,
     "Renames what is here of a collection."},
    {"_shardsvrDropDatabaseParticipant", NULL, CMD_WRITE | CMD_ADMIN_ONLY | CMD_INTERNAL, drop_database_participant,
     "Drops what is here of a database."},
    {0},
};
