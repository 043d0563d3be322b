// Implements $out. It writes the documents to a temporary collection, which replaces the target when it is complete.
#include <stdlib.h>
#include <string.h>

#include "common/base/buf.h"
#include "common/base/clock.h"
#include "common/base/memory.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/bson/with_id.h"
#include "common/query/time_series.h"
#include "common/service/aggregation/target.h"
#include "common/service/requests/collection_uuid.h"

enum {
  ERR_SPECIAL = 17385,
  ERR_INTERNAL_DATABASE = 31321,
  ERR_NOT_TIME_SERIES = 7268700,
  ERR_OTHER_TIME_SERIES = 7406103,
  DROP_TIMEOUT_MS = 600000,
  DROP_PAUSE_MS = 500
};

struct replacement {
  struct pipeline_output *o;
  const char *name; // of the temporary collection
  uint8_t uuid[16]; // of the temporary collection
  struct target_state original;
};

// --- the temporary collection ---

// Creates the temporary collection with the target's options.
[[nodiscard]] static bool create(struct replacement *x, struct error *err) {
  struct pipeline_output *o = x->o;
  const bson_t *reply;
  struct target_state made;
  bson_t *body = doc_of_str(o->r->op->arena, "create", x->name);
  bson_concat(body, x->original.options);
  if (o->w->time_series && !x->original.exists) BSON_APPEND_DOCUMENT(body, "timeseries", o->w->time_series);
  if (!output_define(o, body, &reply, err)) return false;
  if (!target_read_options(o, o->db, x->name, &made, err)) return false;
  memcpy(x->uuid, made.uuid, sizeof x->uuid);
  return true;
}

// The target may have lost the index that a new time series collection has, or may have it under another name.
[[nodiscard]] static bool drop_automatic_index(const struct replacement *x, struct error *err) {
  const bson_t *reply;
  bson_t *body = ARENA_BCON(x->o->r->op->arena, "dropIndexes", BCON_UTF8(x->name), "index", "*");
  doc_append_uuid(body, COLLECTION_UUID, x->uuid);
  return output_define(x->o, body, &reply, err);
}

[[nodiscard]] static bool copy_indexes(const struct replacement *x, struct error *err) {
  struct pipeline_output *o = x->o;
  struct bson_array indexes = {.bson = arena_bson(o->r->op->arena)};
  bson_t *body = arena_bson(o->r->op->arena), index;
  const bson_t *reply;
  if (x->original.kind == COLLECTION_TIME_SERIES && !drop_automatic_index(x, err)) return false;
  for (bson_iter_t it = doc_iter(x->original.indexes); bson_iter_next(&it);) {
    iter_doc(&index, &it);
    if (!strcmp(doc_str(&index, "name", ""), "_id_") || doc_has(&index, "clustered")) continue;
    // listIndexes omits the simple collation, and createIndexes would substitute the collection's default for it.
    bson_t *copy = doc_clone(o->r->op->arena, &index);
    if (!doc_has(copy, "collation")) BCON_APPEND(copy, "collation", "{", "locale", "simple", "}");
    bson_array_add(&indexes, copy);
  }
  BSON_APPEND_UTF8(body, "createIndexes", x->name);
  BSON_APPEND_ARRAY(body, "indexes", indexes.bson);
  doc_append_uuid(body, COLLECTION_UUID, x->uuid);
  return indexes.n == 0 || output_define(o, body, &reply, err);
}

// The target must keep its contents if the new documents have not been replicated as the client asked.
[[nodiscard]] static bool check_concern(const struct pipeline_output *o, struct error *err) {
  if (!o->by->out_needs_concern || bson_empty(o->concern_error)) return true;
  return error_set(err, (int32_t)doc_i64(o->concern_error, "code", ERR_WriteConcernFailed), "%s",
                   doc_str(o->concern_error, "errmsg", ""));
}

[[nodiscard]] static bool fill_some(struct operation *op, void *ctx, bool *more, struct error *err) {
  const struct replacement *x = ctx;
  const bson_t **docs;
  size_t n;
  if (!output_documents(x->o, &docs, &n, err)) return false;
  *more = n > 0;
  for (size_t i = 0; i < n; i++) docs[i] = doc_with_id(op->arena, docs[i]);
  return n == 0 || (output_insert(x->o, x->name, x->uuid, docs, n, err) && check_concern(x->o, err));
}

