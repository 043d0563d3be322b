// The config server's part of resharding a collection and of refining its shard key. Each commit is one log entry.
//
// Both requests name the old and the new epoch, by which a repeated commit is recognized. An error with `refused: true`
// means that the change is not committed. After any other error, the outcome is unknown.
#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "configsvr/catalog/chunk_commands.h"
#include "configsvr/catalog/collection_parts.h"
#include "configsvr/commands.h"

enum { REFINED_BYTES_MOST = 12 << 20, CHUNK_ROW_BYTES = 300 }; // all chunks are rewritten in one entry

struct key_commit {
  const struct request *r;
  const char *ns, *logged_as;
  bson_oid_t old_epoch, new_epoch;
  struct shard_key key;
  struct new_chunk *chunks; // only for a resharding
  size_t n_chunks;
  // Writes the collection, which already has its new key and generation, with its chunks and zones.
  bool (*put)(struct commit *c, const struct key_commit *x, struct collection_type *coll, struct error *err);
};

[[nodiscard]] static bool refuse(const struct key_commit *x, struct error *err) {
  bson_t *extra = ARENA_BCON(x->r->op->arena, "refused", BCON_BOOL(true));
  return error_extra(err, x->r->op->arena, extra);
}

[[nodiscard]] static bool commit_key(struct commit *c, void *args, struct error *err) {
  const struct key_commit *x = args;
  struct collection_type coll;
  bool found;
  if (!catalog_read_collection(c->cs, c->arena, x->ns, &coll, &found, err)) return false;
  if (found && bson_oid_equal(&coll.epoch, &x->new_epoch)) return true;
  if (!found || !bson_oid_equal(&coll.epoch, &x->old_epoch)) {
    error_set(err, ERR_ConflictingOperationInProgress, "%s was dropped and recreated during the operation", x->ns);
    return refuse(x, err);
  }
  bson_t *details = ARENA_BCON(c->arena, "oldKey", BCON_DOCUMENT(coll.key), "newKey", BCON_DOCUMENT(x->key.pattern));
  coll.key = x->key.pattern;
  coll.epoch = x->new_epoch;
  coll.timestamp = c->now;
  coll.lastmod_ms = clock_wall_ms();
  return (x->put(c, x, &coll, err) && commit_log(c, x->logged_as, x->ns, details, err)) || refuse(x, err);
}

[[nodiscard]] static bool parse(struct request *r, struct key_commit *x, struct error *err) {
  const bson_t *pattern;
  if (!doc_oid(r->body, "oldEpoch", &x->old_epoch) || !doc_oid(r->body, "newEpoch", &x->new_epoch))
    return error_set(err, ERR_BadValue, "oldEpoch and newEpoch must be ObjectIds");
  return request_namespace(r, &x->ns, err) && request_copy_doc(r, "key", &pattern, err) &&
         shard_key_parse(r->op->arena, pattern, &x->key, err);
}

[[nodiscard]] static bool run(struct request *r, struct key_commit *x, struct error *err) {
  static const char *const locked[] = {"config.collections", "config.chunks", "config.tags", "config.shards"};
  return commit_run(r->op, config_of(r), locked, sizeof locked / sizeof *locked, commit_key, x, err);
}

// --- resharding ---

[[nodiscard]] static bool put_zones(struct commit *c, const struct key_commit *x, struct error *err) {
  bson_t zones;
  struct shard_type *shards;
  size_t n;
  if (!doc_doc(x->r->body, "zones", &zones)) return true;
  if (!catalog_read_shards(c->cs, c->arena, &shards, &n, err)) return false;
  for (bson_iter_t it = doc_iter(&zones); bson_iter_next(&it);) {
    struct tag_type zone;
    size_t i = 0;
    const bson_t *row = ITER_DOC(&it);
    if (!tag_type_parse(c->arena, row, &zone, err)) return false;
    while (i < n && !tags_name_zone(shards[i].tags, zone.tag)) i++;
    if (i == n) return error_set(err, ERR_ZoneNotFound, "zone %s does not exist any more", zone.tag);
    zone.id = NULL;
    if (!commit_put(c, "config.tags", tag_type_doc(c->arena, &zone), err)) return false;
  }
  return true;
}

