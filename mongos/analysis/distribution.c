// See distribution.h.
#include "mongos/analysis/distribution.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/net/loop/work.h"
#include "common/query/match/implied.h"
#include "common/sharding/catalog_scan.h"
#include "common/sharding/targeting.h"
#include "common/workload/shape.h"
#include "mongos/analysis/sampler.h"
#include "mongos/routing/body.h"

enum width { SINGLE_SHARD, MULTI_SHARD, SCATTER_GATHER, WIDTHS };
enum { READ_KINDS = 4, KINDS = 7 };

static const char *const commands[KINDS] = {"find",   "aggregate", "count",        "distinct",
                                            "update", "delete",    "findAndModify"};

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

// --- counting ---

static void count_targets(struct tally *t, const struct targets *to, size_t ranges) {
  t->total++;
  // Only an exact key counts as a single shard. A range of values may lie in one chunk now, but that chunk would be
  // split as the collection grows.
  t->widths[to->exact_key ? SINGLE_SHARD : to->n < ranges ? MULTI_SHARD : SCATTER_GATHER]++;
  for (size_t i = 0; i < to->n; i++) t->by_range[strtoul(to->shards[i], NULL, 10)]++;
}

struct sample {
  struct distribution *distribution;
  struct arena *arena;
  const bson_t *command;
  size_t kind;
};

static bool updates_key(const struct statement *s, const struct shard_key *key) {
  for (size_t i = 0; i < key->n; i++) {
    if (statement_likely_changes(s, key->paths[i])) return true;
  }
  return false;
}

// The samples can contain a statement that was rejected. Such a statement is not counted.
static bool count_statement(void *ctx, const struct statement *s) {
  const struct sample *x = ctx;
  struct distribution *d = x->distribution;
  struct budget budget = {0};
  struct match_options options = {.budget = &budget};
  struct error ignored = {0};
  struct targets to;
  work_yields(d->op, &budget, NULL, NULL);
  if (!body_let(x->arena, x->command, &options.let, &ignored)) return false;
  const struct match *filter = match_parse_for_targeting(x->arena, s->filter, &options, &ignored);
  bool collated = is_collated(s->options, part_at(x->arena, d->collection->options, "collation"));
  if (!filter || !target_filter(x->arena, d->ranges, filter, !collated, &to, &ignored)) return false;
  d->by_kind[x->kind]++;
  count_targets(x->kind < READ_KINDS ? &d->reads : &d->writes, &to, chunk_map_count(d->ranges));
  if (x->kind < READ_KINDS) return false;
  bool multi = s->method == METHOD_UPDATE_MANY || s->method == METHOD_DELETE_MANY;
  d->multi_without_key += multi && !to.exact_key;
  d->single_without_key += !multi && !to.exact_key;
  d->key_updates += updates_key(s, chunk_map_key(d->ranges));
  return false;
}

// A sampled read has the fields of a find, whatever its command was.
[[nodiscard]] static bool take_sample(void *ctx, const bson_t *sample, struct error *err) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct sample x = {.distribution = ctx, .arena = a, .command = part_at(a, sample, "cmd")};
  const struct subject *c = x.distribution->collection;
  while (x.kind < KINDS && strcmp(doc_str(sample, "cmdName", ""), commands[x.kind]) != 0) x.kind++;
  if (x.kind < KINDS) {
    struct sent_command sent = {a, x.kind < READ_KINDS ? "find" : commands[x.kind], c->db, c->ns, x.command};
    (void)statements_of_command(&sent, count_statement, &x);
  }
  return op_yield_if_due(x.distribution->op, err);
}

// --- The reply ---

static void append_percentage(bson_t *out, const char *name, int64_t part, const struct tally *of) {
  if (of->total) BSON_APPEND_DOUBLE(out, name, round(1e12 * (double)part / (double)of->total) / 1e10);
}

// Builds the distribution of the reads or of the writes, which are the commands[] from `from` up to `to`.
static bson_t *describe(const struct distribution *d, const struct tally *t, const char *word, size_t from, size_t to) {
  static const char *const widths[WIDTHS] = {"SingleShard", "MultiShard", "ScatterGather"};
  struct arena *a = d->op->arena;
  bson_t *out = arena_bson(a), part;
  BSON_APPEND_DOCUMENT_BEGIN(out, "sampleSize", &part);
  BSON_APPEND_INT64(&part, "total", t->total);
  for (size_t i = from; i < to; i++) BSON_APPEND_INT64(&part, commands[i], d->by_kind[i]);
  bson_append_document_end(out, &part);
  if (!t->total) return out;
  for (int i = 0; i < WIDTHS; i++)
    append_percentage(out, arena_printf(a, "percentageOf%s%s", widths[i], word), t->widths[i], t);
  struct bson_array counts = BSON_ARRAY_BEGIN(out, arena_printf(a, "num%sByRange", word));
  for (size_t i = 0; i < chunk_map_count(d->ranges); i++) bson_array_add_value(&counts, value_int64(t->by_range[i]));
  bson_array_end(out, &counts);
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
