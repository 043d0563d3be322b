// See query_stats.h.
#include "common/service/profiling/query_stats.h"

#include <openssl/hmac.h>
#include <openssl/sha.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/clock.h"
#include "common/base/hex.h"
#include "common/base/map.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/service/parameters/fraction_parameter.h"
#include "common/service/profiling/client.h"
#include "common/service/profiling/report.h"
#include "common/query/shape.h"
#include "common/query/type_names.h"

enum {
  STORE_BYTES = 8 << 20,
  // Larger commands are not counted, because computing their shape would block the event loop.
  COMMAND_BYTES = 256 << 10,
  KEY_BYTES = 32 << 10,
  // Beyond this number, the oldest open cursor is counted as finished, because its client may have abandoned it.
  OPEN_CURSORS = 4096,
  HASH = SHA256_DIGEST_LENGTH,
};

enum measure { TOTAL_MICROS, FIRST_MICROS, RETURNED, KEYS, DOCS, MEASURES };

struct execution {
  uint8_t hash[HASH]; // the hash of the query's key (see key_of())
  int64_t values[MEASURES];
  bool sorted;
};

struct spread {
  int64_t sum, min, max;
  long double squares;
};

struct shape_entry {
  uint8_t hash[HASH];
  int64_t count, sorted, last_micros, first_ms, latest_ms;
  struct spread spreads[MEASURES];
  size_t key_len;
  uint8_t key[];
};

struct query_stats {
  const int64_t *rate;
  bool examines;
  struct map *entries; // hash -> struct shape_entry *, in the order of their last use
  struct map *open;    // cursor id -> struct execution *
  int64_t bytes, evicted, limited, too_large;
  int64_t second, in_second; // the current second and the number of queries in it, for the rate limit
};

static double sample_rate; // replaces the rate limit unless it is 0

void query_stats_add_parameter(struct parameters *p, int64_t *rate) {
  parameters_add_fraction(p, "internalQueryStatsSampleRate", &sample_rate);
  parameters_add_int(p, "internalQueryStatsRateLimit", rate, -1, INT32_MAX, true);
}

struct query_stats *query_stats_new(const int64_t *rate, bool examines) {
  struct query_stats *s = object_new(sizeof *s);
  *s = (struct query_stats){.rate = rate, .examines = examines, .entries = map_new(), .open = map_new()};
  return s;
}

void query_stats_free(struct query_stats *s) {
  if (!s) return;
  map_free(s->entries, free);
  map_free(s->open, free);
  free(s);
}

// --- counting ---

// Returns the key of a query's entry. It consists of the query's shape, the client's metadata and some options.
static const bson_t *key_of(const struct request *r) {
  static const char *const shaped[] = {"comment", "maxTimeMS", "batchSize"};
  static const char *const kept[] = {"$readPreference", "hint", "apiVersion"};
  struct arena *a = r->op->arena;
  bson_t *key = arena_bson(a), part, given;
  bson_iter_t it;
  BSON_APPEND_DOCUMENT_BEGIN(key, "queryShape", &part);
  shape_of_command(a, r->db, r->body, &part);
  bson_append_document_end(key, &part);
  if (client_metadata(r, &given)) {
    BSON_APPEND_DOCUMENT_BEGIN(key, "client", &part);
    bson_copy_to_excluding_noinit(&given, &part, "mongos", NULL);
    bson_append_document_end(key, &part);
  }
  if (r->has_read_level && doc_doc(r->body, "readConcern", &given))
    BCON_APPEND(key, "readConcern", "{", "level", BCON_UTF8(doc_str(&given, "level", "")), "}");
  for (size_t i = 0; i < sizeof shaped / sizeof *shaped; i++)
    if (doc_get(r->body, shaped[i], &it)) BSON_APPEND_UTF8(key, shaped[i], shape_of_value(a, &it));
  for (size_t i = 0; i < sizeof kept / sizeof *kept; i++) doc_append_field(key, NULL, r->body, kept[i]);
  return key;
}

static bool evict(void *ctx, const void *hash, size_t len, void *value) {
  struct query_stats *s = ctx;
  const struct shape_entry *e = value;
  if (s->bytes <= STORE_BYTES) return false;
  s->bytes -= (int64_t)(sizeof *e + e->key_len);
  s->evicted++;
  free(map_remove(s->entries, hash, len));
  return true;
}

