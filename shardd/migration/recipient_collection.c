// The collection on the recipient: created as the donor has it, or compared with it.
#include "shardd/migration/migration_destination.h"

#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "shardd/ddl/local_collection.h"
#include "shardd/peer.h"

static bool ask_donor(struct operation *op, struct reception *r, struct collection_plan *plan, struct error *err) {
  bson_t *cmd = arena_bson(op->arena);
  BSON_APPEND_UTF8(cmd, "_shardsvrCollectionInfo", r->ns);
  const bson_t *info;
  return peer_call(op, r->sh, r->from_shard, "admin", cmd, PEER_TIMEOUT_MS, true, &info, err) &&
         collection_plan_parse(op->arena, r->ns, info, plan, err);
}

static bool other_uuid(struct operation *op, const struct reception *r, const struct collection *c, struct error *err) {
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

struct collection *reception_collection(const struct reception *r, struct error *err) {
  struct collection *c = store_collection_by_uuid(r->sh->node.store, r->collection);
  if (!c) (void)reception_collection_gone(r, err);
  return c;
}

bool reception_collection_gone(const struct reception *r, struct error *err) {
  return error_set(err, ERR_NamespaceNotFound, "The collection %s was dropped while a range of it was received", r->ns);
}

bool reception_learn_collection(struct operation *op, struct reception *r, struct error *err) {
  struct collection_plan *plan = arena_alloc(op->arena, sizeof *plan);
  // The donor's name may have been another replica set's when it was last looked up.
  if (!shard_registry_follow(op, r->sh->shards, err) || !ask_donor(op, r, plan, err)) return false;
  r->plan = plan;
  memcpy(r->collection, plan->uuid, 16);
  return true;
}

// The name of one of the donor's indexes that is not here; NULL = none.
static const char *missing_index(const struct reception *r, const struct collection *c) {
  bson_iter_t it;
  bson_t spec;
  for (bson_iter_init(&it, r->plan->indexes); bson_iter_next(&it);) {
    iter_doc(&spec, &it);
    const char *name = doc_str(&spec, "name", "");
    size_t i = 0;
    while (i < c->n_indexes && strcmp(c->indexes[i]->name, name) != 0) i++;
    if (i == c->n_indexes) return name;
  }
  return NULL;
}

// invariant: a move changes no index of a shard that has chunks: it may just have dropped what the donor still has.
static bool compare_indexes(struct operation *op, const struct reception *r, const struct collection *c,
                            struct error *err) {
  const char *missing = missing_index(r, c);
  if (!missing) return index_builds_await(op, &r->sh->node, r->collection, err);
  return error_set(err, ERR_IndexNotFound,
                   "aborting migration, shard is missing the index %s and has chunks of %s. Create or drop the index "
                   "through a router",
                   missing, r->ns);
}

bool reception_prepare_collection(struct operation *op, struct reception *r, struct error *err) {
  bool owner;
  if (!local_collection_has_chunks(op, r->sh, r->ns, &owner, err)) return false;
  const struct collection *c = store_collection(r->sh->node.store, r->ns);
  if (c && memcmp(c->uuid, r->collection, 16) != 0) return other_uuid(op, r, c, err);
  return c && owner ? compare_indexes(op, r, c, err) : local_collection_ensure(op, r->sh, r->plan, err);
}