// No collection refers to the old chunks after this entry. The coordinator has them deleted later, when writes are no
// longer blocked.
[[nodiscard]] static bool put_resharded(struct commit *c, const struct key_commit *x, struct collection_type *coll,
                                        struct error *err) {
  struct chunk_version version;
  if (!doc_uuid(x->r->body, "uuid", coll->uuid)) return error_set(err, ERR_BadValue, "uuid must be a UUID");
  coll->unique = doc_bool(x->r->body, "unique", false);
  coll->unsplittable = doc_bool(x->r->body, "unsplittable", false);
  return delete_tags(c, x->ns, err) && put_zones(c, x, err) &&
         put_collection(c, coll, x->chunks, x->n_chunks, &version, err);
}

bool config_commit_reshard_collection(struct request *r, bson_t *reply, struct error *err) {
  bool whole = doc_bool(r->body, "unsplittable", false);
  struct key_commit x = {
      .r = r, .put = put_resharded, .logged_as = whole ? "unshardCollection.end" : "reshardCollection.end"};
  if (!parse(r, &x, err) || !parse_new_chunks(r, r->op->arena, x.key.pattern, &x.chunks, &x.n_chunks, err))
    return refuse(&x, err);
  return run(r, &x, err);
}

// --- refining ---

[[nodiscard]] static bool refine_chunks(struct commit *c, const struct key_commit *x, const uint8_t uuid[16],
                                        struct error *err) {
  struct chunk_type *chunks;
  size_t bytes = 0, n = chunks_of(c->cs, c->arena, uuid, NULL, NULL, REFINED_BYTES_MOST / CHUNK_ROW_BYTES + 1, &chunks);
  for (size_t i = 0; i < n; i++) {
    chunks[i].min = shard_key_refined_bound(&x->key, c->arena, chunks[i].min);
    chunks[i].max = shard_key_refined_bound(&x->key, c->arena, chunks[i].max);
    chunks[i].has_jumbo = chunks[i].jumbo = false; // the longer key may allow a split
    bytes += CHUNK_ROW_BYTES + chunks[i].min->len + chunks[i].max->len;
  }
  if (bytes > REFINED_BYTES_MOST)
    return error_set(err, ERR_InvalidOptions, "%s has too many chunks to be refined: merge some, or reshard it", x->ns);
  for (size_t i = 0; i < n; i++)
    if (!chunk_put(c, &chunks[i], err)) return false;
  return true;
}

[[nodiscard]] static bool put_refined(struct commit *c, const struct key_commit *x, struct collection_type *coll,
                                      struct error *err) {
  struct tag_type *zones;
  size_t n;
  if (!refine_chunks(c, x, coll->uuid, err) || !catalog_read_tags(c->cs, c->arena, x->ns, &zones, &n, err))
    return false;
  for (size_t i = 0; i < n; i++) {
    zones[i].min = shard_key_refined_bound(&x->key, c->arena, zones[i].min);
    zones[i].max = shard_key_refined_bound(&x->key, c->arena, zones[i].max);
    if (!commit_put(c, "config.tags", tag_type_doc(c->arena, &zones[i]), err)) return false;
  }
  return commit_put(c, "config.collections", collection_type_doc(c->arena, coll), err);
}

bool config_commit_refine_shard_key(struct request *r, bson_t *reply, struct error *err) {
  struct key_commit x = {.r = r, .put = put_refined, .logged_as = "refineCollectionShardKey.end"};
  return (parse(r, &x, err) || refuse(&x, err)) && run(r, &x, err);
}
