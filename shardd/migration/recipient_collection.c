// Creates the collection on the recipient with the donor's definition, or compares an existing collection with it.
#include "shardd/ddl/ddl_coordinator.h"
#include "shardd/migration/recipient.h"

#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "shardd/ddl/local_collection.h"
#include "shardd/peer.h"

[[nodiscard]] static bool ask_donor(struct operation *op, struct migration_recipient *r, struct collection_plan *plan,
                                    struct error *err) {
  bson_t *cmd = doc_of_str(op->arena, "_shardsvrCollectionInfo", r->ns);
  const bson_t *info;
  return peer_call(op, r->sh, r->from_shard, "admin", cmd, PEER_TIMEOUT_MS, true, &info, err) &&
         collection_plan_parse(op->arena, r->ns, info, plan, err);
}

[[nodiscard]] static bool other_uuid(struct operation *op, const struct migration_recipient *r,
                                     const struct collection *c, struct error *err) {
  char ours[37], theirs[37];
  uuid_text(c->uuid, ours);
  uuid_text(r->collection, theirs);
  return error_set(
      err, ERR_InvalidUUID,
      "Cannot receive chunk %s for collection %s because we already have an identically named collection "
      "with UUID %s, which differs from the donor's UUID %s. Manually drop the collection on this shard if "
      "it contains data from a previous incarnation of %s",
      range_text(op->arena, r->min, r->max), r->ns, ours, theirs, r->ns);
}

struct collection *recipient_collection(const struct migration_recipient *r, struct error *err) {
  struct collection *c = store_collection_by_uuid(r->sh->node.store, r->collection);
  if (!c) (void)recipient_collection_gone(r, err);
  return c;
}

bool recipient_collection_gone(const struct migration_recipient *r, struct error *err) {
  return error_set(err, ERR_NamespaceNotFound, "The collection %s was dropped while a range of it was received", r->ns);
}

bool recipient_learn_collection(struct operation *op, struct migration_recipient *r, struct error *err) {
  struct collection_plan *plan = arena_alloc(op->arena, sizeof *plan);
  // Update the shard registry first, because the donor's name may now belong to another replica set.
  if (!shard_registry_follow(op, r->sh->shards, err) || !ask_donor(op, r, plan, err)) return false;
  r->plan = plan;
  memcpy(r->collection, plan->uuid, 16);
  return true;
}

// Returns the name of an index that the donor has and this shard lacks, or NULL.
static const char *missing_index(const struct migration_recipient *r, const struct collection *c) {
  for (bson_iter_t it = doc_iter(r->plan->indexes); bson_iter_next(&it);) {
    const bson_t *spec = ITER_DOC(&it);
    const char *name = doc_str(spec, "name", "");
    size_t i = 0;
    while (i < c->n_indexes && strcmp(c->indexes[i]->name, name) != 0) i++;
    if (i == c->n_indexes) return name;
  }
  return NULL;
}

static bool is_empty(const struct collection *c) {
  struct collection_stats stats;
  collection_stats(c, &stats);
  return stats.count == 0;
}

// Asks the database's primary shard whether it is changing the collection's indexes on all shards.
[[nodiscard]] static bool indexes_are_changing(struct operation *op, const struct migration_recipient *r,
                                               bool *changing, struct error *err) {
  struct database_type db;
  const bson_t *reply;
  bool exists;
  bson_t *count = ARENA_BCON(op->arena, "count", BCON_UTF8(strchr(DDL_NS, '.') + 1), "query", "{", "_id.namespace",
                             BCON_UTF8(r->ns), "}");
  if (!metadata_load_database(op, r->sh->metadata, namespace_database(op->arena, r->ns), &db, &exists, err))
    return false;
  if (!exists) return recipient_collection_gone(r, err);
  if (!peer_call(op, r->sh, db.primary, "config", count, PEER_TIMEOUT_MS, true, &reply, err)) return false;
  *changing = doc_i64(reply, "n", 0) > 0;
  return true;
}

// Builds the donor's indexes, unless a dropIndexes that has not reached the donor yet explains why they are missing.
[[nodiscard]] static bool complete_indexes(struct operation *op, struct migration_recipient *r, struct error *err) {
  struct ddl d = {.op = op, .node = &r->sh->node, .quiet = true};
  struct collection_plan *plan = arena_alloc(op->arena, sizeof *plan);
  struct create_indexes_result ignored;
  bool changing = false;
  if (!indexes_are_changing(op, r, &changing, err)) return false;
  if (changing) return true;
  if (!ask_donor(op, r, plan, err)) return false; // an index change may have finished since the previous request
  r->plan = plan;
  return bson_empty(plan->indexes) || ddl_create_indexes(&d, r->ns, plan->indexes, &ignored, err);
}

[[nodiscard]] static bool compare_indexes(struct operation *op, const struct migration_recipient *r,
                                          const struct collection *c, struct error *err) {
  const char *missing = missing_index(r, c);
  if (!missing) return index_builds_await(op, &r->sh->node, r->collection, err);
  return error_set(err, ERR_IndexNotFound,
                   "aborting migration, shard is missing the index %s and has chunks of %s. Create or drop the index "
                   "through a router",
                   missing, r->ns);
}

bool recipient_prepare_collection(struct operation *op, struct migration_recipient *r, struct error *err) {
  bool owner;
  if (!local_collection_has_chunks(op, r->sh, r->ns, &owner, err)) return false;
  const struct collection *c = store_collection(r->sh->node.store, r->ns);
  if (c && memcmp(c->uuid, r->collection, 16) != 0) return other_uuid(op, r, c, err);
  if (!c || !owner) return local_collection_ensure(op, r->sh, r->plan, err);
  if (missing_index(r, c) && is_empty(c) && !complete_indexes(op, r, err)) return false;
  c = recipient_collection(r, err);
  return c && compare_indexes(op, r, c, err);
}
