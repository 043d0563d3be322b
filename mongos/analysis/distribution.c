// See distribution.h.
#include "mongos/analysis/distribution.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "common/bson/doc.h"
#include "common/net/loop/work.h"
#include "common/sharding/catalog_scan.h"
#include "common/sharding/targeting.h"
#include "mongos/analysis/sampler.h"
#include "mongos/routing/body.h"

enum width { SINGLE_SHARD, MULTI_SHARD, SCATTER_GATHER, WIDTHS };
enum { READ_KINDS = 4, KINDS = 7 };

static const struct {
  const char *command, *statement, *filter, *update; // paths: in a sample; in that statement
} kinds[KINDS] = {
    {"find", "cmd", "filter", NULL},
    {"aggregate", "cmd", "filter", NULL},
    {"count", "cmd", "filter", NULL},
    {"distinct", "cmd", "filter", NULL},
    {"update", "cmd.updates.0", "q", "u"},
    {"delete", "cmd.deletes.0", "q", NULL},
    {"findAndModify", "cmd", "query", "update"},
};

struct tally {
  int64_t total, widths[WIDTHS], *by_range;
};

struct distribution {
  struct operation *op;
  const struct subject *collection;
  const struct chunk_map *ranges;
  int64_t by_kind[KINDS];
  struct tally reads, writes;
  int64_t key_updates, single_without_key, multi_without_key;
};

// --- whether an update may change the key ---

static bool touches(const struct shard_key *key, const char *path) {
  for (size_t i = 0; path && i < key->n; i++) {
    const char *a = key->paths[i], *b = path;
    for (; *a && *a == *b; a++) b++;
    if ((!*a && (!*b || *b == '.')) || (!*b && *a == '.')) return true;
  }
  return false;
}

// change: an operator, or a stage.
static bool names_key(const struct shard_key *key, const bson_iter_t *change) {
  const char *name = bson_iter_key(change);
  bson_iter_t it;
  if (!strcmp(name, "$project") || !strncmp(name, "$replace", 8)) return true;
  if (BSON_ITER_HOLDS_UTF8(change)) return touches(key, bson_iter_utf8(change, NULL));
  bool in_values = BSON_ITER_HOLDS_ARRAY(change) || !strcmp(name, "$rename");
  for (bool more = strcmp(name, "$setOnInsert") != 0 && bson_iter_recurse(change, &it); more && bson_iter_next(&it);)
    if (touches(key, bson_iter_key(&it)) || (in_values && touches(key, bson_iter_utf8(&it, NULL)))) return true;
  return false;
}

static bool updates_key(struct arena *a, const struct shard_key *key, const struct match *filter,
                        const bson_iter_t *update) {
  const bson_t *before, *after;
  struct error ignored;
  bson_iter_t it, stage;
  bson_t doc;
  iter_doc(&doc, update);
  for (bool more = bson_iter_init(&it, &doc); more && bson_iter_next(&it);) {
    if (BSON_ITER_HOLDS_ARRAY(update)) {
      if (bson_iter_recurse(&it, &stage) && bson_iter_next(&stage) && names_key(key, &stage)) return true;
    } else if (*bson_iter_key(&it) != '$') { // a replacement, which keeps an _id that it does not have
      return (doc_has(&doc, "_id") || !touches(key, "_id")) && shard_key_of_filter(key, a, filter, &before) &&
             shard_key_of_document(key, a, &doc, &after, &ignored) &&
             key_compare(bound_key(a, before), bound_key(a, after)) != 0;
    } else if (names_key(key, &it)) {
      return true;
    }
  }
  return false;
}

// --- counting ---

static bool has_simple_collation(struct arena *a, const struct subject *c, const bson_t *statement) {
  const char *otherwise = doc_str(part_at(a, c->options, "collation"), "locale", "simple");
  return !strcmp(doc_str(part_at(a, statement, "collation"), "locale", otherwise), "simple");
}

static void count_targets(struct tally *t, const struct targets *to, size_t ranges) {
  t->total++;
  // A range of values within one of these chunks would be cut as the collection grows.
  t->widths[to->exact_key ? SINGLE_SHARD : to->n < ranges ? MULTI_SHARD : SCATTER_GATHER]++;
  for (size_t i = 0; i < to->n; i++) t->by_range[strtoul(to->shards[i], NULL, 10)]++;
}

