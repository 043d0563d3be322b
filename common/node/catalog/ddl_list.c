// listIndexes, listCollections, listDatabases.
#include <string.h>

#include "common/base/buf.h"
#include "common/base/map.h"
#include "common/bson/doc.h"
#include "common/net/loop/work.h"
#include "common/node/catalog/time_series_catalog.h"
#include "common/node/catalog/virtual.h"
#include "common/node/commands.h"
#include "common/node/internal.h"
#include "common/node/transactions/creations.h"
#include "common/store/catalog/description.h"
#include "common/store/catalog/successor.h"
#include "common/node/sessions/cursors.h"
#include "common/query/match/match.h"

static void append_element(bson_t *array, uint32_t i, const bson_t *doc) {
  char text[16];
  const char *key;
  size_t len = bson_uint32_to_string(i, &key, text, sizeof text);
  bson_append_document(array, key, (int)len, doc);
}

bool list_indexes_run(struct request *r, bson_t *reply, struct error *err) {
  struct node *n = request_node(r);
  struct access *access;
  int64_t batch_size;
  if (!request_needs_collection(r, err) || !cursor_batch_size(r->body, false, &batch_size, err) ||
      !node_read_concern(r, err) || !node_enter(r, r->op->arena, r->ns, false, &access, err)) {
    return false;
  }
  struct collection *c = request_collection(r, r->ns);
  if (!namespace_allows(n->store, r->ns, FEATURE_INDEXES, err)) return false;
  if (!c && !virtual_exists(n, r->ns)) return error_set(err, ERR_NamespaceNotFound, "ns does not exist: %s", r->ns);
  struct cursor *cursor = cursor_new(r, r->ns);
  bson_t *docs = arena_bson(cursor->arena);
  uint32_t listed = 0;
  for (size_t i = 0; c && i < c->n_indexes; i++)
    if (c->indexes[i]->ready && !index_is_internal(c, c->indexes[i]))
      append_element(docs, listed++, c->indexes[i]->spec);
  cursor_from_array(cursor, docs);
  return cursor_reply(r, cursor, batch_size, false, reply, err);
}

// --- listCollections ---

struct collections {
  struct request *r;
  bool name_only;
  const struct match *filter; // NULL = all
  bson_t *docs;
  uint32_t n;
};

static void describe(const struct collections *l, const struct collection *c, bson_t *doc) {
  BSON_APPEND_UTF8(doc, "name", c->name);
  bool is_view = !c->traits->stored;
  BSON_APPEND_UTF8(doc, "type", c->traits->type);
  if (l->name_only) return;
  BSON_APPEND_DOCUMENT(doc, "options", c->options);
  bson_t *info = DOC_BEGIN(doc, "info");
  BSON_APPEND_BOOL(info, "readOnly", is_view);
  // In MongoDB, a time series is a view of its buckets. The daemons ask for its UUID with rawData.
  bool has_uuid = !is_view && (c->kind != COLLECTION_TIME_SERIES || doc_bool(l->r->body, "rawData", false));
  if (has_uuid) doc_append_uuid(info, "uuid", c->uuid);
  bson_append_document_end(doc, info);
  if (!is_view && !index_is_internal(c, c->indexes[0])) BSON_APPEND_DOCUMENT(doc, "idIndex", c->indexes[0]->spec);
}

static bool list_one(void *ctx, struct collection *c) {
  struct collections *l = ctx;
  if (strcmp(c->db, l->r->db) || namespace_is_aside(c->ns)) return true;
  bson_t *doc = arena_bson(l->r->op->arena);
  describe(l, c, doc);
  append_element(l->docs, l->n++, doc);
  return true;
}

// Drivers and tools ask for one name at a time, which must not cost a pass over all collections.
static void list_stored(struct collections *l, const bson_t *filter) {
  struct store *s = request_node(l->r)->store;
  const char *name = filter ? doc_str(filter, "name", NULL) : NULL;
  if (!name) {
    store_each_collection(s, list_one, l);
    return;
  }
  const char *ns = arena_printf(l->r->op->arena, "%s.%s", l->r->db, name);
  struct collection *c = store_collection(s, ns);
  if (!c) c = store_view(s, ns);
  if (c) (void)list_one(l, c);
}

static void list_virtual(void *ctx, const bson_t *doc) {
  struct collections *l = ctx;
  const bson_t *shown = doc;
  if (l->name_only) {
    bson_t *brief =
        ARENA_BCON(l->r->op->arena, "name", BCON_UTF8(doc_str(doc, "name", "")), "type", BCON_UTF8("collection"));
    shown = brief;
  }
  append_element(l->docs, l->n++, shown);
}