// The rename checks, under its locks, that both collections are still as expected (node/catalog/rename_condition.h).
[[nodiscard]] static bool take_place(const struct replacement *x, struct error *err) {
  struct pipeline_output *o = x->o;
  struct arena *a = o->r->op->arena;
  const bson_t *reply;
  bson_t *body = doc_of_str(a, "renameCollection", arena_printf(a, "%s.%s", o->db, x->name));
  bson_append_utf8(body, "to", -1, o->ns, -1);
  bson_append_bool(body, "dropTarget", -1, true);
  bson_t *condition = arena_bson(a);
  doc_append_uuid(condition, "source", x->uuid);
  BSON_APPEND_DOCUMENT(condition, "options", x->original.options);
  BSON_APPEND_ARRAY(condition, "indexes", x->original.indexes);
  BSON_APPEND_DOCUMENT(body, "$_condition", condition);
  return output_change(o, "admin", body, &reply, err);
}

// --- cleanup after a failure ---

struct drop {
  const struct pipeline_writer *by;
  void *daemon;
  char *db, *name;
};

// Runs the command, and retries it during an outage, because the same outage may have ended the aggregation.
static void run_when_available(struct operation *op, const struct drop *d, const bson_t *body) {
  const bson_t *reply;
  struct error err;
  while (!d->by->command(op, d->daemon, d->db, body, &reply, &err)) {
    bool unavailable = error_is_retriable(err.code) || err.code == ERR_FailedToSatisfyReadPreference;
    if (!unavailable || !op_sleep(op, DROP_PAUSE_MS, NULL)) return;
  }
}

// Drops the temporary collection. It runs in a new operation, because the failed operation may have been killed.
static void drop_run(struct operation *op, void *arg) {
  struct drop *d = arg;
  bson_t *body = arena_bson(op->arena);
  op_deadline_in(op, DROP_TIMEOUT_MS, ERR_NetworkTimeout);
  bson_append_utf8(body, "drop", -1, d->name, -1);
  run_when_available(op, d, body);
  free(d->db);
  free(d->name);
  free(d);
}

static void drop_later(const struct replacement *x) {
  struct drop *d = object_new(sizeof *d);
  *d = (struct drop){
      .by = x->o->by, .daemon = x->o->r->daemon, .db = string_new("%s", x->o->db), .name = string_new("%s", x->name)};
  d->by->background(d->daemon, "drop what $out left", drop_run, d);
}

[[nodiscard]] static bool check_time_series(const struct replacement *x, struct error *err) {
  const bson_t *wanted = x->o->w->time_series;
  if (!wanted || !x->original.exists || time_series_matches(x->original.options, wanted)) return true;
  if (x->original.kind != COLLECTION_TIME_SERIES)
    return error_set(err, ERR_NOT_TIME_SERIES,
                     "Cannot create a time-series collection from a non time-series collection or view.");
  return error_set(err, ERR_OTHER_TIME_SERIES,
                   "The time-series options of $out must match those of the existing collection %s", x->o->ns);
}

bool output_replace(struct pipeline_output *o, struct error *err) {
  struct replacement x = {.o = o};
  if (strncmp(o->collection, "system.", strlen("system.")) == 0) {
    return error_set(err, ERR_SPECIAL, "Can't $out to special collection: %s", o->collection);
  }
  if (strcmp(o->db, "admin") == 0 || strcmp(o->db, "config") == 0 || strcmp(o->db, "local") == 0) {
    return error_set(err, ERR_INTERNAL_DATABASE, "Can't $out to internal database: %s", o->db);
  }
  if (!target_read(o, &x.original, err) || !check_time_series(&x, err)) return false;
  if (!collection_kind_allows(x.original.kind, FEATURE_OUT_TARGET, o->ns, err)) return false;
  if (x.original.shard_key != NULL) {
    return error_set(err, ERR_NamespaceCannotBeSharded,
                     "%s cannot be sharded: $out to a sharded collection is not allowed", o->ns);
  }
  uint8_t uuid[16];
  char text[37];
  uuid_new(uuid);
  uuid_text(uuid, text);
  x.name = arena_printf(o->r->op->arena, "tmp.agg_out.%s", text);
  if (create(&x, err) && copy_indexes(&x, err) && op_in_batches(o->r->op, fill_some, &x, err) && take_place(&x, err)) {
    return true;
  }
  if (err->code == ERR_CollectionUUIDMismatch)
    error_set(err, ERR_NamespaceNotFound, "the temporary collection of $out to %s was dropped during processing",
              o->ns);
  drop_later(&x);
  return false;
}
