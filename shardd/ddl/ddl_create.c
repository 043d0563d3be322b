// shardCollection and create, on the database's primary shard.
//
// A collection is sharded in these steps. Braces mark one log entry. From step 3 on, the operation only rolls forward,
// unless the config server rejects the commit.
// 1. This shard enters a critical section in memory, so that the collection cannot change during the checks.
// 2. It checks the key, options, indexes and documents. If there are no documents yet, it creates the collection and
//    the index.
// 3. {coordinator document, critical section document} This entry fixes the UUID, the key and the initial chunks.
// 4. The other shards that get chunks create an empty collection, and the local collection gets its shard key.
// 5. The config server commits the collection and its chunks in one entry.
// 6. This shard refreshes its metadata, logs {both documents removed}, and leaves the critical section.
#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/node/catalog/time_series_catalog.h"
#include "common/query/buckets.h"
#include "common/node/commands.h"
#include "common/sharding/catalog_scan.h"
#include "common/sharding/initial_chunks.h"
#include "shardd/ddl/create_log.h"
#include "shardd/ddl/ddl_coordinator.h"
#include "shardd/ddl/ddl_run.h"
#include "shardd/ddl/ddl_send.h"
#include "shardd/ddl/local_collection.h"
#include "shardd/ddl/retry_records.h"
#include "shardd/ddl/shard_collection_checks.h"
#include "shardd/metadata/critical_section.h"
#include "shardd/metadata/new_collection.h"
#include "shardd/metadata/version_check.h"
#include "shardd/peer.h"

#define TYPE "createCollection"

enum { RETRY_MS = 200 };

// --- the coordinator document ---

static const bson_t *make_document(struct arena *a, const struct shard_collection *x,
                                   const struct initial_chunk *chunks, size_t n) {
  bson_t *doc = ddl_document(a, x->ns, TYPE);
  doc_append_uuid(doc, "uuid", x->uuid);
  BSON_APPEND_DOCUMENT(doc, "shardKey", x->key.pattern);
  BSON_APPEND_DOCUMENT(doc, "shardKeyBefore", x->key_before);
  BSON_APPEND_BOOL(doc, "unique", x->unique);
  BSON_APPEND_BOOL(doc, "presplitHashedZones", x->presplit_hashed_zones);
  BSON_APPEND_BOOL(doc, "empty", x->empty);
  BSON_APPEND_BOOL(doc, "created", x->created);
  if (x->has_db_version) database_version_append(doc, "dbVersion", &x->db_version);
  BSON_APPEND_ARRAY(doc, "chunks", initial_chunks_array(a, chunks, n));
  return doc;
}

// Lists the shards other than this one that own a chunk in the coordinator document.
static void other_owners(struct arena *a, const struct shard *sh, const bson_t *doc, struct shard_list *out) {
  bson_t chunks;
  *out = (struct shard_list){0};
  if (!doc_doc(doc, "chunks", &chunks)) return;
  out->names = arena_alloc(a, (bson_count_keys(&chunks) + 1) * sizeof *out->names);
  for (bson_iter_t it = doc_iter(&chunks); bson_iter_next(&it);) {
    const bson_t *chunk = ITER_DOC(&it);
    const char *shard = doc_str(chunk, "shard", "");
    bool known = !strcmp(shard, sh->name);
    for (size_t i = 0; i < out->n; i++) known |= !strcmp(out->names[i], shard);
    if (!known) out->names[out->n++] = arena_strdup(a, shard);
  }
}

// --- steps 4 to 6 ---

[[nodiscard]] static bool create_on_others(struct operation *op, struct shard *sh, const char *ns, const bson_t *doc,
                                           const struct collection *c, struct error *err) {
  struct shard_list others;
  bson_t key;
  other_owners(op->arena, sh, doc, &others);
  bson_t *plan = arena_bson(op->arena), *cmd = arena_bson(op->arena);
  collection_plan_append(plan, c);
  BSON_APPEND_UTF8(cmd, "_shardsvrCreateCollectionParticipant", ns);
  bson_copy_to_excluding_noinit(plan, cmd, "shardKey", NULL);
  if (doc_doc(doc, "shardKey", &key)) BSON_APPEND_DOCUMENT(cmd, "shardKey", &key);
  return ddl_call(op, sh, &others, cmd, err) && retry_records_send(op, sh, ns, &others, err);
}

