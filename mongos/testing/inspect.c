// Questions about a collection, which the router answers by running commands itself.
#include <string.h>

#include "common/bson/doc.h"
#include "mongos/testing/internal.h"

const char *collection_name(const char *ns) {
  const char *dot = strchr(ns, '.');
  return dot != NULL ? dot + 1 : "";
}

const bson_t *command_on(struct operation *op, struct router *rt, const char *ns, bson_t *body, struct error *err) {
  return own_command(op, rt, namespace_database(op->arena, ns), body, err);
}

const bson_t *collection_entry(struct operation *op, struct router *rt, const char *ns, struct error *err) {
  bson_t *body = BCON_NEW("listCollections", BCON_INT32(1), "filter", "{", "name", BCON_UTF8(collection_name(ns)), "}");
  const bson_t *reply = command_on(op, rt, ns, body, err);
  return reply != NULL ? part_at(op->arena, reply, "cursor.firstBatch.0") : NULL;
}

const bson_t *collection_indexes(struct operation *op, struct router *rt, const char *ns) {
  struct error ignored;
  const bson_t *reply = command_on(op, rt, ns, BCON_NEW("listIndexes", BCON_UTF8(collection_name(ns))), &ignored);
  return reply != NULL ? part_at(op->arena, reply, "cursor.firstBatch") : arena_bson(op->arena);
}

void note_unique_indexes(struct records *all, const char *ns, const bson_t *indexes) {
  struct collection_record *c = records_collection(all, ns);
  bson_iter_t it;
  bson_t spec, key;
  for (bson_iter_init(&it, indexes); c != NULL && bson_iter_next(&it);) {
    iter_doc(&spec, &it);
    if (doc_bool(&spec, "unique", false) && doc_doc(&spec, "key", &key)) records_add_unique(all, c, &key);
  }
}

int64_t count_duplicate_ids(struct operation *op, struct router *rt, const char *ns) {
  struct error ignored;
  bson_t *body = BCON_NEW("aggregate", BCON_UTF8(collection_name(ns)), "cursor", "{", "}");
  BCON_APPEND(body, "pipeline", "[", "{", "$group", "{", "_id", "$_id", "n", "{", "$sum", BCON_INT32(1), "}", "}", "}",
              "{", "$match", "{", "n", "{", "$gt", BCON_INT32(1), "}", "}", "}", "{", "$count", "n", "}", "]");
  const bson_t *reply = command_on(op, rt, ns, body, &ignored);
  return reply != NULL ? doc_i64(part_at(op->arena, reply, "cursor.firstBatch.0"), "n", 0) : 0;
}

enum reach statement_reach(const struct statement *s, const struct placement *p) {
  struct buf bytes __attribute__((cleanup(buf_cleanup))) = {0};
  bson_t shape;
  shape_append(&bytes, s->filter, is_collated(s->options, p->routing->collection.default_collation));
  doc_view(&shape, bytes.data, bytes.len);
  return shape_reach(&shape, placement_key(p));
}

bool key_is_only_id(const struct shard_key *key) {
  for (size_t i = 0; i < key->n; i++) {
    if (!path_starts_with(key->paths[i], "_id")) return false;
  }
  return true;
}
