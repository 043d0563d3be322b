// movePrimary, which the database's current primary shard coordinates:
// 1. It migrates the unsharded collections that it stores to the new primary shard (move_collection.h).
// 2. It blocks requests for the database, waits until earlier writes are applied, and moves the collections that were
//    created during step 1. If a temporary error prevents that, it starts again at step 1.
// 3. The new primary shard creates the database's other collections, without their documents.
// 4. It logs the coordinator document. From here on, the operation only rolls forward.
// 5. The config server commits the change.
// 6. It removes the document and unblocks the database. The waiting requests are then routed to the new primary shard.
// 7. The collections that were untracked before the move are untracked again (untrack.h).
//
// Invariants
// - From step 4 to step 6, all of the database's collections are tracked, and none can be created. No collection can
//   therefore stay on this shard where routers would not find it.
// - A commit without a reply may still be in flight. This shard therefore completes the recorded operation before it
//   refreshes the database's metadata (move_primary_settle()).
#include "shardd/ddl/move_primary.h"

#include <string.h>

#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/store/catalog/successor.h"
#include "common/service/faults/fail_points.h"
#include "shardd/change_log.h"
#include "shardd/ddl/ddl_run.h"
#include "shardd/ddl/ddl_send.h"
#include "shardd/ddl/local_collection.h"
#include "shardd/ddl/move_collection.h"
#include "shardd/ddl/retry_records.h"
#include "shardd/ddl/untrack.h"
#include "shardd/metadata/cache_writer.h"
#include "shardd/metadata/version_check.h"

#define MOVE_PRIMARY "movePrimary"

struct move_primary {
  struct request *r;
  struct shard *sh;
  const char *db, *to;
  struct map *untracked; // the set of namespaces that were not tracked before they moved
};

// --- the database's collections ---

struct names {
  struct arena *arena;
  const char *prefix; // "db."
  const char **ns;
  size_t n, cap;
};

static bool add_name(void *ctx, struct collection *c) {
  struct names *l = ctx;
  if (strncmp(c->ns, l->prefix, strlen(l->prefix)) != 0 || namespace_is_aside(c->ns)) return true;
  ARENA_PUSH(l->arena, l->ns, l->n, l->cap, arena_strdup(l->arena, c->ns));
  return true;
}

// Lists all collections of the database. Its primary shard has each of them, even if it owns none of its documents.
static struct names list_collections(struct arena *a, struct shard *sh, const char *db) {
  struct names l = {.arena = a, .prefix = arena_printf(a, "%s.", db)};
  store_each_collection(sh->node.store, add_name, &l);
  return l;
}

// --- steps 1 and 2 ---

[[nodiscard]] static bool hand_over_one(struct operation *op, const struct move_primary *m, const char *ns,
                                        struct error *err) {
  struct shard *sh = m->sh;
  struct routing *r;
  if (!metadata_load(op, sh->metadata, ns, &r, err)) return false;
  bool here = !r->tracked || (r->collection.unsplittable && chunk_map_shard_count(r->chunks, sh->name) > 0);
  if (!r->tracked) map_puts(m->untracked, ns, sh);
  routing_unref(r);
  return !here || collection_move(op, m->r, ns, m->to, err) ||
         err->code == ERR_NamespaceNotFound; // dropped or sharded meanwhile
}

[[nodiscard]] static bool hand_over(struct operation *op, const struct move_primary *m, struct error *err) {
  struct names l = list_collections(op->arena, m->sh, m->db);
  for (size_t i = 0; i < l.n; i++)
    if (!store_view(m->sh->node.store, l.ns[i]) && !hand_over_one(op, m, l.ns[i], err)) return false;
  return true;
}

static bool is_one_of(const bson_t *const *docs, size_t n, const char *ns) {
  for (size_t i = 0; i < n; i++)
    if (!strcmp(doc_str(docs[i], "_id", ""), ns)) return true;
  return false;
}

// Moves the collections that are still untracked. The database is blocked, so no further ones can be created.
[[nodiscard]] static bool hand_over_rest(struct operation *op, const struct move_primary *m, struct error *err) {
  const bson_t **tracked;
  size_t n;
  if (!ddl_tracked_of(op, m->sh, m->db, &tracked, &n, err)) return false;
  struct names l = list_collections(op->arena, m->sh, m->db);
  for (size_t i = 0; i < l.n; i++) {
    if (is_one_of(tracked, n, l.ns[i]) || store_view(m->sh->node.store, l.ns[i])) continue;
    map_puts(m->untracked, l.ns[i], m->sh);
    if (!collection_move_at_once(op, m->r, l.ns[i], m->to, err)) return false;
  }
  return true;
}