[[nodiscard]] static bool tell_config(struct operation *op, struct shard *sh, const char *ns, const bson_t *doc,
                                      const uint8_t uuid[16], struct error *err) {
  bson_t *cmd = arena_bson(op->arena), view;
  BSON_APPEND_UTF8(cmd, "_configsvrCommitCreateCollection", ns);
  doc_append_uuid(cmd, "uuid", uuid);
  if (doc_doc(doc, "shardKey", &view)) BSON_APPEND_DOCUMENT(cmd, "key", &view);
  BSON_APPEND_BOOL(cmd, "unique", doc_bool(doc, "unique", false));
  const struct collection *c = store_collection_by_uuid(sh->node.store, uuid);
  if (c && c->collation_spec) BSON_APPEND_DOCUMENT(cmd, "defaultCollation", c->collation_spec);
  if (c && doc_doc(c->options, "timeseries", &view)) {
    bson_t *fields = doc_clone(op->arena, &view);
    if (collection_sorts_meta(c)) BSON_APPEND_BOOL(fields, SORTS_META_FIELD, true);
    BSON_APPEND_DOCUMENT(cmd, "timeseriesFields", fields);
  }
  if (doc_doc(doc, "chunks", &view)) doc_append_array(cmd, "chunks", &view);
  if (doc_doc(doc, "dbVersion", &view)) BSON_APPEND_DOCUMENT(cmd, "dbVersion", &view);
  append_majority(cmd);
  return ddl_send_to_config(op, sh, cmd, NULL, err);
}

static void announce(struct operation *op, struct write *w, const char *ns, const bson_t *doc, const uint8_t uuid[16]) {
  bson_t key, *about = arena_bson(op->arena);
  if (!doc_doc(doc, "shardKey", &key)) return;
  BCON_APPEND(about, "operationDescription", "{", "shardKey", BCON_DOCUMENT(&key), "unique",
              BCON_BOOL(doc_bool(doc, "unique", false)), "presplitHashedZones",
              BCON_BOOL(doc_bool(doc, "presplitHashedZones", false)), "capped", BCON_BOOL(false), "}");
  change_announce(write_changes(w), "shardCollection", uuid, ns, about);
}

// Performs step 6. `made` is the coordinator document if the collection has been sharded, and NULL otherwise.
[[nodiscard]] static bool end_section(struct operation *op, struct shard *sh, const char *ns, const char *owner,
                                      const bson_t *made, const uint8_t uuid[16], struct error *err) {
  metadata_renew(op, sh->metadata, ns, "a collection was created");
  struct write *w = write_begin(op, sh->node.repl);
  bson_value_t section = value_str(ns), id;
  bson_t *doc = ddl_document(op->arena, ns, TYPE);
  doc_value(doc, "_id", &id);
  write_atomic(w);
  if (made) announce(op, w, ns, made, uuid);
  bool ok = local_delete(&sh->node, w, SECTIONS_NS, &section, err) && local_delete(&sh->node, w, DDL_NS, &id, err) &&
            write_commit(op, w, err);
  if (ok) section_leave(sh, ns, owner);
  return ok;
}

// Undoes step 4 after the config server has rejected the commit, so that no shard owns a chunk.
[[nodiscard]] static bool take_back(struct operation *op, struct shard *sh, const char *ns, const bson_t *doc,
                                    const uint8_t uuid[16], struct error *err) {
  struct shard_list others;
  bson_t key;
  other_owners(op->arena, sh, doc, &others);
  bson_t *cmd = ARENA_BCON(op->arena, "_shardsvrDropCollectionParticipant", BCON_UTF8(ns), "uuid", BCON_UUID(uuid));
  return ddl_call(op, sh, &others, cmd, err) &&
         (!doc_doc(doc, "shardKeyBefore", &key) ||
          local_collection_set_shard_key(op, sh, ns, uuid, doc_copy(op->arena, &key), err));
}

bool ddl_resume_create(struct operation *op, struct shard *sh, const char *ns, const bson_t *doc, struct error *refused,
                       struct error *err) {
  uint8_t uuid[16];
  bson_t key;
  if (!doc_uuid(doc, "uuid", uuid) || !doc_doc(doc, "shardKey", &key)) return true;
  const char *owner = ddl_owner(op->arena, TYPE, uuid);
  const struct collection *c = store_collection_by_uuid(sh->node.store, uuid);
  bool done = c && create_on_others(op, sh, ns, doc, c, err) &&
              local_collection_set_shard_key(op, sh, ns, uuid, doc_copy(op->arena, &key), err) &&
              tell_config(op, sh, ns, doc, uuid, err);
  if (done) return end_section(op, sh, ns, owner, doc, uuid, err);
  if (!c) error_set(err, ERR_NamespaceNotFound, "Collection %s is gone", ns);
  if (!ddl_refused(err)) return false;
  *refused = *err;
  return (!c || take_back(op, sh, ns, doc, uuid, err)) && end_section(op, sh, ns, owner, NULL, uuid, err);
}

