// drop and dropDatabase, which the database's primary shard coordinates.
//
// A tracked collection is dropped in these idempotent steps. Braces mark one log entry.
// 1. {coordinator document, undecided}
// 2. Every shard blocks the namespace. Even a shard without its documents could be asked to create a new collection
//    with this name.
// 3. {coordinator document, decided} An abandoned drop continues at step 6 instead (rule F2 of ddl_run.h).
// 4. The config server removes the collection's metadata.
// 5. Every shard drops its part of the collection, including orphans.
// 6. The shards unblock the namespace.
// 7. {coordinator document removed}
// For an untracked collection, the config server removes the zones, and this shard then drops it in one log entry.
//
// dropDatabase first performs steps 1 and 2 for each tracked collection. Its own document then decides all these drops.

#include <string.h>

#include "common/base/clock.h"
#include "common/base/invariant.h"
#include "common/bson/doc.h"
#include "common/net/remote/realistic.h"
#include "common/node/catalog/ddl_retries.h"
#include "common/node/catalog/expected_uuid.h"
#include "common/node/transactions/catalog_conflicts.h"
#include "common/query/buckets.h"
#include "shardd/change_log.h"
#include "shardd/ddl/ddl_coordinator.h"
#include "shardd/ddl/ddl_run.h"
#include "shardd/ddl/ddl_send.h"
#include "shardd/ddl/retry_records.h"
#include "shardd/metadata/cache_writer.h"
#include "shardd/metadata/version_check.h"

#define DROP "dropCollection"
#define DROP_DATABASE "dropDatabase"
#define UNDECIDED "undecided" // earlier releases record only decided drops, which lack this field

// --- one collection ---

[[nodiscard]] static bool tell_config(struct operation *op, struct shard *sh, const char *ns, const uint8_t uuid[16],
                                      struct error *err) {
  bson_t *cmd = ARENA_BCON(op->arena, "_configsvrCommitDropCollection", BCON_UTF8(ns), "uuid", BCON_UUID(uuid));
  append_majority(cmd);
  return ddl_send_to_config(op, sh, cmd, NULL, err);
}

[[nodiscard]] static bool drop_on_all(struct operation *op, struct shard *sh, const struct shard_list *all,
                                      const char *ns, const uint8_t uuid[16], struct error *err) {
  bson_t *cmd = ARENA_BCON(op->arena, "_shardsvrDropCollectionParticipant", BCON_UTF8(ns), "uuid", BCON_UUID(uuid),
                           "primary", BCON_UTF8(sh->name));
  append_majority(cmd);
  return ddl_call(op, sh, all, cmd, err);
}

[[nodiscard]] static bool set_blocked(struct operation *op, struct shard *sh, const char *ns, const bson_t *doc,
                                      bool blocked, struct error *err) {
  uint8_t uuid[16];
  struct shard_list all;
  if (!doc_uuid(doc, "uuid", uuid)) return true;
  return ddl_all_shards(op, sh, &all, err) &&
         ddl_block(op, sh, &all, ns, ddl_owner(op->arena, DROP, uuid), blocked, err);
}

[[nodiscard]] static bool block_step(struct operation *op, struct shard *sh, const char *ns, const bson_t *doc,
                                     struct error *refused, struct error *err) {
  return set_blocked(op, sh, ns, doc, true, err);
}

// Performs steps 1 and 2.
[[nodiscard]] static bool prepare_drop(struct operation *op, struct shard *sh, const char *ns, const uint8_t uuid[16],
                                       struct error *err) {
  bson_t *doc = ddl_document(op->arena, ns, DROP);
  doc_append_uuid(doc, "uuid", uuid);
  BSON_APPEND_BOOL(doc, UNDECIDED, true);
  return ddl_remember(op, sh, doc, err) && ddl_carry_out(op, sh, ns, doc, block_step, err);
}

// Performs steps 3 to 7. `doc` is the decided document.
[[nodiscard]] static bool commit_steps(struct operation *op, struct shard *sh, const char *ns, const bson_t *doc,
                                       struct error *refused, struct error *err) {
  INVARIANT(!doc_has(doc, UNDECIDED)); // rule F2
  uint8_t uuid[16];
  struct shard_list all;
  if (!doc_uuid(doc, "uuid", uuid)) return true;
  const bson_t *stored = ddl_recorded(op->arena, sh, ns, DROP);
  if (stored && doc_has(stored, UNDECIDED) && !ddl_remember(op, sh, doc, err)) return false;
  if (!ddl_all_shards(op, sh, &all, err) || !tell_config(op, sh, ns, uuid, err) ||
      !drop_on_all(op, sh, &all, ns, uuid, err) ||
      !ddl_tell(op, sh, doc, &(struct ddl_news){.what = "drop", .uuid = uuid, .from = ns}, err))
    return false;
  ddl_joined_no_more(sh, ns);
  return ddl_block(op, sh, &all, ns, ddl_owner(op->arena, DROP, uuid), false, err) && ddl_forget(op, sh, doc, err);
}