// --- steps 3 to 6 ---

[[nodiscard]] static bool tell_new_primary(struct operation *op, const struct move_primary *m, struct error *err) {
  struct names l = list_collections(op->arena, m->sh, m->db);
  for (size_t i = 0; i < l.n; i++) {
    const struct collection *c = ddl_namespace(m->sh->node.store, l.ns[i]);
    if (!c) continue;
    bson_t *cmd = doc_of_str(op->arena, "_shardsvrCreateCollectionParticipant", l.ns[i]);
    collection_plan_append(cmd, c);
    BSON_APPEND_BOOL(cmd, "unlessThere", true);
    append_majority(cmd);
    if (!ddl_send_to_shard(op, m->sh, m->to, "admin", cmd, NULL, err)) return false;
  }
  return true;
}

static const bson_t *make_document(struct arena *a, const struct move_primary *m, const struct database_version *v) {
  bson_t *doc = ddl_document(a, m->db, MOVE_PRIMARY);
  BSON_APPEND_UTF8(doc, "toShard", m->to);
  database_version_append(doc, "dbVersion", v);
  return doc;
}

[[nodiscard]] static bool tell_config(struct operation *op, struct shard *sh, const char *db, const bson_t *doc,
                                      struct error *err) {
  bson_t *cmd = arena_bson(op->arena), version;
  if (!doc_doc(doc, "dbVersion", &version)) return true;
  BSON_APPEND_UTF8(cmd, "_configsvrCommitMovePrimary", db);
  BSON_APPEND_UTF8(cmd, "to", doc_str(doc, "toShard", ""));
  BSON_APPEND_DOCUMENT(cmd, "expectedDatabaseVersion", &version);
  append_majority(cmd);
  return ddl_send_to_config(op, sh, cmd, NULL, err);
}

// Drops the database's views, which the new primary shard has by now.
[[nodiscard]] static bool drop_views(struct operation *op, struct shard *sh, const char *db, struct error *err) {
  struct names l = list_collections(op->arena, sh, db);
  for (size_t i = 0; i < l.n; i++) {
    const struct collection *view = store_view(sh->node.store, l.ns[i]);
    if (view && !local_collection_drop(op, sh, l.ns[i], view->uuid, err)) return false;
  }
  return true;
}

bool ddl_resume_move_primary(struct operation *op, struct shard *sh, const char *ns, const bson_t *doc,
                             struct error *refused, struct error *err) {
  if (!tell_config(op, sh, ns, doc, err)) {
    if (!ddl_refused(err)) return false;
    *refused = *err;
  } else if (!drop_views(op, sh, ns, err)) {
    return false;
  }
  return ddl_forget(op, sh, doc, err);
}

bool move_primary_settle(struct operation *op, struct shard *sh, const char *db, struct error *err) {
  bson_value_t id;
  const bson_t *doc;
  struct error refused; // ignored: the database stays here, as the refresh will find
  doc_value(ddl_document(op->arena, db, MOVE_PRIMARY), "_id", &id);
  return !local_find_id(&sh->node, op->arena, DDL_NS, &id, &doc) ||
         ddl_resume_move_primary(op, sh, db, doc, &refused, err);
}

static void log_step(const struct move_primary *m, const char *what, const struct error *e);

[[nodiscard]] static bool go_forward(struct operation *op, const struct move_primary *m, const bson_t *doc,
                                     struct error *err) {
  if (!ddl_remember(op, m->sh, doc, err) || !fail_point_pause(op, FAIL_hangBeforeMovePrimaryCommit, err) ||
      !ddl_carry_out(op, m->sh, m->db, doc, ddl_resume_move_primary, err))
    return false;
  log_step(m, "movePrimary.commit", NULL);
  return true;
}

// --- Running the steps ---

