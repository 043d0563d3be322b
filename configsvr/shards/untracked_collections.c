// See untracked_collections.h.
#include "configsvr/shards/untracked_collections.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "configsvr/catalog/catalog_read.h"
#include "configsvr/shards/shard_sets.h"

enum { TIMEOUT_MS = 2000 };

bool untracked_collections_each(struct operation *op, struct config_server *cs, const char *shard, const char *db,
                                void (*fn)(void *ctx, const char *ns), void *ctx, struct error *err) {
  bson_t *body = arena_bson(op->arena), collection;
  const bson_t *reply, *row;
  BCON_APPEND(body, "listCollections", BCON_INT32(1), "nameOnly", BCON_BOOL(true), "filter", "{", "type", "collection",
              "}", "cursor", "{", "batchSize", BCON_INT32(INT32_MAX), "}");
  if (!shard_call_for(op, cs, shard, db, body, TIMEOUT_MS, &reply, err)) return false;
  for (struct array_reader listed = array_at(reply, "cursor.firstBatch"); array_next_doc(&listed, &collection);) {
    const char *name = doc_str(&collection, "name", "");
    if (!strncmp(name, "system.", strlen("system."))) continue;
    const char *ns = arena_printf(op->arena, "%s.%s", db, name);
    if (!catalog_read_doc(cs, op->arena, "config.collections", ns, &row)) fn(ctx, ns);
    if (!op_yield_if_due(op, err)) return false;
  }
  return true;
}