// --- steps 1 to 3 ---

// Only the zones of system.buckets.NAME apply to a time series. The commit gives them the series' own names.
[[nodiscard]] static bool read_zones(struct operation *op, struct shard *sh, const struct shard_collection *x,
                                     struct tag_type **zones, size_t *n, struct error *err) {
  const struct collection *c = store_collection(sh->node.store, x->ns);
  bson_t view;
  const bson_t *series = c && doc_doc(c->options, "timeseries", &view) ? doc_copy(op->arena, &view) : x->time_series;
  if (!series) return ddl_zones_of(op, sh, x->ns, zones, n, err);
  if (!ddl_zones_of(op, sh, buckets_namespace(op->arena, x->ns), zones, n, err)) return false;
  for (size_t i = 0; i < *n; i++) tag_type_move_to_series(op->arena, x->ns, series, &(*zones)[i]);
  return true;
}

[[nodiscard]] static bool first_chunks(struct operation *op, struct shard *sh, struct shard_collection *x,
                                       struct initial_chunk **chunks, size_t *n, struct error *err) {
  struct arena *a = op->arena;
  struct initial_chunks_spec spec = {
      .key = &x->key, .empty = x->empty, .primary = sh->name, .presplit_hashed_zones = x->presplit_hashed_zones};
  struct shard_type *shards;
  struct tag_type *zones;
  if (!catalog_load_shards(op, sh->config, &shards, &spec.n_shards, err) ||
      !read_zones(op, sh, x, &zones, &spec.n_zones, err))
    return false;
  spec.shards = shards;
  spec.zones = zones;
  return initial_chunks(a, &spec, chunks, n, err);
}

[[nodiscard]] static bool remember(struct operation *op, struct shard *sh, const struct shard_collection *x,
                                   const char *owner, const bson_t *doc, struct error *err) {
  struct write *w = write_begin(op, sh->node.repl);
  write_atomic(w);
  return local_put(&sh->node, w, DDL_NS, doc, err) &&
         local_put(&sh->node, w, SECTIONS_NS, section_document(op->arena, x->ns, owner, owner, true), err) &&
         write_commit(op, w, err);
}

[[nodiscard]] static bool read_version(struct operation *op, struct shard *sh, struct shard_collection *x,
                                       struct error *err) {
  const struct ns_metadata *n = metadata_find_ns(sh->metadata, x->ns);
  struct routing *r = n && n->routing ? routing_ref(n->routing) : NULL; // step 6 has refreshed it, unless that failed
  if (!r && !metadata_load(op, sh->metadata, x->ns, &r, err)) return false;
  // An untracked collection has been dropped since the commit.
  if (r->tracked) x->version = chunk_map_version(r->chunks);
  routing_unref(r);
  return true;
}

[[nodiscard]] static bool shard_blocked(struct operation *op, struct shard *sh, struct shard_collection *x,
                                        const char *owner, struct error *err) {
  struct initial_chunk *chunks;
  size_t n;
  if (!ddl_decide(op, sh, err) || !shard_collection_prepare(op, sh, x, err) ||
      !first_chunks(op, sh, x, &chunks, &n, err)) {
    section_leave(sh, x->ns, owner);
    return false;
  }
  create_log_start(op, sh, "shardCollection.start", x->ns, x->key.pattern);
  const bson_t *doc = make_document(op->arena, x, chunks, n);
  struct shard_list others;
  other_owners(op->arena, sh, doc, &others);
  if (!ddl_check_answers(op, sh, &others, err) || !remember(op, sh, x, owner, doc, err)) {
    section_leave(sh, x->ns, owner);
    return false;
  }
  if (!ddl_carry_out(op, sh, x->ns, doc, ddl_resume_create, err) || !read_version(op, sh, x, err)) return false;
  create_log_end(op, sh, "shardCollection.end", x->ns, x->uuid, &x->version, x->empty, n);
  return true;
}

// Checks that no shard has a pending range deletion for `ns`. A shard that once stored the unsharded collection may
// have one that covers all keys, and it must not delete the documents that the shard is about to receive. A deletion
// can wait a long time for readers of the old copy, so do not set `wait` while holding the DDL lock. Without `wait`, a
// pending deletion makes the call fail with OrphanedRangeCleanUpFailed.
[[nodiscard]] static bool no_deletions(struct operation *op, struct shard *sh, const char *ns, bool wait,
                                       struct error *err) {
  struct shard_list all;
  bson_t *cmd = doc_of_str(op->arena, "cleanupOrphaned", ns);
  if (!wait) BSON_APPEND_BOOL(cmd, "justLook", true);
  return ddl_all_shards(op, sh, &all, err) && ddl_call(op, sh, &all, cmd, err);
}