// An abandoned drop also repeats step 2. An earlier request to block could otherwise complete after the release.
bool ddl_resume_drop(struct operation *op, struct shard *sh, const char *ns, const bson_t *doc, struct error *refused,
                     struct error *err) {
  if (!set_blocked(op, sh, ns, doc, true, err)) return false;
  if (doc_has(doc, UNDECIDED) && !ddl_recorded(op->arena, sh, namespace_database(op->arena, ns), DROP_DATABASE))
    return set_blocked(op, sh, ns, doc, false, err) && ddl_discard(op, sh, ns, DROP, err);
  bson_t *decided = DOC_WITHOUT(op->arena, doc, UNDECIDED);
  return commit_steps(op, sh, ns, decided, refused, err);
}

[[nodiscard]] static bool abandon_step(struct operation *op, struct shard *sh, const char *ns, const bson_t *doc,
                                       struct error *refused, struct error *err) {
  return ddl_finish_earlier(op, sh, ns, err);
}

// Releases the prepared drops of a collection or database. If this member steps down, the next primary releases them.
static void abandon_drops(struct operation *op, struct shard *sh, const char *ns) {
  struct error ignored = {0};
  (void)ddl_carry_out(op, sh, ns, NULL, abandon_step, &ignored);
}

[[nodiscard]] static bool drop_tracked(struct operation *op, struct shard *sh, const struct routing *r,
                                       const struct request *of, struct error *err) {
  const bson_t *stored = ddl_recorded(op->arena, sh, r->ns, DROP);
  if (stored && !doc_has(stored, UNDECIDED)) return ddl_carry_out(op, sh, r->ns, stored, ddl_resume_drop, err);
  if (!stored && !prepare_drop(op, sh, r->ns, r->collection.uuid, err)) return false;
  if (of && !ddl_decide(op, sh, err)) {
    abandon_drops(op, sh, r->ns);
    return false;
  }
  bson_t *doc = ddl_document(op->arena, r->ns, DROP);
  doc_append_uuid(doc, "uuid", r->collection.uuid);
  ddl_append_key(doc, of);
  return ddl_carry_out(op, sh, r->ns, doc, commit_steps, err);
}

static void log_start(struct operation *op, struct shard *sh, const struct routing *r) {
  bson_t *details = arena_bson(op->arena);
  if (r->tracked) {
    BCON_APPEND(details, "collectionUUID", "{", "uuid", BCON_UUID(r->collection.uuid), "}");
  }
  log_change_later(op, sh, "dropCollection.start", r->ns, details);
}

// The drop holds the namespace lock exclusively from here until its entry is applied, so later writes wait for it.
[[nodiscard]] static bool decide_untracked(struct operation *op, void *shard, struct error *err) {
  return ddl_decide(op, shard, err);
}

[[nodiscard]] static bool drop_untracked(struct operation *op, struct shard *sh, const char *ns,
                                         const struct request *of, struct error *err) {
  struct ddl d = {.op = op,
                  .node = &sh->node,
                  .command = of ? of->body : NULL,
                  .may_commit = of ? decide_untracked : NULL,
                  .ctx = sh};
  const struct collection *c = ddl_namespace(sh->node.store, ns);
  uint8_t uuid[16];
  bool existed;
  int32_t n_indexes;
  if (c)
    memcpy(uuid, c->uuid, sizeof uuid);
  else
    uuid_new(uuid); // matches no collection, so the config server removes only the zones
  if (!tell_config(op, sh, ns, uuid, err)) return false;
  ddl_joined_no_more(sh, ns);
  return ddl_drop(&d, ns, NULL, &existed, &n_indexes, err);
}

[[nodiscard]] static bool check_uuid(struct operation *op, struct shard *sh, const struct routing *r,
                                     const bson_t *command, struct error *err) {
  const struct collection *c = store_collection(sh->node.store, r->ns);
  const uint8_t *local = c ? c->uuid : NULL;
  return expected_uuid_check(op->arena, sh->node.store, command, COLLECTION_UUID, r->ns,
                             r->tracked ? r->collection.uuid : local, err);
}

// Checks that all shards answer if the drop involves them. MongoDB involves them in every drop. If `of` is NULL,
// dropDatabase has already checked them.
[[nodiscard]] static bool check_shards(struct operation *op, struct shard *sh, const struct routing *r,
                                       const struct request *of, struct error *err) {
  struct shard_list all;
  if (!of || !(r->tracked || realistic_failures)) return true;
  return ddl_all_shards(op, sh, &all, err) && ddl_check_answers(op, sh, &all, err);
}

