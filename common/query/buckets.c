// See buckets.h.
#include "common/query/buckets.h"

#include <stdlib.h>
#include <string.h>

#include "common/bson/column.h"
#include "common/bson/doc.h"

// MongoDB closes a bucket at 1,000 measurements or 12 MB by default.
enum { MAX_ROWS = 10000, MAX_UNPACKED_BYTES = 2 * DOC_MAX_BYTES, MAX_STEPS = 1 << 23, SUBTYPE_COLUMN = 7 };

const char *buckets_owner(const char *collection) {
  static const char prefix[] = "system.buckets.";
  return strncmp(collection, prefix, strlen(prefix)) == 0 ? collection + strlen(prefix) : NULL;
}

const char *buckets_series_namespace(struct arena *a, const char *ns) {
  const char *dot = strchr(ns, '.'), *name = dot ? buckets_owner(dot + 1) : NULL;
  return name ? arena_printf(a, "%.*s.%s", (int)(dot - ns), ns, name) : NULL;
}

const char *buckets_namespace(struct arena *a, const char *series_ns) {
  size_t db = strcspn(series_ns, ".");
  return arena_printf(a, "%.*s.system.buckets%s", (int)db, series_ns, series_ns + db);
}

const bson_t *buckets_key_of_series(struct arena *a, const bson_t *series, const bson_t *key) {
  const char *time = doc_str(series, "timeField", ""), *meta = doc_str(series, "metaField", "meta");
  const char *bucket_time = arena_printf(a, "control.min.%s", time);
  bson_t *renamed = arena_bson(a);
  for (bson_iter_t it = doc_iter(key); bson_iter_next(&it);) {
    const char *path = bson_iter_key(&it);
    size_t first = strcspn(path, ".");
    if (!strcmp(path, bucket_time))
      path = time;
    else if (first == strlen("meta") && !strncmp(path, "meta", first))
      path = arena_printf(a, "%s%s", meta, path + first);
    doc_append_iter(renamed, path, &it);
  }
  return renamed;
}

// --- packing ---

// The expression for a bucket. Its ObjectId consists of the start in seconds, 32 bits that derive from the _id,
// and 32 random bits, because MongoDB requires different ObjectIds even for equal measurements.
static const char bucket_json[] =
    "{'_id': {'$toObjectId': {'$reduce': {"
    "   'input': [{'$toLong': {'$divide': [{'$toLong': '$$start'}, 1000]}}, {'$toHashedIndexKey': '$_id'},"
    "             {'$toLong': {'$multiply': [{'$rand': {}}, 4294967295]}}],"
    "   'initialValue': '',"
    "   'in': {'$let': {'vars': {'word': {'$bitAnd': ['$$this', 4294967295]}}, 'in': {'$reduce': {"
    "     'input': [268435456, 16777216, 1048576, 65536, 4096, 256, 16, 1],"
    "     'initialValue': '$$value',"
    "     'in': {'$concat': ['$$value', {'$substrBytes': ['0123456789abcdef',"
    "              {'$mod': [{'$toLong': {'$divide': ['$$word', '$$this']}}, 16]}, 1]}]}}}}}}}},"
    " 'control': {'version': {'$literal': 1}, 'min': {'$mergeObjects': ['$$fields', '$$rounded']}, 'max': '$$fields',"
    "             'closed': '$$closed'},"
    " 'meta': '$$meta',"
    " 'data': {'$arrayToObject': {'$map': {'input': {'$objectToArray': '$$fields'},"
    "                                      'in': {'k': '$$this.k', 'v': {'0': '$$this.v'}}}}}}";

static bson_t *bucket_expression(struct arena *a) {
  char *text = arena_strdup(a, bucket_json);
  for (char *p = text; (p = strchr(p, '\''));) *p = '"';
  bson_t *parsed = bson_new_from_json((const uint8_t *)text, -1, NULL), *out = arena_bson(a);
  if (!parsed) abort();
  bson_concat(out, parsed);
  bson_destroy(parsed);
  return out;
}

// Returns the expression for a measurement's time, rounded down to the start of its bucket.
static bson_t *start_expression(struct arena *a, const struct time_series *t, int64_t unit_ms) {
  const char *time = arena_printf(a, "$%s", t->time_field);
  bson_t *rest = arena_bson(a), *positive = arena_bson(a), *start = arena_bson(a);
  BCON_APPEND(rest, "$mod", "[", "{", "$toLong", BCON_UTF8(time), "}", BCON_INT64(unit_ms), "]");
  BCON_APPEND(positive, "$add", "[", BCON_DOCUMENT(rest), BCON_INT64(unit_ms), "]");
  BCON_APPEND(start, "$subtract", "[", BCON_UTF8(time), "{", "$mod", "[", BCON_DOCUMENT(positive), BCON_INT64(unit_ms),
              "]", "}", "]");
  return start;
}