static void use_entry(struct query_stats *s, const uint8_t hash[HASH], const bson_t *key) {
  struct shape_entry *e = map_remove(s->entries, hash, HASH);
  if (!e) {
    e = object_new(sizeof *e + key->len);
    e->first_ms = clock_wall_ms();
    e->key_len = key->len;
    memcpy(e->hash, hash, HASH);
    memcpy(e->key, bson_get_data(key), key->len);
    s->bytes += (int64_t)(sizeof *e + key->len);
    map_each(s->entries, evict, s);
  }
  (void)map_put(s->entries, hash, HASH, e);
}

// Frees x, which may be NULL.
static void end_execution(struct query_stats *s, struct execution *x) {
  struct shape_entry *e = x ? map_get(s->entries, x->hash, HASH) : NULL;
  if (e) {
    for (int i = 0; i < MEASURES; i++) {
      struct spread *to = &e->spreads[i];
      int64_t v = x->values[i];
      to->sum += v;
      to->squares += (long double)v * (long double)v;
      if (!e->count || v < to->min) to->min = v;
      if (v > to->max) to->max = v;
    }
    e->count++;
    e->sorted += x->sorted;
    e->last_micros = x->values[TOTAL_MICROS];
    e->latest_ms = clock_wall_ms();
  }
  free(x);
}

static bool is_enabled(const struct query_stats *s) {
  return *s->rate || sample_rate > 0;
}

static bool within_rate(struct query_stats *s) {
  int64_t second = clock_mono_ms() / 1000;
  s->in_second = second == s->second ? s->in_second + 1 : 1;
  s->second = second;
  bool is_selected =
      sample_rate > 0 ? (double)(random_u64() >> 11) * 0x1p-53 < sample_rate : *s->rate < 0 || s->in_second <= *s->rate;
  s->limited += !is_selected;
  return is_selected;
}

// Returns NULL if the query is not counted.
static struct execution *begin_execution(struct query_stats *s, const struct request *r, int64_t micros) {
  if (!is_enabled(s) || !within_rate(s)) return NULL;
  const bson_t *key = r->body->len <= COMMAND_BYTES ? key_of(r) : NULL;
  if (!key || key->len > KEY_BYTES || !doc_nests_within(bson_get_data(key), key->len, DOC_MAX_STORED_DEPTH)) {
    s->too_large++;
    return NULL;
  }
  struct execution *x = object_new(sizeof *x);
  SHA256(bson_get_data(key), key->len, x->hash);
  x->values[FIRST_MICROS] = micros;
  use_entry(s, x->hash, key);
  return x;
}

static struct execution *take_open(struct query_stats *s, const bson_iter_t *cursor) {
  int64_t id = iter_i64(cursor);
  return map_remove(s->open, &id, sizeof id);
}

static bool end_oldest(void *ctx, const void *id, size_t len, void *value) {
  struct query_stats *s = ctx;
  end_execution(s, map_remove(s->open, id, len));
  return false;
}

static void add_batch(struct query_stats *s, struct execution *x, const struct request *r, int64_t micros,
                      const bson_t *reply) {
  int64_t documents = 0, id = 0;
  if (!x) return;
  (void)report_batch(reply, &documents, &id); // a getMore that fails ends its cursor
  x->values[TOTAL_MICROS] += micros;
  x->values[RETURNED] += documents;
  x->values[KEYS] += r->effort.keys;
  x->values[DOCS] += r->effort.docs;
  x->sorted |= r->effort.sorted;
  end_execution(s, id ? map_put(s->open, &id, sizeof id, x) : x);
  if (map_count(s->open) > OPEN_CURSORS) map_each(s->open, end_oldest, s);
}

