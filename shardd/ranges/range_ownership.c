// See range_ownership.h.
#include "shardd/ranges/range_ownership.h"

#include <string.h>

#include "common/bson/doc.h"
#include "shardd/metadata/metadata.h"

// A collection that the config server does not track is wholly on its database's primary shard.
[[nodiscard]] static bool owns_untracked(struct operation *op, struct shard *sh, const char *ns, bool *owned,
                                         struct error *err) {
  struct database_type d;
  bool exists;
  if (!metadata_load_database(op, sh->metadata, namespace_database(op->arena, ns), &d, &exists, err)) return false;
  *owned = exists && !strcmp(d.primary, sh->name);
  return true;
}

[[nodiscard]] static bool owns_part(struct operation *op, struct shard *sh, const struct range_deletion_doc *t,
                                    const char *ns, bool *owned, struct error *err) {
  struct routing *r;
  if (!metadata_load(op, sh->metadata, ns, &r, err)) return false;
  bool same = r->tracked && !memcmp(r->collection.uuid, t->collection, 16) &&
              chunk_map_key(r->chunks)->n == bson_count_keys(t->min);
  *owned = same && range_has_owner(r->chunks, sh->name, bound_point(op->arena, t->min), bound_end(op->arena, t->max));
  routing_unref(r);
  return same || error_set(err, ERR_ConflictingOperationInProgress, "%s was renamed, refined or dropped meanwhile", ns);
}

// The collection is looked up by UUID, because a rename changes its name on the config server and on this shard at
// different times.
bool range_is_owned(struct operation *op, struct shard *sh, const struct range_deletion_doc *t, bool *owned,
                    struct error *err) {
  bson_t *filter = arena_bson(op->arena);
  const bson_t **rows;
  size_t n;
  doc_append_uuid(filter, "uuid", t->collection);
  *owned = false;
  if (!store_collection_by_uuid(sh->node.store, t->collection)) return true;
  if (!catalog_find(op, sh->config, "collections", filter, NULL, 1, &rows, &n, err)) return false;
  if (n) return owns_part(op, sh, t, doc_str(rows[0], "_id", ""), owned, err);
  const struct collection *c = store_collection_by_uuid(sh->node.store, t->collection);
  return !c || owns_untracked(op, sh, arena_strdup(op->arena, c->ns), owned, err);
}
