// See key_sample.h.
#include "mongos/analysis/key_sample.h"

#include <math.h>
#include <stdlib.h>

#include "common/bson/doc.h"
#include "common/sharding/distribution.h"
#include "common/workload/key_traits.h"
#include "mongos/routing/shard_call.h"

enum { SAMPLE_KEYS = 5000, RANGES = 100 };

struct sampled_key {
  const bson_t *value;
  struct key encoded;
  size_t shard;
  int64_t record; // the record id, which grows in insertion order
};

struct sampling {
  struct request *r;
  const struct shard_key *key;
  bson_t *find;
  struct key_sample *out;
};

[[nodiscard]] static bool add_keys(struct operation *op, struct sampling *j, size_t shard, const bson_t *reply,
                                   struct error *err) {
  struct arena *a = op->arena;
  struct key_sample *s = j->out;
  for (bson_iter_t it = doc_iter(part_at(a, reply, "cursor.firstBatch")); bson_iter_next(&it);) {
    const bson_t *value;
    const bson_t *doc = ITER_DOC(&it);
    if (!shard_key_of_document(j->key, a, doc, &value, err))
      return error_set(err, ERR_BadValue, "The shard key contains an array field: %s", doc_text(a, doc));
    ARENA_PUSH(a, s->keys, s->n, s->cap,
               (struct sampled_key){value, bound_key(a, value), shard, doc_i64(doc, "$recordId", 0)});
    if (!op_yield_if_due(op, err)) return false;
  }
  return true;
}

[[nodiscard]] static bool ask_shards(struct operation *op, struct router *rt, const struct placement *p, void *ctx,
                                     struct error *err) {
  struct sampling *j = ctx;
  struct target *targets;
  if (p->kind == PLACE_NOWHERE) return error_set(err, ERR_NamespaceNotFound, "%s was dropped", p->ns);
  size_t n = j->out->shards = placement_all(op->arena, p, &targets);
  struct shard_call *calls = shard_calls_new(op->arena, targets, n, j->find);
  for (size_t i = 0; i < n; i++) calls[i].db = p->db;
  shard_calls_run(j->r, op, calls, n, CALL_READ);
  bool ok = shard_calls_ok(rt, p, calls, n, err);
  for (size_t i = 0; ok && i < n; i++) ok = add_keys(op, j, i, calls[i].reply, err);
  return ok;
}

static int by_key(const void *left, const void *right) {
  const struct sampled_key *a = left, *b = right;
  int order = key_compare(a->encoded, b->encoded);
  return order ? order : (a->record > b->record) - (a->record < b->record);
}

bool key_sample_take(struct request *r, const struct subject *c, const struct shard_key *key, int64_t documents,
                     struct key_sample *out, struct error *err) {
  struct sampling j = {.r = r, .key = key, .find = arena_bson(r->op->arena), .out = out};
  bson_t *projection = arena_bson(r->op->arena);
  *out = (struct key_sample){0};
  for (size_t i = 0; i < key->n; i++) BSON_APPEND_INT32(projection, key->paths[i], 1);
  BCON_APPEND(j.find, "find", BCON_UTF8(c->coll), "filter", "{", "$sampleRate",
              BCON_DOUBLE(fmin(1, SAMPLE_KEYS / (double)documents)), "}");
  BCON_APPEND(j.find, "projection", BCON_DOCUMENT(projection), "showRecordId", BCON_BOOL(true));
  BCON_APPEND(j.find, "batchSize", BCON_INT32(2 * SAMPLE_KEYS), "singleBatch", BCON_BOOL(true));
  if (!routed_run(r->op, router_of(r), c->ns, r->name, false, ask_shards, &j, err)) return false;
  if (out->n) qsort(out->keys, out->n, sizeof *out->keys, by_key);
  return true;
}

double key_sample_correlation(struct arena *a, const struct key_sample *s) {
  struct correlation *shards = arena_zalloc(a, s->shards * sizeof *shards);
  double sum = 0, weight = 0;
  if (!s->n || !key_compare(s->keys[0].encoded, s->keys[s->n - 1].encoded)) return NAN;
  for (size_t i = 0; i < s->n; i++) correlation_add(&shards[s->keys[i].shard], (double)s->keys[i].record, 1);
  for (const struct correlation *c = shards; c < shards + s->shards; c++) {
    if (isnan(correlation_coefficient(c))) continue;
    sum += c->weight * correlation_coefficient(c);
    weight += c->weight;
  }
  return weight > 0 ? round(sum / weight * 1e10) / 1e10 : NAN;
}

struct chunk_map *key_sample_ranges(struct arena *a, const struct key_sample *s, const struct shard_key *key,
                                    struct error *err) {
  struct chunk *chunks = arena_alloc(a, RANGES * sizeof *chunks);
  const bson_t *min = shard_key_global_min(key, a), *last = shard_key_global_max(key, a);
  const bson_t **values = arena_alloc(a, (s->n + 1) * sizeof(const bson_t *));
  size_t n = 0;
  for (size_t i = 0; i < s->n; i++) values[i] = s->keys[i].value;
  if (distribution_possible_chunks(values, s->n, RANGES) < RANGES)
    return error_null(
        err, TOO_FEW_KEYS,
        "The shard key does not have enough cardinality for %d ranges, because each needs about 10 documents and "
        "a key value of its own. Set readWriteDistribution to false, or insert more documents",
        RANGES);
  for (size_t i = 1; i <= RANGES; i++) {
    size_t at = i * s->n / RANGES;
    // A split at the lowest key would leave an empty range.
    if (at < s->n && !key_compare(s->keys[at].encoded, s->keys[0].encoded)) continue;
    const bson_t *max = at < s->n ? s->keys[at].value : last;
    struct chunk c = {.min = bound_key(a, min), .max = bound_key(a, max), .min_doc = min, .max_doc = max, .major = 1};
    if (!key_compare(c.min, c.max)) continue;
    c.shard = arena_printf(a, "%zu", n);
    chunks[n++] = c;
    min = max;
  }
  return chunk_map_make(key->pattern, &(struct chunk_version){0}, chunks, n, err);
}
