// $out: the documents are collected in a collection of their own, which takes the target's place when all are there.
#include <stdlib.h>
#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/bson/with_id.h"
#include "common/service/aggregation/output.h"

enum { ERR_SPECIAL = 17385, ERR_INTERNAL_DATABASE = 31321, DROP_TIMEOUT_MS = 60000 };

struct replacement {
  struct pipeline_output *o;
  const char *name; // of the temporary collection
};

// --- the temporary collection ---

// As the target is: its options and its indexes.
static bool create(const struct replacement *x, struct error *err) {
  static const char *const not_options[] = {"uuid", NULL};
  struct pipeline_output *o = x->o;
  struct arena *a = o->r->op->arena;
  bson_t *list = arena_bson(a), *body = arena_bson(a), filter, found, one, options;
  bson_iter_t it;
  bson_append_int32(list, "listCollections", -1, 1);
  bson_append_document_begin(list, "filter", -1, &filter);
  bson_append_utf8(&filter, "name", -1, o->collection, -1);
  bson_append_document_end(list, &filter);
  if (!output_list(o, o->db, list, &found, err)) return false;
  bson_append_utf8(body, "create", -1, x->name, -1);
  if (bson_iter_init(&it, &found) && bson_iter_next(&it)) {
    iter_doc(&one, &it);
    if (strcmp(doc_str(&one, "type", "collection"), "view") == 0) {
      return error_set(err, ERR_CommandNotSupportedOnView, "Namespace %s is a view, not a collection", o->ns);
    }
    if (doc_doc(&one, "options", &options)) {
      for (bool more = bson_iter_init(&it, &options); more && bson_iter_next(&it);) {
        if (strcmp(bson_iter_key(&it), not_options[0]) != 0) doc_append_iter(body, NULL, &it);
      }
    }
  }
  const bson_t *reply;
  return output_command(o, o->db, body, &reply, err);
}

static bool copy_indexes(const struct replacement *x, struct error *err) {
  struct pipeline_output *o = x->o;
  struct arena *a = o->r->op->arena;
  bson_t *list = arena_bson(a), *body = arena_bson(a), found, indexes;
  bson_append_utf8(list, "listIndexes", -1, o->collection, -1);
  if (!output_list(o, o->db, list, &found, err)) return err->code == ERR_NamespaceNotFound;
  bson_append_utf8(body, "createIndexes", -1, x->name, -1);
  bson_append_array_begin(body, "indexes", -1, &indexes);
  bson_iter_t it;
  uint32_t n = 0;
  for (bool more = bson_iter_init(&it, &found); more && bson_iter_next(&it);) {
    bson_t index;
    char text[16];
    const char *key;
    iter_doc(&index, &it);
    if (strcmp(doc_str(&index, "name", ""), "_id_") == 0) continue;
    size_t len = bson_uint32_to_string(n++, &key, text, sizeof text);
    bson_append_document(&indexes, key, (int)len, &index);
  }
  bson_append_array_end(body, &indexes);
  const bson_t *reply;
  return n == 0 || output_command(o, o->db, body, &reply, err);
}

static bool fill_some(struct operation *op, void *ctx, bool *more, struct error *err) {
  const struct replacement *x = ctx;
  const bson_t **docs;
  size_t n;
  if (!output_documents(x->o, &docs, &n, err)) return false;
  *more = n > 0;
  for (size_t i = 0; i < n; i++) docs[i] = doc_with_id(op->arena, docs[i]);
  return n == 0 || output_insert(x->o, x->name, docs, n, err);
}

static bool take_place(const struct replacement *x, struct error *err) {
  struct pipeline_output *o = x->o;
  struct arena *a = o->r->op->arena;
  bson_t *body = arena_bson(a);
  const bson_t *reply;
  bson_append_utf8(body, "renameCollection", -1, arena_printf(a, "%s.%s", o->db, x->name), -1);
  bson_append_utf8(body, "to", -1, o->ns, -1);
  bson_append_bool(body, "dropTarget", -1, true);
  return output_change(o, "admin", body, &reply, err);
}

// --- when it fails ---

struct drop {
  const struct pipeline_writer *by;
  void *daemon;
  char *db, *name;
};

// In an operation of its own: the one that failed may have been ended.
static void drop_run(struct operation *op, void *arg) {
  struct drop *d = arg;
  bson_t *body = arena_bson(op->arena);
  const bson_t *reply;
  struct error ignored;
  op_deadline_in(op, DROP_TIMEOUT_MS, ERR_NetworkTimeout);
  bson_append_utf8(body, "drop", -1, d->name, -1);
  (void)d->by->command(op, d->daemon, d->db, body, &reply, &ignored);
  free(d->db);
  free(d->name);
  free(d);
}

static void drop_later(const struct replacement *x) {
  struct drop *d = calloc(1, sizeof *d);
  if (d == NULL) abort();
  *d = (struct drop){.by = x->o->by, .daemon = x->o->r->daemon, .db = strdup(x->o->db), .name = strdup(x->name)};
  d->by->background(d->daemon, "drop what $out left", drop_run, d);
}

bool output_replace(struct pipeline_output *o, struct error *err) {
  const bson_t *key;
  if (strncmp(o->collection, "system.", strlen("system.")) == 0) {
    return error_set(err, ERR_SPECIAL, "Can't $out to special collection: %s", o->collection);
  }
  if (strcmp(o->db, "admin") == 0 || strcmp(o->db, "config") == 0 || strcmp(o->db, "local") == 0) {
    return error_set(err, ERR_INTERNAL_DATABASE, "Can't $out to internal database: %s", o->db);
  }
  if (!o->by->shard_key(o->r, o->ns, &key, err)) return false;
  if (key != NULL) {
    return error_set(err, ERR_NamespaceCannotBeSharded,
                     "%s cannot be sharded: $out to a sharded collection is not allowed", o->ns);
  }
  uint8_t uuid[16];
  char text[37];
  uuid_new(uuid);
  uuid_text(uuid, text);
  struct replacement x = {.o = o, .name = arena_printf(o->r->op->arena, "tmp.agg_out.%s", text)};
  if (create(&x, err) && copy_indexes(&x, err) && op_in_batches(o->r->op, fill_some, &x, err) && take_place(&x, err)) {
    return true;
  }
  drop_later(&x);
  return false;
}