// A statement that was refused may be among the samples: it does not count.
static void count_sample(struct distribution *d, size_t kind, const bson_t *sample) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  const bson_t *statement = part_at(a, sample, kinds[kind].statement);
  struct budget budget = {0};
  struct match_options options = {.budget = &budget};
  struct error ignored = {0};
  struct targets to;
  bson_iter_t update;
  work_yields(d->op, &budget, NULL, NULL);
  if (!body_let(a, part_at(a, sample, "cmd"), &options.let, &ignored)) return;
  const struct match *filter = match_parse(a, part_at(a, statement, kinds[kind].filter), &options, &ignored);
  if (!filter || !target_filter(a, d->ranges, filter, has_simple_collation(a, d->collection, statement), &to, &ignored))
    return;
  d->by_kind[kind]++;
  count_targets(kind < READ_KINDS ? &d->reads : &d->writes, &to, chunk_map_count(d->ranges));
  if (kind < READ_KINDS) return;
  bool multi = doc_bool(statement, "multi", false) || doc_i64(statement, "limit", 1) == 0;
  d->multi_without_key += multi && !to.exact_key;
  d->single_without_key += !multi && !to.exact_key;
  if (kinds[kind].update && doc_get(statement, kinds[kind].update, &update))
    d->key_updates += updates_key(a, chunk_map_key(d->ranges), filter, &update);
}

static bool take_sample(void *ctx, const bson_t *sample, struct error *err) {
  struct distribution *d = ctx;
  for (size_t kind = 0; kind < KINDS; kind++)
    if (!strcmp(doc_str(sample, "cmdName", ""), kinds[kind].command)) count_sample(d, kind, sample);
  return op_yield_if_due(d->op, err);
}

// --- the answer ---

static void append_percentage(bson_t *out, const char *name, int64_t part, const struct tally *of) {
  if (of->total) BSON_APPEND_DOUBLE(out, name, round(1e12 * (double)part / (double)of->total) / 1e10);
}

// Of the kinds [from, to).
static bson_t *describe(const struct distribution *d, const struct tally *t, const char *word, size_t from, size_t to) {
  static const char *const widths[WIDTHS] = {"SingleShard", "MultiShard", "ScatterGather"};
  struct arena *a = d->op->arena;
  bson_t *out = arena_bson(a), part;
  BSON_APPEND_DOCUMENT_BEGIN(out, "sampleSize", &part);
  BSON_APPEND_INT64(&part, "total", t->total);
  for (size_t i = from; i < to; i++) BSON_APPEND_INT64(&part, kinds[i].command, d->by_kind[i]);
  bson_append_document_end(out, &part);
  if (!t->total) return out;
  for (int i = 0; i < WIDTHS; i++)
    append_percentage(out, arena_printf(a, "percentageOf%s%s", widths[i], word), t->widths[i], t);
  bson_append_array_begin(out, arena_printf(a, "num%sByRange", word), -1, &part);
  for (size_t i = 0; i < chunk_map_count(d->ranges); i++)
    bson_append_int64(&part, arena_printf(a, "%zu", i), -1, t->by_range[i]);
  bson_append_array_end(out, &part);
  return out;
}

bool distribution_append(struct request *r, const struct subject *c, const struct chunk_map *ranges, bson_t *reply,
                         struct error *err) {
  struct router *rt = router_of(r);
  struct distribution d = {.op = r->op, .collection = c, .ranges = ranges};
  bson_t *filter = arena_bson(r->op->arena);
  d.reads.by_range = arena_zalloc(r->op->arena, chunk_map_count(ranges) * sizeof(int64_t));
  d.writes.by_range = arena_zalloc(r->op->arena, chunk_map_count(ranges) * sizeof(int64_t));
  doc_append_uuid(filter, "collectionUuid", c->uuid);
  struct catalog_query samples = {.collection = SAMPLED_QUERIES, .filter = filter};
  if (!sampler_flush(r->op, rt->sampler, err) || !catalog_scan(r->op, rt->config, &samples, take_sample, &d, err))
    return false;
  bson_t *writes = describe(&d, &d.writes, "Writes", READ_KINDS, KINDS);
  append_percentage(writes, "percentageOfShardKeyUpdates", d.key_updates, &d.writes);
  append_percentage(writes, "percentageOfSingleWritesWithoutShardKey", d.single_without_key, &d.writes);
  append_percentage(writes, "percentageOfMultiWritesWithoutShardKey", d.multi_without_key, &d.writes);
  BSON_APPEND_DOCUMENT(reply, "readDistribution", describe(&d, &d.reads, "Reads", 0, READ_KINDS));
  BSON_APPEND_DOCUMENT(reply, "writeDistribution", writes);
  return true;
}
