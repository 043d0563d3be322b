// Telling the default key and its index from an equal key or index that the application has requested itself.
//
// All routers must agree, so the requests are stored on the config servers, as {_id: UUID, requested: number}. The UUID
// follows a collection through a rename, and it does not match a new collection of the same name.
#include "common/bson/doc.h"
#include "mongos/routing/shard_call.h"
#include "mongos/tools/testing/internal.h"

#define REQUESTS_COLLECTION "shardletRequested"

void requested_note(struct request *r, const char *ns, enum requested what) {
  struct arena *a = r->op->arena;
  struct error ignored; // the rule then treats the key and the index as its own
  uint8_t uuid[16];
  const bson_t *reply, *entry = collection_entry(r->op, router_of(r), ns, &ignored);
  if (entry == NULL || !doc_uuid(part_at(a, entry, "info"), "uuid", uuid)) return;
  bson_t *id = arena_bson(a), *body = arena_bson(a);
  doc_append_uuid(id, "_id", uuid);
  BCON_APPEND(body, "update", REQUESTS_COLLECTION, "updates", "[", "{", "q", BCON_DOCUMENT(id), "u", "{", "$max", "{",
              "requested", BCON_INT32((int32_t)what), "}", "}", "upsert", BCON_BOOL(true), "}", "]");
  append_majority(body);
  (void)config_call(r->op, router_of(r), "config", body, true, &reply, &ignored);
}

enum requested requested_of(struct request *r, const struct placement *p) {
  bson_t *id = arena_bson(r->op->arena);
  const bson_t **rows;
  struct error ignored;
  size_t n;
  doc_append_uuid(id, "_id", p->routing->collection.uuid);
  if (!catalog_find(r->op, router_of(r)->config, REQUESTS_COLLECTION, id, NULL, 1, &rows, &n, &ignored) || n == 0)
    return REQUESTED_NOTHING;
  return doc_i64(rows[0], "requested", 0) == REQUESTED_KEY ? REQUESTED_KEY : REQUESTED_INDEX;
}
