#include "common/service/aggregation/catalog_listing.h"

#include <string.h>

#include "common/bson/doc.h"

[[nodiscard]] static bool read_options(const bson_t *options, struct catalog_listing *l, struct error *err) {
  for (bson_iter_t it = doc_iter(options); bson_iter_next(&it);) {
    const char *name = bson_iter_key(&it);
    bool *wanted = !strcmp(name, "shards")                   ? &l->shards
                   : !strcmp(name, "tracked")                ? &l->tracked
                   : !strcmp(name, "balancingConfiguration") ? &l->balancing
                                                             : NULL;
    if (wanted == NULL)
      return error_set(err, ERR_IDLUnknownField, "BSON field '$listClusterCatalog.%s' is an unknown field.", name);
    if (!BSON_ITER_HOLDS_BOOL(&it))
      return error_set(err, ERR_TypeMismatch, "Field '%s' should be a boolean value", name);
    *wanted = bson_iter_bool(&it);
  }
  return true;
}

// `listed` is the collection as listCollections shows it.
[[nodiscard]] static bool append_collection(struct catalog_listing *l, const char *db, const bson_t *listed,
                                            struct error *err) {
  static const char *const fields[] = {"type", "options", "info", "idIndex"};
  const char *ns = arena_printf(l->r->op->arena, "%s.%s", db, doc_str(listed, "name", ""));
  bson_t *row = ARENA_BCON(l->r->op->arena, "ns", BCON_UTF8(ns), "db", BCON_UTF8(db));
  for (size_t i = 0; i < sizeof fields / sizeof *fields; i++) doc_append_field(row, NULL, listed, fields[i]);
  if (l->append_placement) {
    if (!l->append_placement(l, db, ns, row, err)) return false;
  } else {
    BSON_APPEND_BOOL(row, "sharded", false);
    if (l->tracked) BSON_APPEND_BOOL(row, "tracked", false);
    if (l->shards) BCON_APPEND(row, "shards", "[", "]");
  }
  bson_array_add(&l->rows, row);
  return true;
}

// Runs a command of this daemon that replies with a list. Fails if the list exceeds one batch.
[[nodiscard]] static bool own_list(struct catalog_listing *l, const char *db, bson_t *body, const char *path,
                                   bson_iter_t *list, struct error *err) {
  bson_t *reply = arena_bson(l->r->op->arena);
  bson_iter_t it;
  if (l->r->has_read_preference) BSON_APPEND_DOCUMENT(body, "$readPreference", &l->r->read_preference);
  if (!dispatch_local(l->dispatcher, l->r->op, db, body, reply, err)) return false;
  bool whole = !bson_iter_init(&it, reply) || !bson_iter_find_descendant(&it, "cursor.id", &it) || !iter_i64(&it);
  return (whole && bson_iter_init(&it, reply) && bson_iter_find_descendant(&it, path, &it) &&
          bson_iter_recurse(&it, list)) ||
         error_set(err, ERR_BSONObjectTooLarge, "$listClusterCatalog: %s has too many collections to be listed", db);
}

[[nodiscard]] static bool list_database(struct catalog_listing *l, const char *db, struct error *err) {
  bson_t *body = arena_bson(l->r->op->arena);
  bson_iter_t it;
  BCON_APPEND(body, "listCollections", BCON_INT32(1), "cursor", "{", "batchSize", BCON_INT32(INT32_MAX), "}");
  if (!own_list(l, db, body, "cursor.firstBatch", &it, err)) return false;
  while (bson_iter_next(&it))
    if (!append_collection(l, db, ITER_DOC(&it), err)) return false;
  return true;
}

bool catalog_listing_run(struct catalog_listing *l, const bson_value_t *options, struct error *err) {
  enum { NO_OBJECT = 9621302 };
  struct arena *a = l->r->op->arena;
  bson_t *body = arena_bson(a);
  bson_iter_t it;
  if (options->value_type != BSON_TYPE_DOCUMENT)
    return error_set(err, NO_OBJECT, "$listClusterCatalog must take an object but found: $listClusterCatalog: %s",
                     value_text(a, options));
  if (!read_options(VALUE_DOC(options), l, err)) return false;
  if (strcmp(l->r->db, "admin") != 0) return list_database(l, l->r->db, err);
  BSON_APPEND_INT32(body, "listDatabases", 1);
  BSON_APPEND_BOOL(body, "nameOnly", true);
  if (!own_list(l, "admin", body, "databases", &it, err)) return false;
  while (bson_iter_next(&it))
    if (!list_database(l, doc_str(ITER_DOC(&it), "name", ""), err)) return false;
  return true;
}
