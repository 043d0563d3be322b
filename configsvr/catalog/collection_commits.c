// The config server's part of creating, dropping and renaming collections. The database's primary shard coordinates
// these operations, and each takes effect here in one log entry. A new primary of the coordinator may repeat a commit,
// which then gets the same reply.
#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/query/buckets.h"
#include "common/sharding/zone_rows.h"
#include "configsvr/catalog/chunk_commands.h"
#include "configsvr/catalog/collection_parts.h"
#include "configsvr/commands.h"

static const char *const collection_namespaces[] = {"config.collections", "config.chunks", "config.tags",
                                                    "config.databases", "config.shards"};
enum { N_NAMESPACES = 5 };

// --- create ---

struct create {
  const char *ns;
  struct collection_type coll; // the commit assigns the epoch and the timestamp
  struct new_chunk *chunks;
  size_t n;
  bool has_db_version;
  struct database_version db_version;
  struct chunk_version version; // result
};

[[nodiscard]] static bool parse_create(struct request *r, struct create *x, struct error *err) {
  struct arena *a = r->op->arena;
  bson_t view;
  if (!request_namespace(r, &x->ns, err) || !request_copy_doc(r, "key", &x->coll.key, err)) return false;
  if (!doc_uuid(r->body, "uuid", x->coll.uuid)) return error_set(err, ERR_BadValue, "uuid must be a UUID");
  x->coll.ns = x->ns;
  x->coll.unique = doc_bool(r->body, "unique", false);
  x->coll.unsplittable = doc_bool(r->body, "unsplittable", false);
  x->coll.allow_migrations = x->coll.permit_migrations = true;
  if (doc_doc(r->body, "defaultCollation", &view) && !bson_empty(&view)) {
    x->coll.default_collation = doc_copy(a, &view);
  }
  if (doc_doc(r->body, "timeseriesFields", &view)) x->coll.time_series = doc_copy(a, &view);
  if (doc_doc(r->body, "dbVersion", &view)) {
    x->has_db_version = true;
    if (!database_version_parse(&view, &x->db_version, err)) return false;
  }
  return parse_new_chunks(r, a, x->coll.key, &x->chunks, &x->n, err);
}

[[nodiscard]] static bool check_database(struct commit *c, const struct create *x, struct error *err) {
  struct database_type d;
  bool found;
  const char *db = namespace_database(c->arena, x->ns);
  if (strcmp(db, "config") == 0) return true; // config.system.sessions: the config database is not in config.databases
  if (!catalog_read_database(c->cs, c->arena, db, &d, &found, err)) return false;
  if (!found) return error_set(err, ERR_NamespaceNotFound, "database %s not found", db);
  if (!x->has_db_version || database_version_equal(&d.version, &x->db_version)) return true;
  return error_stale_db_version(err, c->arena, db, &x->db_version, &d.version);
}

static bool same_options(const struct collection_type *have, const struct collection_type *want) {
  bool same_collation = !have->default_collation == !want->default_collation &&
                        (!have->default_collation || bson_equal(have->default_collation, want->default_collation));
  return shard_key_equal_patterns(have->key, want->key) && have->unique == want->unique && same_collation &&
         have->unsplittable == want->unsplittable;
}

[[nodiscard]] static bool refuse_existing(struct commit *c, const struct create *x, const struct collection_type *have,
                                          struct error *err) {
  return error_set(err, ERR_AlreadyInitialized,
                   "Collection '%s' already exists with a differnt shard key. Requested %s but found %s", x->ns,
                   doc_text(c->arena, x->coll.key), doc_text(c->arena, have->key));
}

static bool is_key_prefix(const struct shard_key *key, const bson_t *bound) {
  size_t n = 0;
  for (bson_iter_t it = doc_iter(bound); bson_iter_next(&it); n++) {
    if (n == key->n || strcmp(bson_iter_key(&it), key->paths[n]) != 0) return false;
  }
  return true;
}

// Marks the ranges on a time series' own name as ignored (zone_rows.h). config.tags allows only one range of a
// collection to start at a bound, so those that start where one of `zones` does are deleted.
[[nodiscard]] static bool ignore_own_zones(struct commit *c, const char *ns, const struct tag_type *zones, size_t n,
                                           struct error *err) {
  struct tag_type *own;
  size_t n_own;
  if (!catalog_read_tags(c->cs, c->arena, ns, &own, &n_own, err)) return false;
  for (const struct tag_type *z = own; z < own + n_own; z++) {
    if (zone_starting_at(zones, n, z->min) ? !delete_tag(c, z, err)
                                           : !commit_put(c, "config.tags", zone_row_doc(c->arena, z, true), err))
      return false;
  }
  return true;
}