void query_stats_count(struct query_stats *s, const struct request *r, int64_t micros, const bson_t *reply) {
  const char *name = r->command->name;
  bson_t killed;
  bson_iter_t it;
  if (!is_enabled(s) && !map_count(s->open)) return;
  if (!strcmp(name, "getMore"))
    add_batch(s, take_open(s, &r->first), r, micros, reply);
  else if ((!strcmp(name, "find") || !strcmp(name, "aggregate")) && doc_has(reply, "cursor"))
    add_batch(s, begin_execution(s, r, micros), r, micros, reply);
  else if (doc_doc(reply, "cursorsKilled", &killed) && bson_iter_init(&it, &killed))
    while (bson_iter_next(&it)) end_execution(s, take_open(s, &it));
}

void query_stats_append_status(const struct query_stats *s, bson_t *metrics) {
  bson_t *doc = DOC_BEGIN(metrics, "queryStats");
  BSON_APPEND_INT64(doc, "maxSizeBytes", STORE_BYTES);
  BSON_APPEND_INT64(doc, "numEntries", (int64_t)map_count(s->entries));
  BSON_APPEND_INT64(doc, "numEvicted", s->evicted);
  BSON_APPEND_INT64(doc, "numQueryStatsStoreWriteErrors", s->too_large);
  BSON_APPEND_INT64(doc, "numRateLimitedRequests", s->limited);
  BSON_APPEND_INT64(doc, "queryStatsStoreSizeEstimateBytes", s->bytes);
  bson_append_document_end(metrics, doc);
}

// --- the stage ---

struct listing {
  const struct query_stats *stats;
  const uint8_t *secret; // the key with which names are hashed, or NULL to show them unchanged
  uint32_t secret_len;
  struct buf hashes; // the hashes of the entries that existed when the listing began
};

[[nodiscard]] static bool read_transform(const bson_t *transform, struct listing *l, struct error *err) {
  enum { SECRET_BYTES = 1024 };
  const char *algorithm = doc_str(transform, "algorithm", "");
  bson_iter_t it;
  if (strcmp(algorithm, "hmac-sha-256") != 0)
    return error_set(
        err, ERR_BadValue,
        "Enumeration value '%s' for field '$queryStats.transformIdentifiers.algorithm' is not a valid value.",
        algorithm);
  if (!doc_get(transform, "hmacKey", &it) || !BSON_ITER_HOLDS_BINARY(&it))
    return error_set(err, ERR_FailedToParse, "hmac-sha-256 needs an 'hmacKey' of binary data");
  bson_iter_binary(&it, NULL, &l->secret_len, &l->secret);
  return (l->secret_len >= HASH && l->secret_len <= SECRET_BYTES) ||
         error_set(err, ERR_BadValue, "'hmacKey' must have %d to %d bytes", HASH, SECRET_BYTES);
}

[[nodiscard]] static bool read_argument(const bson_value_t *argument, struct listing *l, struct error *err) {
  if (argument->value_type != BSON_TYPE_DOCUMENT)
    return error_set(err, ERR_FailedToParse, "$queryStats value must be an object. Found: %s",
                     type_name(argument->value_type));
  for (bson_iter_t it = value_elements(argument); bson_iter_next(&it);) {
    if (strcmp(bson_iter_key(&it), "transformIdentifiers") != 0)
      return error_set(err, ERR_IDLUnknownField, "BSON field '$queryStats.%s' is an unknown field.",
                       bson_iter_key(&it));
    const bson_t *transform = ITER_DOC(&it);
    if (!read_transform(transform, l, err)) return false;
  }
  return true;
}

static const char *base64(struct arena *a, const uint8_t hash[HASH]) {
  unsigned char *text = arena_alloc(a, 2 * HASH);
  (void)EVP_EncodeBlock(text, hash, HASH);
  return (const char *)text;
}

static const char *hash_name(void *ctx, struct arena *a, const char *name, size_t len) {
  const struct listing *l = ctx;
  uint8_t hash[HASH] = {0};
  (void)HMAC(EVP_sha256(), l->secret, (int)l->secret_len, (const uint8_t *)name, len, hash, NULL);
  return base64(a, hash);
}

static const bson_t *without_names(struct arena *a, struct listing *l, const bson_t *key, const bson_t *shape) {
  struct shape_names names = {hash_name, l};
  bson_t *out = arena_bson(a), *hint = arena_bson(a), renamed;
  BSON_APPEND_DOCUMENT_BEGIN(out, "queryShape", &renamed);
  shape_rename(a, shape, &names, &renamed);
  bson_append_document_end(out, &renamed);
  bson_copy_to_excluding_noinit(key, out, "queryShape", "hint", NULL);
  doc_append_field(hint, NULL, key, "hint");
  shape_rename(a, hint, &names, out);
  return out;
}