// Performs steps 2 to 6 while the database is blocked. Clears *done if a temporary error has prevented a move in step
// 2.
[[nodiscard]] static bool switch_blocked(struct operation *op, const struct move_primary *m,
                                         const struct database_version *v, bool *done, struct error *err) {
  if (!ddl_turn_away(op, m->sh, m->db, err)) return false;
  *done = hand_over_rest(op, m, err);
  if (!*done) return collection_move_passes(err);
  return tell_new_primary(op, m, err) && retry_records_send_to(op, m->sh, m->db, m->to, err) &&
         cache_forget_database(op, m->sh, m->db, err) && go_forward(op, m, make_document(op->arena, m, v), err);
}

[[nodiscard]] static bool switch_entered(struct operation *op, const struct move_primary *m, bool *done,
                                         struct error *err) {
  struct shard *sh = m->sh;
  struct database_type t;
  bool exists;
  if (!version_check_database(op, sh, m->r, m->db, err) ||
      !metadata_load_database(op, sh->metadata, m->db, &t, &exists, err))
    return false;
  if (!exists) return error_set(err, ERR_NamespaceNotFound, "database %s not found", m->db);
  metadata_block_database(sh->metadata, m->db, true);
  bool ok = switch_blocked(op, m, &t.version, done, err);
  metadata_invalidate_database(sh->metadata, m->db);
  metadata_block_database(sh->metadata, m->db, false);
  return ok;
}

[[nodiscard]] static bool move_step(struct operation *op, void *ctx, bool *more, struct error *err) {
  const struct move_primary *m = ctx;
  bool done = false;
  if (!hand_over(op, m, err) || !ddl_enter(op, m->sh, m->db, err)) return false;
  bool ok = switch_entered(op, m, &done, err);
  ddl_leave(m->sh, m->db);
  *more = !done;
  return ok;
}

// --- the command ---

static void log_step(const struct move_primary *m, const char *what, const struct error *e) {
  struct operation *op = m->r->op;
  bson_t *details = ARENA_BCON(op->arena, "from", BCON_UTF8(m->sh->name), "to", BCON_UTF8(m->to));
  if (e) BSON_APPEND_UTF8(details, "error", e->message);
  log_change(op, m->sh, what, m->db, details);
}

static void untrack_all(struct operation *op, const struct move_primary *m) {
  struct names l = list_collections(op->arena, m->sh, m->db);
  ddl_joined_no_more(m->sh, m->db);
  for (size_t i = 0; i < l.n; i++)
    if (map_gets(m->untracked, l.ns[i])) untrack_after_move(op, m->sh, l.ns[i]);
}

[[nodiscard]] static bool move_primary_run(struct request *r, bson_t *reply, struct error *err) {
  struct move_primary m = {.r = r, .sh = shard_of(r), .db = r->coll, .to = doc_str(r->body, "to", "")};
  if (!version_check_database(r->op, m.sh, r, m.db, err)) return false;
  if (!strcmp(m.to, m.sh->name)) return true;
  // Later DDL commands in the database may have to wait for this job, so it does not start without its recipient.
  struct shard_list recipient = {.names = &m.to, .n = 1};
  if (!ddl_check_target(r->op, m.sh, m.to, err) || !ddl_check_answers(r->op, m.sh, &recipient, err) ||
      !ddl_continue_unattended(r->op, m.sh, err))
    return false;
  log_step(&m, "movePrimary.start", NULL);
  m.untracked = map_new();
  bool ok = op_in_batches(r->op, move_step, &m, err);
  if (ok) untrack_all(r->op, &m);
  map_free(m.untracked, NULL);
  log_step(&m, ok ? "movePrimary.end" : "movePrimary.error", ok ? NULL : err);
  if (ok) log_info("SHARDING", "Changed the primary shard of a database", "db:s from:s to:s", m.db, m.sh->name, m.to);
  return ok;
}

[[nodiscard]] static bool move_primary(struct request *r, bson_t *reply, struct error *err) {
  const char *to;
  if (!r->coll || strchr(r->coll, '.')) return error_set(err, ERR_InvalidNamespace, "Invalid database name");
  return request_required_str(r, "to", &to, err) &&
         ddl_coordinate(r, (struct ddl_scope){.ns = r->coll}, move_primary_run, reply, err);
}

const struct command shardd_move_primary_commands[] = {
    {"_shardsvrMovePrimary", NULL, CMD_WRITE | CMD_ADMIN_ONLY | CMD_INTERNAL, move_primary,
     "Makes another shard the primary of a database."},
    {0},
};