// Drops a tracked or untracked collection and its zones. A missing collection is not an error. `of` is the client's
// request, which is recorded as done together with the drop. It is NULL if the drop is part of a dropDatabase.
[[nodiscard]] static bool drop_everywhere(struct operation *op, struct shard *sh, const char *ns,
                                          const struct request *of, struct error *err) {
  struct routing *r;
  if (!metadata_load(op, sh->metadata, ns, &r, err)) return false;
  bool ok = !of || check_uuid(op, sh, r, of->body, err);
  if (ok) {
    log_start(op, sh, r);
    ok = check_shards(op, sh, r, of, err) &&
         (r->tracked ? drop_tracked(op, sh, r, of, err) : drop_untracked(op, sh, ns, of, err));
  }
  routing_unref(r);
  if (ok) log_change_later(op, sh, "dropCollection", ns, arena_bson(op->arena));
  if (ok && of) log_changes_wait(op, sh); // dropDatabase waits at its end
  return ok;
}

[[nodiscard]] static bool drop_entered(struct request *r, bson_t *reply, struct error *err) {
  struct shard *sh = shard_of(r);
  return done_before(&sh->node, r->op->arena, r->body, reply) ||
         (version_check_database(r->op, sh, r, r->db, err) && drop_everywhere(r->op, sh, r->ns, r, err));
}

[[nodiscard]] static bool drop_run(struct request *r, bson_t *reply, struct error *err) {
  struct shard *sh = shard_of(r);
  const char *series = buckets_series_namespace(r->op->arena, r->ns);
  if (series && store_collection(sh->node.store, series))
    return error_set(err, ERR_InvalidNamespace, "Cannot drop %s. Drop the time series %s instead", r->ns, series);
  if (!ddl_enter(r->op, sh, r->ns, err)) return false;
  bool ok = drop_entered(r, reply, err);
  ddl_leave(sh, r->ns);
  return ok;
}

[[nodiscard]] static bool drop_collection(struct request *r, bson_t *reply, struct error *err) {
  return request_needs_collection(r, err) && ddl_coordinate(r, (struct ddl_scope){.ns = r->ns}, drop_run, reply, err);
}

// --- a database ---

[[nodiscard]] static bool drop_tracked_of(struct operation *op, struct shard *sh, const char *db, struct error *err) {
  const bson_t **docs;
  size_t n;
  if (!ddl_tracked_of(op, sh, db, &docs, &n, err)) return false;
  for (size_t i = 0; i < n; i++) {
    const char *ns = doc_str(docs[i], "_id", NULL);
    if (ns && !drop_everywhere(op, sh, ns, NULL, err)) return false;
  }
  return true;
}

[[nodiscard]] static bool call_all(struct operation *op, struct shard *sh, const char *command, const char *db,
                                   const struct database_version *v, struct error *err) {
  struct shard_list all;
  bson_t *cmd = doc_of_str(op->arena, command, db);
  database_version_append(cmd, "dbVersion", v);
  BSON_APPEND_UTF8(cmd, "primary", sh->name);
  return ddl_all_shards(op, sh, &all, err) && ddl_call(op, sh, &all, cmd, err);
}

// Sends the records of retryable writes to all shards, and adds a field with the name of each shard to `informed`.
[[nodiscard]] static bool spread_records(struct operation *op, struct shard *sh, const char *db, bson_t *informed,
                                         struct error *err) {
  struct shard_list all;
  if (!ddl_all_shards(op, sh, &all, err)) return false;
  for (size_t i = 0; i < all.n; i++) BSON_APPEND_BOOL(informed, all.names[i], true);
  return retry_records_send(op, sh, db, &all, err);
}

[[nodiscard]] static bool tell_config_of_database(struct operation *op, struct shard *sh, const char *db,
                                                  const struct database_version *v, const bson_t *informed,
                                                  struct error *err) {
  bson_t *cmd = doc_of_str(op->arena, "_configsvrCommitDropDatabase", db);
  database_version_append(cmd, "version", v);
  BSON_APPEND_DOCUMENT(cmd, "informed", informed);
  append_majority(cmd);
  return ddl_send_to_config(op, sh, cmd, NULL, err);
}

