// See target.h.
#include "common/service/aggregation/target.h"

#include "common/bson/doc.h"

bool target_read_options(struct pipeline_output *o, const char *db, const char *collection, struct target_state *out,
                         struct error *err) {
  struct arena *a = o->r->op->arena;
  bson_t *list = arena_bson(a), found, one, part;
  *out = (struct target_state){.options = arena_bson(a), .indexes = arena_bson(a)};
  BCON_APPEND(list, "listCollections", BCON_INT32(1), "filter", "{", "name", BCON_UTF8(collection), "}", "rawData",
              BCON_BOOL(true));
  if (!output_list(o, db, list, &found, err)) return false;
  out->exists = doc_doc(&found, "0", &one);
  if (!out->exists) return true;
  if (doc_doc(&one, "options", &part)) out->options = doc_copy(a, &part);
  if (doc_doc(&one, "info", &part)) (void)doc_uuid(&part, "uuid", out->uuid);
  out->kind = collection_kind_of(out->options);
  return true;
}

bool target_read(struct pipeline_output *o, struct target_state *out, struct error *err) {
  struct arena *a = o->r->op->arena;
  bson_t *list = arena_bson(a), found;
  if (!target_read_options(o, o->db, o->collection, out, err)) return false;
  if (!out->exists || !collection_kind_traits(out->kind)->stored) return true;
  BSON_APPEND_UTF8(list, "listIndexes", o->collection);
  if (output_list(o, o->db, list, &found, err))
    out->indexes = doc_copy(a, &found);
  else if (err->code != ERR_NamespaceNotFound)
    return false;
  // listIndexes carries a shard version, so a router's routing table is current now.
  return o->by->shard_key(o->r, o->ns, &out->shard_key, err);
}