// MongoDB always sorts, and it compresses its buckets. An uncompressed bucket of a collection that sorts is marked with
// MongoDB's optional field `closed`, which has no effect if it is false.
bool bucket_keeps_meta_order(const bson_t *bucket) {
  bson_t control;
  return doc_doc(bucket, "control", &control) && (doc_i64(&control, "version", 1) != 1 || doc_has(&control, "closed"));
}

const bson_t *buckets_pipeline(struct arena *a, const bson_t *options, bool sorts_meta) {
  struct time_series t;
  bson_t *vars = arena_bson(a), *stages = arena_bson(a), *bucket = bucket_expression(a);
  if (!time_series_of(options, &t)) return stages;
  bson_t *start = start_expression(a, &t, time_series_rounding_seconds(options) * 1000);
  BCON_APPEND(vars, "start", BCON_DOCUMENT(start), "rounded", "{", BCON_UTF8(t.time_field), BCON_DOCUMENT(start), "}");
  if (sorts_meta)
    BSON_APPEND_BOOL(vars, "closed", false);
  else
    BSON_APPEND_UTF8(vars, "closed", "$$REMOVE");
  if (t.meta_field) {
    BSON_APPEND_UTF8(vars, "meta", arena_printf(a, "$%s", t.meta_field));
    BCON_APPEND(vars, "fields", "{", "$unsetField", "{", "field", BCON_UTF8(t.meta_field), "input", "$$ROOT", "}", "}");
  } else {
    BCON_APPEND(vars, "meta", "$$REMOVE", "fields", "$$ROOT");
  }
  BCON_APPEND(stages, "0", "{", "$replaceWith", "{", "$let", "{", "vars", BCON_DOCUMENT(vars), "in",
              BCON_DOCUMENT(bucket), "}", "}", "}");
  return stages;
}

// --- unpacking ---

struct unpacking {
  struct arena *arena;
  bson_t **docs;
  size_t n, bytes;
  struct column_limits limits;
  struct error *err;
};

[[nodiscard]] static bool malformed(struct error *err) {
  return error_set(err, ERR_BadValue, "a time-series bucket is malformed or too large");
}

static bool add_value(struct unpacking *u, size_t row, const char *field, const bson_value_t *v) {
  if (row >= u->n) return malformed(u->err);
  size_t before = u->docs[row]->len;
  doc_append_value(u->docs[row], field, v);
  u->bytes += u->docs[row]->len - before;
  return u->bytes <= MAX_UNPACKED_BYTES || malformed(u->err);
}

// Appends the values of a field of `data` to `rows`, under their row numbers.
[[nodiscard]] static bool read_column(bson_iter_t *field, struct column_limits *limits, bson_t *rows,
                                      struct error *err) {
  const bson_value_t *v = bson_iter_value(field);
  if (v->value_type == BSON_TYPE_BINARY && (int)v->value.v_binary.subtype == SUBTYPE_COLUMN)
    return column_decode(v->value.v_binary.data, v->value.v_binary.data_len, limits, rows, err);
  const bson_t *plain = ITER_DOC(field);
  return (BSON_ITER_HOLDS_DOCUMENT(field) && bson_concat(rows, plain)) || malformed(err);
}

// The first column is that of the time field, which determines the number of measurements.
static bool add_column(struct unpacking *u, bson_iter_t *field) {
  struct arena *scratch __attribute__((cleanup(arena_cleanup))) = arena_new();
  bson_t *rows = arena_bson(scratch);
  if (!read_column(field, &u->limits, rows, u->err)) return false;
  if (!u->docs) {
    u->n = bson_count_keys(rows);
    if (!u->n || u->n > MAX_ROWS) return malformed(u->err);
    u->limits.rows = u->n;
    u->docs = arena_alloc(u->arena, u->n * sizeof(bson_t *));
    for (size_t i = 0; i < u->n; i++) u->docs[i] = arena_bson(u->arena);
  }
  for (bson_iter_t it = doc_iter(rows); bson_iter_next(&it);) {
    char *end;
    size_t row = strtoul(bson_iter_key(&it), &end, 10);
    if (!add_value(u, *end ? SIZE_MAX : row, bson_iter_key(field), bson_iter_value(&it))) return false;
  }
  return true;
}

bool bucket_unpack(struct arena *a, const struct time_series *t, const bson_t *bucket, bson_t ***docs, size_t *n,
                   struct error *err) {
  struct unpacking u = {.arena = a, .limits = {MAX_ROWS, DOC_MAX_BYTES, MAX_STEPS}, .err = err};
  bson_t data;
  bson_iter_t it;
  bson_value_t meta;
  if (!doc_doc(bucket, "data", &data) || !doc_get(&data, t->time_field, &it)) return malformed(err);
  if (!add_column(&u, &it)) return false;
  if (t->meta_field && doc_value(bucket, "meta", &meta))
    for (size_t i = 0; i < u.n; i++)
      if (!add_value(&u, i, t->meta_field, &meta)) return false;
  for (bson_iter_init(&it, &data); bson_iter_next(&it);)
    if (strcmp(bson_iter_key(&it), t->time_field) != 0 && !add_column(&u, &it)) return false;
  *docs = u.docs;
  *n = u.n;
  return true;
}
