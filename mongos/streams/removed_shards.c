// See removed_shards.h.
#include "mongos/streams/removed_shards.h"

#include "common/bson/doc.h"
#include "common/sharding/catalog_client.h"

bool removed_shards_since(struct operation *op, struct router *rt, uint64_t time, struct removed_shard **out, size_t *n,
                          struct error *err) {
  bson_t *filter = arena_bson(op->arena), *sort = arena_bson(op->arena), since;
  const bson_t **docs;
  BSON_APPEND_DOCUMENT_BEGIN(filter, "emptySince", &since);
  doc_append_ts(&since, "$gte", time);
  bson_append_document_end(filter, &since);
  BSON_APPEND_INT32(sort, "_id", 1);
  if (!catalog_find(op, rt->config, "removedShards", filter, sort, 0, &docs, n, err)) return false;
  *out = arena_alloc(op->arena, (*n + 1) * sizeof **out);
  for (size_t i = 0; i < *n; i++) {
    struct replica_set *set = shard_registry_at(rt->shards, doc_str(docs[i], "host", ""), err);
    if (set == NULL) return false;
    (*out)[i] = (struct removed_shard){.name = doc_str(docs[i], "name", ""), .set = set};
    // Older versions did not write memberAt.
    if (!doc_timestamp(docs[i], "memberAt", &(*out)[i].member_at))
      (void)doc_timestamp(docs[i], "_id", &(*out)[i].member_at);
  }
  return true;
}

void removed_shard_is_lost(const char *name, struct error *err) {
  struct error why = *err;
  (void)error_set(err, ERR_ChangeStreamHistoryLost,
                  "The change stream cannot go on without a gap: shard %s, which was removed since, cannot be read. "
                  "Start it again, or begin a new stream :: caused by :: %s",
                  name, why.message);
}
