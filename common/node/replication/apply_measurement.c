// See apply_measurement.h.
#include "common/node/replication/apply_measurement.h"

#include <string.h>

#include "common/bson/compare.h"
#include "common/bson/doc.h"
#include "common/bson/sorted_fields.h"
#include "common/query/update/diff.h"
#include "common/service/requests/collection_uuid.h"

enum { MOST_CANDIDATES = 1000 }; // measurements with the same _id and time

struct replay {
  struct request *r;
  struct arena *arena;
  const struct oplog_operation *o;
  struct time_series series;
  replay_command_fn run;
  struct error *err;
};

static bson_t *begin_command(const struct replay *x, const char *name) {
  bson_t *command = doc_of_str(x->arena, name, strchr(x->o->ns, '.') + 1);
  collection_uuid_copy(x->o->command, command);
  return command;
}

static bson_t *filter_of(const struct replay *x, const bson_t *key) {
  const char *fields[] = {"_id", x->series.time_field};
  bson_t *filter = arena_bson(x->arena), equal;
  bson_value_t v;
  for (size_t i = 0; i < sizeof fields / sizeof *fields; i++) {
    if (!doc_value(key, fields[i], &v) || doc_has(filter, fields[i])) continue;
    BSON_APPEND_DOCUMENT_BEGIN(filter, fields[i], &equal);
    doc_append_value(&equal, "$eq", &v);
    bson_append_document_end(filter, &equal);
  }
  return filter;
}

// Returns a document with only the meta field of `doc`. Its fields are sorted, because an insert may have sorted them.
static const bson_t *meta_of(const struct replay *x, const bson_t *doc) {
  bson_t *meta = arena_bson(x->arena);
  bson_value_t v;
  if (!x->series.meta_field || !doc_value(doc, x->series.meta_field, &v)) return meta;
  doc_append_value(meta, x->series.meta_field, &v);
  return doc_sort_within(x->arena, meta, x->series.meta_field, NULL, NULL);
}

struct candidates { // measurements that can differ only in the meta field
  const bson_t **docs;
  size_t n;
};

// Finds the measurements with the _id and the time of `key`, and with `hash` unless that is NULL.
static bool find(const struct replay *x, const bson_t *key, const int64_t *hash, struct candidates *out) {
  bson_t *command = begin_command(x, "find"), *reply, cursor, batch, doc;
  BCON_APPEND(command, "filter", BCON_DOCUMENT(filter_of(x, key)), "batchSize", BCON_INT32(MOST_CANDIDATES + 1),
              "singleBatch", BCON_BOOL(true), "readConcern", "{", "level", "local", "}");
  *out = (struct candidates){0};
  if (!x->run(x->r, x->o->db, command, &reply, x->err)) return false;
  if (!doc_doc(reply, "cursor", &cursor) || !doc_doc(&cursor, "firstBatch", &batch)) return true;
  out->docs = arena_alloc(x->arena, bson_count_keys(&batch) * sizeof(const bson_t *));
  for (bson_iter_t it = doc_iter(&batch); bson_iter_next(&it);) {
    iter_doc(&doc, &it);
    if (!hash || time_series_hash(&x->series, &doc) == *hash) out->docs[out->n++] = doc_copy(x->arena, &doc);
  }
  return bson_count_keys(&batch) <= MOST_CANDIDATES ||
         error_set(x->err, ERR_OperationFailed,
                   "applyOps cannot choose among more than %d measurements of %s with the same _id and time",
                   MOST_CANDIDATES, x->o->ns);
}

// Returns a candidate other than `except` that has the meta field of `doc`, or NULL.
static const bson_t *with_meta(const struct replay *x, const struct candidates *c, const bson_t *doc,
                               const bson_t *except) {
  const bson_t *meta = meta_of(x, doc);
  for (size_t i = 0; i < c->n; i++) {
    if (c->docs[i] != except && doc_equal_bytes(meta_of(x, c->docs[i]), meta)) return c->docs[i];
  }
  return NULL;
}

// Only an update keeps the order within the meta field. A replayed insert sorts it, because its entry may be from a
// collection that did not.
static bool insert(const struct replay *x, const bson_t *doc) {
  bson_t *command = begin_command(x, "insert"), *reply;
  BCON_APPEND(command, "documents", "[", BCON_DOCUMENT(doc), "]", "bypassEmptyTsReplacement", BCON_BOOL(true));
  BSON_APPEND_BOOL(command, KEEP_META_ORDER_FIELD, x->o->action == OPLOG_UPDATE);
  return x->run(x->r, x->o->db, command, &reply, x->err);
}