// Completes the bounds of the zones that were defined with a prefix of the shard key. updateZoneKeyRange completes its
// arguments from now on, so it could not find these ranges otherwise. A time series gets the zones of
// system.buckets.NAME.
[[nodiscard]] static bool complete_zones(struct commit *c, const struct create *x, struct error *err) {
  const bson_t *series = x->coll.time_series;
  struct shard_key key;
  struct tag_type *zones;
  size_t n = 0, n_changed = 0;
  if (!shard_key_parse(c->arena, x->coll.key, &key, err) ||
      !catalog_read_tags(c->cs, c->arena, series ? buckets_namespace(c->arena, x->ns) : x->ns, &zones, &n, err))
    return false;
  for (struct tag_type *z = zones; z < zones + n; z++) {
    if (series) tag_type_move_to_series(c->arena, x->ns, series, z);
    bool is_complete = shard_key_is_bound(&key, z->min) && shard_key_is_bound(&key, z->max);
    if (!is_complete && is_key_prefix(&key, z->min) && is_key_prefix(&key, z->max))
      tag_type_complete(c->arena, &key, z);
    else if (!series)
      continue;
    zones[n_changed++] = *z;
  }
  if (series && !ignore_own_zones(c, x->ns, zones, n_changed, err)) return false;
  for (const struct tag_type *z = zones; z < zones + n_changed; z++) {
    bool is_empty = chunk_bound_compare(z->min, z->max) == 0; // such as {a: 1} to {a: 1, b: MinKey}
    if (is_empty ? !delete_tag(c, z, err) : !commit_put(c, "config.tags", tag_type_doc(c->arena, z), err)) return false;
  }
  return true;
}

[[nodiscard]] static bool commit_create(struct commit *c, void *args, struct error *err) {
  struct create *x = args;
  struct collection_type have;
  bool found;
  if (!catalog_read_collection(c->cs, c->arena, x->ns, &have, &found, err)) return false;
  if (found) {
    bool same_uuid = memcmp(have.uuid, x->coll.uuid, 16) == 0;
    if (same_uuid && same_options(&have, &x->coll)) {
      x->version = collection_version(c->cs, c->arena, &have);
      return true;
    }
    // A tracked unsharded collection may become a sharded one; its one chunk is replaced.
    if (!same_uuid || !have.unsplittable || x->coll.unsplittable) return refuse_existing(c, x, &have, err);
    if (!delete_some_chunks(c, have.uuid, CHUNKS_PER_ENTRY, NULL, err)) return false;
  }
  if (!check_database(c, x, err) || (!x->coll.unsplittable && !complete_zones(c, x, err))) return false;
  bson_oid_init(&x->coll.epoch, NULL);
  x->coll.timestamp = c->now;
  x->coll.lastmod_ms = clock_wall_ms();
  return put_collection(c, &x->coll, x->chunks, x->n, &x->version, err);
}

bool config_commit_create_collection(struct request *r, bson_t *reply, struct error *err) {
  struct create x = {0};
  if (!parse_create(r, &x, err) ||
      !commit_run(r->op, config_of(r), collection_namespaces, N_NAMESPACES, commit_create, &x, err)) {
    return false;
  }
  doc_append_uuid(reply, "collectionUUID", x.coll.uuid);
  chunk_version_append(reply, "collectionVersion", &x.version);
  return true;
}

// --- drop ---

struct drop {
  struct config_server *cs;
  const char *ns;
  bool has_uuid, more;
  bool keep_zones; // the collection is only untracked
  uint8_t uuid[16];
};

// The first entry removes the collection's document, which completes the drop. Later entries delete any remaining
// chunks, which no collection refers to any more.
[[nodiscard]] static bool commit_drop(struct commit *c, void *args, struct error *err) {
  struct drop *x = args;
  struct collection_type have;
  bool found;
  x->more = false;
  if (!catalog_read_collection(c->cs, c->arena, x->ns, &have, &found, err)) return false;
  bool is_it = found && (!x->has_uuid || memcmp(have.uuid, x->uuid, 16) == 0);
  if (found && !is_it) return true; // the name now belongs to another collection
  if (is_it) {
    memcpy(x->uuid, have.uuid, 16);
    x->has_uuid = true;
    if (!commit_delete_str(c, "config.collections", x->ns, err) || !(x->keep_zones || delete_tags(c, x->ns, err)) ||
        !commit_placement(c, x->ns, have.uuid, NULL, 0, err)) {
      return false;
    }
  } else if (!x->keep_zones && !delete_tags(c, x->ns, err)) {
    return false;
  }
  return !x->has_uuid || delete_some_chunks(c, x->uuid, CHUNKS_PER_ENTRY, &x->more, err);
}