static void append_metrics(const struct shape_entry *e, bool examines, bson_t *row) {
  static const char *const names[MEASURES] = {"totalExecMicros", "firstResponseExecMicros", "docsReturned",
                                              "keysExamined", "docsExamined"};
  bson_t *doc = DOC_BEGIN(row, "metrics");
  BSON_APPEND_INT64(doc, "lastExecutionMicros", e->last_micros);
  BSON_APPEND_INT64(doc, "execCount", e->count);
  for (int i = 0; i < (examines ? MEASURES : KEYS); i++) {
    const struct spread *s = &e->spreads[i];
    bson_decimal128_t squares;
    char text[48];
    (void)snprintf(text, sizeof text, "%.30Lg", s->squares);
    (void)bson_decimal128_from_string(text, &squares);
    BCON_APPEND(doc, BCON_UTF8(names[i]), "{", "sum", BCON_INT64(s->sum), "max", BCON_INT64(s->max), "min",
                BCON_INT64(s->min), "sumOfSquares", BCON_DECIMAL128(&squares), "}");
  }
  if (examines)
    BCON_APPEND(doc, "hasSortStage", "{", "true", BCON_INT64(e->sorted), "false", BCON_INT64(e->count - e->sorted),
                "}");
  BSON_APPEND_DATE_TIME(doc, "firstSeenTimestamp", e->first_ms);
  BSON_APPEND_DATE_TIME(doc, "latestSeenTimestamp", e->latest_ms);
  bson_append_document_end(row, doc);
}

static void append_shape_hash(const bson_t *shape, bson_t *to) {
  uint8_t hash[HASH];
  char hex[2 * HASH + 1];
  SHA256(bson_get_data(shape), shape->len, hash);
  BSON_APPEND_UTF8(to, "queryShapeHash", hex_encode(hex, hash, HASH, HEX_UPPER));
}

void query_stats_append_hash(const struct request *r, const bson_t *command, bson_t *reply) {
  if (!doc_has(command, "find") && !doc_has(command, "aggregate")) return;
  bson_t *shape = arena_bson(r->op->arena);
  shape_of_command(r->op->arena, r->db, command, shape);
  append_shape_hash(shape, reply);
}

static void append_entry(struct listing *l, const struct shape_entry *e, struct bson_array *rows) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  bson_t *row = arena_bson(a), key, shape;
  doc_view(&key, e->key, e->key_len);
  (void)doc_doc(&key, "queryShape", &shape);
  BSON_APPEND_DOCUMENT(row, "key", l->secret ? without_names(a, l, &key, &shape) : &key);
  const char *key_hash = base64(a, e->hash);
  BSON_APPEND_UTF8(row, "keyHash", key_hash);
  append_shape_hash(&shape, row);
  append_metrics(e, l->stats->examines, row);
  BSON_APPEND_DATE_TIME(row, "asOf", clock_wall_ms());
  bson_array_add(rows, row);
}

static bool note_hash(void *hashes, const void *hash, size_t len, void *value) {
  buf_add(hashes, hash, len);
  return true;
}

bool query_stats_list(struct query_stats *s, struct request *r, const bson_value_t *argument, bson_t *array,
                      struct error *err) {
  struct listing l = {.stats = s};
  struct bson_array rows = {.bson = array};
  if (r->coll || strcmp(r->db, "admin") != 0)
    return error_set(err, ERR_InvalidNamespace,
                     "$queryStats must be run against the 'admin' database with {aggregate: 1}");
  if (!read_argument(argument, &l, err)) return false;
  map_each(s->entries, note_hash, &l.hashes);
  bool ok = true;
  for (size_t at = 0; ok && at < l.hashes.len; at += HASH) {
    const struct shape_entry *e = map_get(s->entries, l.hashes.data + at, HASH);
    if (e && e->count) append_entry(&l, e, &rows);
    ok = op_yield_if_due(r->op, err);
  }
  buf_free(&l.hashes);
  return ok;
}