// Deletes one measurement that equals `doc`. Sets *missed if there is none.
static bool delete_one(const struct replay *x, const bson_t *doc, bool *missed) {
  bson_t *command = begin_command(x, "delete"), *filter = filter_of(x, doc), *reply;
  BCON_APPEND(filter, "$expr", "{", "$eq", "[", "$$ROOT", "{", "$literal", BCON_DOCUMENT(doc), "}", "]", "}");
  BCON_APPEND(command, "deletes", "[", "{", "q", BCON_DOCUMENT(filter), "limit", BCON_INT32(1), "collation", "{",
              "locale", "simple", "}", "}", "]");
  if (!x->run(x->r, x->o->db, command, &reply, x->err)) return false;
  *missed = doc_i64(reply, "n", 0) == 0;
  return true;
}

// Returns the measurement with the fields of `meta` in place of its meta field.
static const bson_t *replace_meta(const struct replay *x, const bson_t *doc, const bson_t *meta) {
  bson_t *out = arena_bson(x->arena);
  for (bson_iter_t it = doc_iter(doc); bson_iter_next(&it);) {
    if (!x->series.meta_field || strcmp(bson_iter_key(&it), x->series.meta_field) != 0) doc_append_iter(out, NULL, &it);
  }
  bson_concat(out, meta);
  return out;
}

// The command `update` cannot address one measurement, so the new version is inserted and the old one is deleted. In
// this order, an interruption loses nothing. `stored` is false if the collection lacks `before`.
static bool update(const struct replay *x, const struct candidates *c, const bson_t *before, bool stored,
                   const bson_t *change, bool *again) {
  const bson_t *after = x->o->diff ? diff_apply(x->arena, before, x->o->diff, x->err) : change;
  bson_value_t id;
  bool missed;
  if (!after) return false;
  if (!doc_value(after, "_id", &id) || value_compare(&id, &x->o->id) != 0)
    return error_set(x->err, ERR_BadValue, "An update of a measurement needs a diff or a document with the same _id");
  if (stored && doc_equal_bytes(before, after)) return true;
  bool exists =
      time_series_hash(&x->series, after) == time_series_hash(&x->series, before) && with_meta(x, c, after, before);
  if (!exists && !insert(x, after)) return false;
  return !stored || (delete_one(x, before, again) && (!*again || exists || delete_one(x, after, &missed)));
}

// Chooses the measurement of an entry without MEASUREMENT_META, which a stored dump can have. An update passes over the
// candidates that it would leave unchanged.
static bool choose(const struct replay *x, const struct candidates *c, const bson_t **found) {
  *found = NULL;
  for (size_t i = 0; i < c->n; i++) {
    const bson_t *after = x->o->diff ? diff_apply(x->arena, c->docs[i], x->o->diff, x->err) : NULL;
    if (x->o->diff && !after) return false;
    if (after && doc_equal_bytes(after, c->docs[i])) continue;
    if (*found && !doc_equal_bytes(*found, c->docs[i]))
      return error_set(x->err, ERR_OperationFailed,
                       "applyOps cannot choose among the measurements of %s with the same _id and time", x->o->ns);
    *found = c->docs[i];
  }
  return true;
}

bool apply_measurement(struct request *r, const struct oplog_operation *o, const struct time_series *series,
                       replay_command_fn run, bool *again, struct error *err) {
  struct arena *a = r->op->arena;
  // The names belong to the catalog, which can change during a yield.
  struct replay x = {r, a, o, {arena_strdup(a, series->time_field), NULL}, run, err};
  if (series->meta_field) x.series.meta_field = arena_strdup(a, series->meta_field);
  bson_t object, key, meta;
  struct candidates c;
  const bson_t *found;
  (void)doc_doc(o->entry, "o", &object);
  (void)doc_doc(o->entry, o->action == OPLOG_UPDATE ? "o2" : "o", &key);
  if (o->action == OPLOG_INSERT) {
    int64_t hash = time_series_hash(&x.series, &object);
    return find(&x, &object, &hash, &c) && (with_meta(&x, &c, &object, NULL) || insert(&x, &object));
  }
  int64_t hash = doc_i64(&key, MEASUREMENT_HASH, 0);
  if (!find(&x, &key, doc_has(&key, MEASUREMENT_HASH) ? &hash : NULL, &c)) return false;
  bool has_meta = doc_doc(&key, MEASUREMENT_META, &meta);
  if (has_meta)
    found = with_meta(&x, &c, &meta, NULL);
  else if (!choose(&x, &c, &found))
    return false;
  if (o->action == OPLOG_DELETE) return !found || delete_one(&x, found, again);
  if (found) return update(&x, &c, found, true, &object, again);
  return !has_meta || !c.n || update(&x, &c, replace_meta(&x, c.docs[0], &meta), false, &object, again);
}
