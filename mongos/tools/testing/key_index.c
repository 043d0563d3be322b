// The index of a rule's shard key. shardCollection creates a plain index, but the application may later create its own
// index on the same fields, for example a unique one. The application's definition must win.
//
// A ranged key cannot be without an index, so a substitute with one more field serves it while the index is replaced.
#include <string.h>

#include "common/base/string_list.h"
#include "common/bson/doc.h"
#include "common/sharding/tool_fields.h"
#include "common/workload/names.h"
#include "mongos/tools/testing/internal.h"

#define SUBSTITUTE "shardlet_key"
#define DEFAULT_KEY_INDEX "_id_hashed"

const char *default_index_name(struct arena *a, const bson_t *key) {
  const char *name = "";
  for (bson_iter_t it = doc_iter(key); bson_iter_next(&it);) {
    name = arena_printf(a, "%s%s%s_%s", name, name[0] != '\0' ? "_" : "", bson_iter_key(&it),
                        BSON_ITER_HOLDS_UTF8(&it) ? "hashed" : "1");
  }
  return name;
}

bool key_index_create(struct request *r, const char *ns, const bson_t *key, const char *name, struct error *err) {
  bson_t *body = BCON_NEW("createIndexes", BCON_UTF8(namespace_collection(ns)), "indexes", "[", "{", "key",
                          BCON_DOCUMENT((bson_t *)key), "name", BCON_UTF8(name), "collation", "{", "locale", "simple",
                          "}", "}", "]", "comment", RULE_COMMENT);
  append_majority(body); // does not wait for delayed secondaries
  return command_on(r->op, router_of(r), ns, body, err) != NULL;
}

static bool is_plain(struct arena *a, const bson_t *spec, const bson_t *key) {
  for (bson_iter_t it = doc_iter(spec); bson_iter_next(&it);) {
    const char *field = bson_iter_key(&it);
    bool is_option = !STRING_IS_ONE_OF(field, "key", "name", "v", "background");
    if (is_option && (!BSON_ITER_HOLDS_BOOL(&it) || bson_iter_bool(&it))) return false;
  }
  return strcmp(doc_str(spec, "name", ""), default_index_name(a, key)) == 0;
}

static bool has_index(struct arena *a, const bson_t *indexes, const bson_t *key, bool plain) {
  bson_t fields;
  for (bson_iter_t it = doc_iter(indexes); bson_iter_next(&it);) {
    const bson_t *spec = ITER_DOC(&it);
    if (doc_doc(spec, "key", &fields) && shard_key_equal_patterns(&fields, key) && is_plain(a, spec, key) == plain)
      return true;
  }
  return false;
}

bool key_index_is_redefined(struct arena *a, const bson_t *indexes, const bson_t *key) {
  return has_index(a, indexes, key, false) && !has_index(a, indexes, key, true);
}

bool key_index_drop(struct request *r, const char *ns, const char *name) {
  struct error ignored;
  bson_t *body =
      BCON_NEW("dropIndexes", BCON_UTF8(namespace_collection(ns)), "index", BCON_UTF8(name), "comment", RULE_COMMENT);
  append_majority(body); // does not wait for delayed secondaries
  return command_on(r->op, router_of(r), ns, body, &ignored) != NULL;
}

// The drop fails if another router is replacing the same index. The application's command then decides the outcome.
bool key_index_make_room(struct request *r, const bson_t *key, struct error *err) {
  struct arena *a = r->op->arena;
  if (!has_index(a, collection_indexes(r->op, router_of(r), r->ns), key, true)) return true;
  bson_t *longer = doc_clone(a, key);
  BSON_APPEND_INT32(longer, "_shardlet", 1);
  if (!key_index_create(r, r->ns, longer, SUBSTITUTE, err)) return false;
  (void)key_index_drop(r, r->ns, default_index_name(a, key));
  return true;
}

// The shards refuse the drop if the application's index cannot serve the key, for example because it is sparse.
void key_index_drop_substitute(struct request *r) {
  (void)key_index_drop(r, r->ns, SUBSTITUTE);
}

void key_index_note_own(struct request *r, const char *ns, const bson_t *indexes) {
  if (!bson_empty(index_named(r->op->arena, indexes, DEFAULT_KEY_INDEX))) requested_note(r, ns, REQUESTED_INDEX);
}

void key_index_drop_added(struct request *r, const struct placement *before) {
  struct arena *a = r->op->arena;
  const bson_t *key = before->routing->collection.key, *indexes = collection_indexes(r->op, router_of(r), before->ns);
  if (!bson_empty(index_named(a, indexes, SUBSTITUTE))) (void)key_index_drop(r, before->ns, SUBSTITUTE);
  if (strcmp(default_index_name(a, key), DEFAULT_KEY_INDEX) == 0 && has_index(a, indexes, key, true) &&
      requested_of(r, before) == REQUESTED_NOTHING)
    (void)key_index_drop(r, before->ns, DEFAULT_KEY_INDEX);
}
