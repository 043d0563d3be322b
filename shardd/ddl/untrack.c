// See untrack.h.
#include "shardd/ddl/untrack.h"

#include <string.h>

#include "common/base/log.h"
#include "common/bson/doc.h"
#include "shardd/background.h"
#include "shardd/metadata/metadata.h"
#include "shardd/peer.h"
#include "shardd/ranges/range_deleter.h"

struct untracking {
  struct arena *arena; // holds this struct
  struct shard *sh;
  const char *ns;
  uint8_t uuid[16];
};

// Sets *wanted if the collection is still the one that was moved, and is unsharded on the database's primary shard.
[[nodiscard]] static bool look(struct operation *op, const struct untracking *u, struct database_type *db, bool *wanted,
                               struct error *err) {
  struct routing *r;
  if (!metadata_load_database(op, u->sh->metadata, namespace_database(op->arena, u->ns), db, wanted, err) ||
      !metadata_load(op, u->sh->metadata, u->ns, &r, err))
    return false;
  *wanted = *wanted && r->tracked && r->collection.unsplittable &&
            !memcmp(r->collection.uuid, u->uuid, sizeof u->uuid) && chunk_map_shard_count(r->chunks, db->primary) > 0;
  routing_unref(r);
  return true;
}

[[nodiscard]] static bool ask_primary(struct operation *op, const struct untracking *u, struct error *err) {
  struct database_type db;
  bool wanted;
  if (!look(op, u, &db, &wanted, err)) return false;
  if (!wanted) return true;
  bson_t *cmd = doc_of_str(op->arena, "_shardsvrUntrackUnshardedCollection", strchr(u->ns, '.') + 1);
  database_version_append(cmd, "databaseVersion", &db.version);
  return peer_call(op, u->sh, db.primary, namespace_database(op->arena, u->ns), cmd, PEER_TIMEOUT_MS, true, NULL, err);
}

static void finish(struct operation *op, struct untracking *u) {
  struct error err = {0};
  if (!ask_primary(op, u, &err))
    log_warn("SHARDING", "A collection remains in config.collections after movePrimary", "namespace:s error:e", u->ns,
             &err);
  arena_free(u->arena);
}

static void finish_after_cursors(struct operation *op, void *untracking) {
  struct untracking *u = untracking;
  struct error err;
  while (range_deleter_has_any(u->sh->deleter, u->uuid))
    if (!range_deleter_wait_change(op, u->sh->deleter, &err)) break;
  finish(op, u);
}

void untrack_after_move(struct operation *op, struct shard *sh, const char *ns) {
  const struct collection *c = store_collection(sh->node.store, ns);
  if (!c || !shard_key_equal_patterns(c->shard_key, c->indexes[0]->key)) return; // dropped or sharded meanwhile
  struct arena *a = arena_new();
  struct untracking *u = arena_alloc(a, sizeof *u);
  *u = (struct untracking){.arena = a, .sh = sh, .ns = arena_strdup(a, ns)};
  memcpy(u->uuid, c->uuid, sizeof u->uuid);
  const struct ns_metadata *n = metadata_find_ns(sh->metadata, ns);
  if (n && n->users)
    background_start(sh, "untrack after movePrimary", finish_after_cursors, u);
  else
    finish(op, u);
}