// Enters the critical section under the UUID of the existing collection, or under a new UUID if there is none. It tries
// again if an insert has created the collection before the section could block it.
[[nodiscard]] static bool enter_section(struct operation *op, struct shard *sh, struct shard_collection *x,
                                        const char **owner, struct error *err) {
  for (;;) {
    const struct collection *c = store_collection(sh->node.store, x->ns);
    if (c)
      memcpy(x->uuid, c->uuid, 16);
    else
      uuid_new(x->uuid);
    *owner = ddl_owner(op->arena, TYPE, x->uuid);
    if (!section_enter(op, sh, x->ns, *owner, *owner, true, err)) return false;
    c = store_collection(sh->node.store, x->ns);
    if (!c || !memcmp(c->uuid, x->uuid, 16)) return true;
    section_leave(sh, x->ns, *owner);
  }
}

// Shards the collection, unless moveCollection has placed it on another shard. In that case, it only sets *elsewhere to
// that shard's name. Otherwise *elsewhere stays NULL.
[[nodiscard]] static bool shard_it(struct operation *op, struct shard *sh, struct shard_collection *x,
                                   const char **elsewhere, struct error *err) {
  struct routing *r;
  bool done = false;
  if (!metadata_load(op, sh->metadata, x->ns, &r, err)) return false;
  bool ok = shard_collection_check_tracked(op->arena, sh, x, r, &done, elsewhere, err);
  bool tracked = r->tracked;
  routing_unref(r);
  if (!ok || done || *elsewhere) return ok;
  if (tracked && !no_deletions(op, sh, x->ns, false, err)) return false;
  const char *owner;
  return shard_collection_check_early(op->arena, sh, x, err) && enter_section(op, sh, x, &owner, err) &&
         shard_blocked(op, sh, x, owner, err);
}

// --- a collection that was moved ---

// Delegates the operation to the shard that stores the collection, because the checks need its documents and indexes.
// This shard keeps the DDL lock meanwhile.
[[nodiscard]] static bool ask_owner(struct request *r, const char *shard, struct shard_collection *x,
                                    struct error *err) {
  struct operation *op = r->op;
  const bson_t *reply;
  bson_t *cmd = arena_bson(op->arena), version;
  BSON_APPEND_UTF8(cmd, "_shardsvrShardMovedCollection", r->coll);
  bson_copy_to_excluding_noinit(r->body, cmd, r->name, "$db", NULL);
  if (!ddl_decide(op, shard_of(r), err)) return false;
  while (!peer_call(op, shard_of(r), shard, r->db, cmd, PEER_TIMEOUT_MS, true, &reply, err)) {
    if (ddl_refused(err)) return false;
    if (!op_sleep(op, RETRY_MS, err)) return false;
  }
  return doc_uuid(reply, "collectionUUID", x->uuid) && doc_doc(reply, "collectionVersion", &version) &&
         chunk_version_parse(&version, &x->version, err);
}

static void reply_collection(const struct shard_collection *x, bson_t *reply) {
  doc_append_uuid(reply, "collectionUUID", x->uuid);
  chunk_version_append(reply, "collectionVersion", &x->version);
}

[[nodiscard]] static bool moved_run(struct request *r, bson_t *reply, struct error *err) {
  struct shard *sh = shard_of(r);
  struct shard_collection x;
  const char *elsewhere = NULL;
  if (!shard_collection_parse(r, &x, err) || !ddl_enter(r->op, sh, r->ns, err)) return false;
  bool ok = shard_it(r->op, sh, &x, &elsewhere, err);
  ddl_leave(sh, r->ns);
  if (ok && elsewhere)
    return error_set(err, ERR_ConflictingOperationInProgress, "Collection %s was moved to shard %s meanwhile", r->ns,
                     elsewhere);
  if (ok) reply_collection(&x, reply);
  return ok;
}

[[nodiscard]] static bool shard_moved_collection(struct request *r, bson_t *reply, struct error *err) {
  return request_needs_collection(r, err) && ddl_run(r, moved_run, reply, err);
}

// --- create without a shard key ---

