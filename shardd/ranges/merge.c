// mergeChunks on a shard.
//
// With the option `unsplittable`, the merge of all chunks also makes the collection unsharded. It keeps its UUID, its
// epoch and its key pattern, so cursors and snapshots continue. Shard key rules use this (mongos/tools/testing/unshard.c).
#include <string.h>

#include "common/bson/doc.h"
#include "common/net/loop/coordinated_work.h"
#include "proto/reply.h"
#include "shardd/migration/migration_documents.h"
#include "shardd/migration/migrations.h"
#include "shardd/peer.h"
#include "shardd/ranges/file_merger.h"
#include "shardd/ranges/placement_checks.h"

struct merge_request {
  const char *ns;
  struct chunk_version generation;
  const bson_t *min, *max;
  bool unsplittable;
};

// Parses `bounds: [min, max]`. Returns NULL on success, or else the message for an old-style error reply.
static const char *read_bounds(struct request *r, struct merge_request *m) {
  bson_t bounds, min, max;
  if (!doc_doc(r->body, "bounds", &bounds)) return "no bounds were specified";
  if (bson_count_keys(&bounds) != 2) return "only a min and max bound may be specified";
  if (!doc_doc(&bounds, "0", &min) || bson_empty(&min)) return "no min key specified";
  if (!doc_doc(&bounds, "1", &max) || bson_empty(&max)) return "no max key specified";
  m->min = doc_copy(r->op->arena, &min);
  m->max = doc_copy(r->op->arena, &max);
  if (key_compare(bound_key(r->op->arena, m->min), bound_key(r->op->arena, m->max)) >= 0)
    return "the specified max bound must be greater than the specified min bound";
  return NULL;
}

[[nodiscard]] static bool tell_config(struct operation *op, struct shard *sh, const struct merge_request *m,
                                      const uint8_t uuid[16], struct error *err) {
  bson_t *cmd = doc_of_str(op->arena, "_configsvrCommitChunksMerge", m->ns);
  BSON_APPEND_UTF8(cmd, "shard", sh->name);
  doc_append_uuid(cmd, "collUUID", uuid);
  BCON_APPEND(cmd, "chunkRange", "{", "min", BCON_DOCUMENT(m->min), "max", BCON_DOCUMENT(m->max), "}");
  BSON_APPEND_OID(cmd, "epoch", &m->generation.epoch);
  doc_append_ts(cmd, "timestamp", m->generation.timestamp);
  if (m->unsplittable) BSON_APPEND_BOOL(cmd, "unsplittable", true);
  append_majority(cmd);
  COORDINATED_WORK(op, "merge", m->ns);
  return config_call(op, sh, cmd, NULL, err) || error_prefix(err, "Failed to commit chunk merge");
}

[[nodiscard]] static bool merge_held(struct operation *op, struct shard *sh, const struct merge_request *m,
                                     struct error *err) {
  struct routing *r;
  size_t n = 0;
  uint8_t uuid[16];
  if (!metadata_load(op, sh->metadata, m->ns, &r, err)) return false;
  bool ok = placement_check_sharded(op->arena, sh, r, &m->generation, err) &&
            placement_check_chunks(op->arena, sh, r, m->min, m->max, &n, err);
  memcpy(uuid, r->collection.uuid, 16);
  routing_unref(r);
  if (!ok || (n == 1 && !m->unsplittable)) return ok; // one chunk with these bounds: nothing to merge
  // An index build finds duplicates only within a file, so an unsharded collection must have only one.
  if (m->unsplittable && !file_merger_merge_all(op, sh->file_merger, uuid, err)) return false;
  ok = tell_config(op, sh, m, uuid, err);
  metadata_renew(op, sh->metadata, m->ns, "a merge"); // even after an error, because the commit may have succeeded
  return ok;
}

[[nodiscard]] static bool merge_chunks(struct request *r, bson_t *reply, struct error *err) {
  struct shard *sh = shard_of(r);
  struct merge_request m = {.ns = r->coll};
  if (!shard_require_identity(sh, err)) return false;
  if (!m.ns) return error_set(err, ERR_InvalidNamespace, "Invalid namespace specified");
  const char *wrong = read_bounds(r, &m);
  if (wrong) return reply_errmsg_only(reply, wrong);
  m.unsplittable = doc_bool(r->body, "unsplittable", false);
  if (m.unsplittable && !(bound_is_all(m.min, BSON_TYPE_MINKEY) && bound_is_all(m.max, BSON_TYPE_MAXKEY)))
    return error_set(err, ERR_InvalidOptions, "The option 'unsplittable' requires the bounds of the whole collection");
  if (!placement_read_generation(r->body, "epoch", "timestamp", &m.generation, err)) return false;
  if (!migrations_hold(r->op, sh->migrations, m.ns, false, err)) return false;
  bool ok = merge_held(r->op, sh, &m, err);
  migrations_release(sh->migrations, m.ns);
  return ok;
}

const struct command shardd_merge_commands[] = {
    {"mergeChunks", NULL, CMD_WRITE | CMD_ADMIN_ONLY | CMD_INTERNAL, merge_chunks, "Merges neighbouring chunks."},
    {0},
};