// The steps end, because each one deletes chunks and no new ones can be added.
[[nodiscard]] static bool drop_step(struct operation *op, void *ctx, bool *more, struct error *err) {
  struct drop *x = ctx;
  if (!commit_run(op, x->cs, collection_namespaces, N_NAMESPACES, commit_drop, x, err)) return false;
  *more = x->more;
  return true;
}

bool config_commit_drop_collection(struct request *r, bson_t *reply, struct error *err) {
  struct drop x = {.cs = config_of(r), .keep_zones = doc_bool(r->body, "keepZones", false)};
  if (!request_namespace(r, &x.ns, err)) return false;
  x.has_uuid = doc_uuid(r->body, "uuid", x.uuid);
  return op_in_batches(r->op, drop_step, &x, err); // in batches, because there may be a million chunks
}

// --- rename ---

struct rename {
  struct config_server *cs;
  const char *from, *to;
  bool has_uuid, drop_target, has_target, more;
  uint8_t uuid[16], target[16]; // `target` is the replaced collection, whose chunks are deleted
};

[[nodiscard]] static bool take_target_away(struct commit *c, struct rename *x, const struct collection_type *from,
                                           bool *done, struct error *err) {
  struct collection_type to;
  bool found;
  *done = false;
  if (!catalog_read_collection(c->cs, c->arena, x->to, &to, &found, err)) return false;
  if (!found) return true;
  bool is_recorded_target = x->has_target && memcmp(to.uuid, x->target, 16) == 0;
  if (!from && x->has_uuid && !is_recorded_target) { // the request is repeated or late
    *done = true;
    return true;
  }
  if (!x->drop_target) return error_set(err, ERR_NamespaceExists, "target namespace %s exists", x->to);
  x->has_target = true;
  memcpy(x->target, to.uuid, 16);
  return commit_delete_str(c, "config.collections", x->to, err) && delete_tags(c, x->to, err) &&
         commit_placement(c, x->to, to.uuid, NULL, 0, err);
}

// The first entry performs the rename. Later entries delete any remaining chunks of the target, which no collection
// refers to any more.
[[nodiscard]] static bool commit_rename(struct commit *c, void *args, struct error *err) {
  struct rename *x = args;
  struct collection_type coll;
  bool found, done;
  x->more = false;
  if (!catalog_read_collection(c->cs, c->arena, x->from, &coll, &found, err)) return false;
  if (found && x->has_uuid && memcmp(coll.uuid, x->uuid, 16) != 0)
    found = false; // already renamed, and the name was reused
  if (!take_target_away(c, x, found ? &coll : NULL, &done, err)) return false;
  if (x->has_target && !delete_some_chunks(c, x->target, CHUNKS_PER_ENTRY, &x->more, err)) return false;
  if (done || !found) return true; // already done, or the source is untracked
  coll.ns = x->to;
  bson_oid_init(&coll.epoch, NULL);
  coll.timestamp = c->now;
  coll.lastmod_ms = clock_wall_ms();
  return commit_delete_str(c, "config.collections", x->from, err) &&
         commit_put(c, "config.collections", collection_type_doc(c->arena, &coll), err) &&
         rename_tags(c, x->from, x->to, err);
}

// The steps end, because each one deletes chunks and no new ones can be added.
[[nodiscard]] static bool rename_step(struct operation *op, void *ctx, bool *more, struct error *err) {
  struct rename *x = ctx;
  if (!commit_run(op, x->cs, collection_namespaces, N_NAMESPACES, commit_rename, x, err)) return false;
  *more = x->more;
  return true;
}

bool config_commit_rename_collection(struct request *r, bson_t *reply, struct error *err) {
  struct rename x = {.cs = config_of(r)};
  // The source is in the field `from`, in which case the first field may be 1, or else in the first field.
  x.from = doc_str(r->body, "from", r->coll);
  if (!x.from) return error_set(err, ERR_InvalidNamespace, "%s needs the source's namespace", r->name);
  if (!request_required_str(r, "to", &x.to, err) || !namespace_valid(x.from, err) || !namespace_valid(x.to, err))
    return false;
  x.has_uuid = doc_uuid(r->body, "uuid", x.uuid);
  x.drop_target = doc_bool(r->body, "dropTarget", false);
  x.has_target = doc_uuid(r->body, "targetUUID", x.target);
  return op_in_batches(r->op, rename_step, &x, err);
}