static bool own_field(const char *name) {
  static const char *const names[] = {"_shardsvrCreateCollection",
                                      "clientOperationKey",
                                      "databaseVersion",
                                      "shardVersion",
                                      "shardKey",
                                      "unsplittable",
                                      "writeConcern",
                                      "lsid",
                                      "txnNumber",
                                      "maxTimeMS",
                                      NULL};
  for (size_t i = 0; names[i]; i++)
    if (!strcmp(names[i], name)) return true;
  return name[0] == '$';
}

// Finds out whether the name is taken by a collection that the node's own `create` must not touch. As on MongoDB, the
// usual cases need no majority of the config servers.
[[nodiscard]] static bool check_taken(struct request *r, bool *taken, struct error *err) {
  struct shard *sh = shard_of(r);
  if (!catalog_has_majority(r->op, sh->config)) {
    struct ns_metadata *n = metadata_ns(sh->metadata, r->ns);
    metadata_pin(n);
    bool untracked = (n->routing || new_collection_admit(r->op, sh, r, n)) && !n->routing->tracked;
    metadata_unpin(n);
    *taken = !untracked;
    if (untracked || ddl_namespace(sh->node.store, r->ns)) return true;
  }
  struct routing *known;
  if (!metadata_load(r->op, sh->metadata, r->ns, &known, err)) return false;
  *taken = known->tracked;
  routing_unref(known);
  return true;
}

// Creates an untracked collection, which exists only on this shard, by running the node's own `create`.
[[nodiscard]] static bool create_untracked(struct request *r, bson_t *reply, struct error *err) {
  struct shard *sh = shard_of(r);
  bool taken;
  if (!check_taken(r, &taken, err)) return false;
  const struct collection *there = ddl_namespace(sh->node.store, r->ns);
  if (taken) // the collection exists, so only its options are compared
    return create_options_check(r->op->arena, r->ns, r->body, err) &&
           (!there || create_is_same(r->op->arena, there, r->body, err));
  bson_t *cmd = arena_bson(r->op->arena), *answer = arena_bson(r->op->arena);
  BSON_APPEND_UTF8(cmd, "create", r->coll);
  for (bson_iter_t it = doc_iter(r->body); bson_iter_next(&it);)
    if (!own_field(bson_iter_key(&it))) doc_append_iter(cmd, NULL, &it);
  // If a later write creates the collection first, this command has no effect.
  return ddl_decide(r->op, sh, err) && dispatch_local(sh->node.dispatcher, r->op, r->db, cmd, answer, err);
}

// --- the command ---

[[nodiscard]] static bool shard_entered(struct request *r, bson_t *reply, struct error *err) {
  struct shard_collection x;
  const char *elsewhere = NULL;
  if (!shard_collection_parse(r, &x, err) || !shard_it(r->op, shard_of(r), &x, &elsewhere, err) ||
      (elsewhere && !ask_owner(r, elsewhere, &x, err)))
    return false;
  reply_collection(&x, reply);
  return true;
}

[[nodiscard]] static bool create_or_shard_now(struct request *r, bson_t *reply, struct error *err) {
  struct shard *sh = shard_of(r);
  bson_t key;
  if (!ddl_enter(r->op, sh, r->ns, err)) return false;
  bool sharded = doc_doc(r->body, "shardKey", &key) && !doc_bool(r->body, "unsplittable", false);
  bool ok = version_check_database(r->op, sh, r, r->db, err) &&
            (sharded ? shard_entered(r, reply, err) : create_untracked(r, reply, err));
  ddl_leave(sh, r->ns);
  return ok;
}

[[nodiscard]] static bool create_or_shard(struct request *r, bson_t *reply, struct error *err) {
  while (!create_or_shard_now(r, reply, err)) {
    struct error ignored; // after a timeout or another error, the next attempt checks again
    if (err->code != ERR_OrphanedRangeCleanUpFailed) return false;
    (void)no_deletions(r->op, shard_of(r), r->ns, true, &ignored);
    if (!op_check(r->op, err)) return false;
  }
  return true;
}

[[nodiscard]] static bool create_collection(struct request *r, bson_t *reply, struct error *err) {
  return request_needs_collection(r, err) &&
         ddl_coordinate(r, (struct ddl_scope){.ns = r->ns}, create_or_shard, reply, err);
}

const struct command shardd_create_commands[] = {
    {"_shardsvrCreateCollection", NULL, CMD_WRITE | CMD_INTERNAL, create_collection,
     "Creates a collection, or gives one a shard key."},
    {"_shardsvrShardMovedCollection", NULL, CMD_WRITE | CMD_INTERNAL, shard_moved_collection,
     "Gives a shard key to a collection that is here and not on its database's primary shard."},
    {0},
};