// Blocks requests for the database during the steps, because an insert could otherwise create a collection that the
// drop misses. If a step fails, the database stays blocked until a retry succeeds.
[[nodiscard]] static bool drop_database_steps(struct operation *op, struct shard *sh, const char *db,
                                              const struct database_version *v, const bson_t *doc, struct error *err) {
  struct database_type now;
  bool exists;
  bson_t *informed = arena_bson(op->arena);
  metadata_block_database(sh->metadata, db, true);
  if (!metadata_load_database(op, sh->metadata, db, &now, &exists, err)) return false;
  // If the version differs, an earlier attempt has dropped the database, and the name now belongs to a new one.
  bool there = exists && database_version_equal(&now.version, v);
  if (there &&
      !(cache_forget_database(op, sh, db, err) && drop_tracked_of(op, sh, db, err) &&
        call_all(op, sh, "_shardsvrDropDatabaseParticipant", db, v, err) && spread_records(op, sh, db, informed, err) &&
        ddl_tell(op, sh, doc, &(struct ddl_news){.what = "dropDatabase", .from = db}, err) &&
        tell_config_of_database(op, sh, db, v, informed, err) && call_all(op, sh, "_shardsvrInvalidate", db, v, err)))
    return false;
  ddl_joined_no_more(sh, db);
  metadata_block_database(sh->metadata, db, false);
  return true;
}

bool ddl_resume_drop_database(struct operation *op, struct shard *sh, const char *ns, const bson_t *doc,
                              struct error *refused, struct error *err) {
  bson_t version;
  struct database_version v;
  if (!doc_doc(doc, "dbVersion", &version) || !database_version_parse(&version, &v, err)) return true;
  return drop_database_steps(op, sh, ns, &v, doc, err) && ddl_forget(op, sh, doc, err);
}

// Blocks the database and its tracked collections, and then records the decision.
[[nodiscard]] static bool decide_database(struct operation *op, struct shard *sh, const char *db, const bson_t *doc,
                                          struct error *err) {
  const bson_t **tracked;
  size_t n;
  if (!ddl_tracked_of(op, sh, db, &tracked, &n, err)) return false;
  for (size_t i = 0; i < n; i++) {
    uint8_t uuid[16];
    const char *ns = doc_str(tracked[i], "_id", NULL);
    if (ns && doc_uuid(tracked[i], "uuid", uuid) && !prepare_drop(op, sh, ns, uuid, err)) return false;
  }
  if (!catalog_await_transactions(op, &sh->node, db, err)) return false;
  metadata_block_database(sh->metadata, db, true);
  // The block does not stop the commit of an open transaction, so the decision waits for it (rule F2).
  struct ddl d = {.op = op, .node = &sh->node};
  if (ddl_turn_away(op, sh, db, err) && ddl_await_writers(&d, db, err) && ddl_decide(op, sh, err) &&
      ddl_remember(op, sh, doc, err))
    return true;
  metadata_block_database(sh->metadata, db, false);
  return false;
}

[[nodiscard]] static bool drop_whole(struct request *r, struct error *err) {
  struct operation *op = r->op;
  struct shard *sh = shard_of(r);
  const char *db = r->db;
  struct database_type t;
  bool exists;
  if (!metadata_load_database(op, sh->metadata, db, &t, &exists, err)) return false;
  if (!exists) return true;
  bson_t *doc = ddl_document(op->arena, db, DROP_DATABASE), *none = arena_bson(op->arena);
  database_version_append(doc, "dbVersion", &t.version);
  log_change_later(op, sh, "dropDatabase.start", db, none);
  ddl_append_key(doc, r);
  struct shard_list all;
  if (!ddl_all_shards(op, sh, &all, err) || !ddl_check_answers(op, sh, &all, err)) return false;
  if (!decide_database(op, sh, db, doc, err)) {
    abandon_drops(op, sh, db);
    return false;
  }
  if (!ddl_carry_out(op, sh, db, doc, ddl_resume_drop_database, err)) return false;
  log_change(op, sh, "dropDatabase", db, none);
  return true;
}

[[nodiscard]] static bool drop_database_run(struct request *r, bson_t *reply, struct error *err) {
  struct shard *sh = shard_of(r);
  if (!ddl_enter(r->op, sh, r->db, err)) return false;
  bool ok = done_before(&sh->node, r->op->arena, r->body, reply) ||
            (version_check_database(r->op, sh, r, r->db, err) && drop_whole(r, err));
  ddl_leave(sh, r->db);
  return ok;
}

[[nodiscard]] static bool drop_database(struct request *r, bson_t *reply, struct error *err) {
  return ddl_coordinate(r, (struct ddl_scope){.ns = r->db}, drop_database_run, reply, err);
}

const struct command shardd_drop_commands[] = {
    {"_shardsvrDropCollection", NULL, CMD_WRITE | CMD_INTERNAL, drop_collection, "Drops a collection on all shards."},
    {"_shardsvrDropDatabase", NULL, CMD_WRITE | CMD_INTERNAL, drop_database, "Drops a database on all shards."},
    {0},
};