// Applies the filter to the listed collections. Matching may yield, so it cannot be done while the catalog is
// traversed.
[[nodiscard]] static bool filter_listed(struct collections *l, struct error *err) {
  const bson_t *all = l->docs;
  l->docs = arena_bson(l->r->op->arena);
  l->n = 0;
  for (bson_iter_t it = doc_iter(all); bson_iter_next(&it);) {
    const bson_t *doc = ITER_DOC(&it);
    if (match_doc(l->filter, doc)) append_element(l->docs, l->n++, doc);
    if (!match_ok(l->filter, err)) return false;
  }
  return true;
}

bool list_collections_run(struct request *r, bson_t *reply, struct error *err) {
  struct arena *a = r->op->arena;
  struct collections l = {.r = r, .name_only = doc_bool(r->body, "nameOnly", false)};
  int64_t batch_size;
  const bson_t *filter;
  if (!cursor_batch_size(r->body, false, &batch_size, err) ||
      !optional_doc(a, r->body, "filter", false, &filter, err) || !node_read_concern(r, err)) {
    return false;
  }
  if (filter && !bson_empty(filter)) {
    l.filter = match_parse_without_where(a, filter, &(struct match_options){.budget = work_yielding(r->op)}, err);
    if (!l.filter) return false;
  }
  const char *ns = arena_printf(a, "%s.$cmd.listCollections", r->db);
  struct access *access;
  // The version check ensures that this is the primary shard, which is the only shard that knows all collections.
  if (!node_enter(r, a, ns, false, &access, err)) return false;
  l.docs = arena_bson(a);
  list_stored(&l, filter);
  virtual_list(request_node(r), a, r->db, list_virtual, &l);
  if (l.filter && !filter_listed(&l, err)) return false;
  struct cursor *c = cursor_new(r, ns);
  cursor_from_array(c, doc_copy(c->arena, l.docs));
  return cursor_reply(r, c, batch_size, false, reply, err);
}

// --- listDatabases ---

struct database_size {
  int64_t bytes;
  bool any;
};

static bool add_size(void *ctx, struct collection *c) {
  struct map *sizes = ctx;
  struct database_size *s = map_gets(sizes, c->db);
  if (!s) {
    s = object_new(sizeof *s);
    map_puts(sizes, c->db, s);
  }
  struct collection_stats stats;
  collection_stats(c, &stats);
  s->bytes += stats.storage_bytes;
  s->any = true;
  return true;
}

struct databases {
  struct arena *arena;
  bool name_only;
  const struct match *filter;
  bson_t *array;
  uint32_t n;
  int64_t total;
};

static bool list_database(void *ctx, const void *key, size_t len, void *value) {
  struct databases *l = ctx;
  const struct database_size *s = value;
  bson_t *doc = ARENA_BCON(l->arena, "name", BCON_UTF8(arena_strndup(l->arena, key, len)));
  if (!l->name_only) {
    BSON_APPEND_INT64(doc, "sizeOnDisk", s->bytes);
    BSON_APPEND_BOOL(doc, "empty", !s->any);
  }
  if (l->filter && !match_doc(l->filter, doc)) return true;
  append_element(l->array, l->n++, doc);
  l->total += s->bytes;
  return true;
}

static void free_sizes(void *arg) {
  map_free(arg, free);
}

bool list_databases_run(struct request *r, bson_t *reply, struct error *err) {
  struct arena *a = r->op->arena;
  struct databases l = {.arena = a, .name_only = doc_bool(r->body, "nameOnly", false), .array = arena_bson(a)};
  const bson_t *filter;
  if (!optional_doc(a, r->body, "filter", false, &filter, err) || !node_read_concern(r, err)) return false;
  if (filter && !bson_empty(filter)) {
    l.filter = match_parse_without_where(a, filter, &(struct match_options){.budget = work_yielding(r->op)}, err);
    if (!l.filter) return false;
  }
  struct map *sizes = map_new();
  arena_on_free(a, free_sizes, sizes);
  map_puts(sizes, "admin", object_new(sizeof(struct database_size))); // listed even if it has no collection
  store_each_collection(request_node(r)->store, add_size, sizes);     // in order of names
  map_each(sizes, list_database, &l);
  if (l.filter && !match_ok(l.filter, err)) return false;
  BSON_APPEND_ARRAY(reply, "databases", l.array);
  if (l.name_only) return true;
  BSON_APPEND_INT64(reply, "totalSize", l.total);
  BSON_APPEND_INT64(reply, "totalSizeMb", l.total / (1024 * 1024));
  return true;
}
