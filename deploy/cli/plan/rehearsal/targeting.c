#include "deploy/cli/plan/rehearsal/targeting.h"

#include <math.h>

#include "common/bson/doc.h"
#include "common/workload/shape.h"
#include "deploy/cli/plan/fields.h"
#include "deploy/cli/plan/input/queries.h"
#include "deploy/cli/plan/wording.h"

enum { EXPLAINED_QUERIES = 2000, EXPLAINED_BROADCASTS = 3, SAMPLED_KEYS = 1000, MAX_KEY_FIELDS = 32 };
static const double NOTABLE_SHARE = 0.005;

// All numbers are shares of the collection's logged queries.
struct tally {
  struct session *session;
  struct collection_name name;
  struct shard_key key;
  double routed, targeted, *by_shard;
  // The queries that could not be routed with their own values.
  double without_key, by_fixed_fields[MAX_KEY_FIELDS + 1];
};

struct weighted_filter {
  const bson_t *filter;
  bool is_collated, restricts_key;
  double share;
};

// Counts nothing if the router rejects the filter. Targeting is the same under every collation but the simple one.
[[nodiscard]] static bool route(struct tally *t, struct weighted_filter q, struct error *err) {
  struct session *s = t->session;
  const bson_t *find = COMMAND(s, "find", BCON_UTF8(t->name.collection), "filter", BCON_DOCUMENT(q.filter), //
                               "collation", "{", "locale", BCON_UTF8(q.is_collated ? "en" : "simple"), "}");
  const bson_t *explain = COMMAND(s, "explain", BCON_DOCUMENT(find), "verbosity", "queryPlanner");
  if (!doc_validate(bson_get_data(explain), explain->len, err)) return true;
  const bson_t *reply = session_run(s, t->name.db, explain, err);
  if (!reply) return !ends_rehearsal(err);
  const bson_t *shards = part_at(s->op->arena, reply, "queryPlanner.winningPlan.shards");
  for (bson_iter_t it = doc_iter(shards); bson_iter_next(&it);) {
    const bson_t *shard = ITER_DOC(&it);
    t->by_shard[shard_position(s, doc_str(shard, "shardName", ""))] += q.share;
  }
  if (q.restricts_key && bson_count_keys(shards) == 1) t->targeted += q.share;
  if (!bson_empty(shards)) t->routed += q.share;
  return true;
}

[[nodiscard]] static bool route_shape(struct tally *t, const struct query_shape *q, double total, struct error *err) {
  bool restricts_key = shape_reach(q->shape, &t->key) != REACH_NO_KEY;
  double with_values = (double)q->with_values / total, before = t->routed, wanted = EXPLAINED_QUERIES * with_values;
  size_t n = (size_t)fmin((double)q->n_examples, restricts_key ? ceil(wanted) : fmin(wanted, EXPLAINED_BROADCASTS));
  for (size_t i = 0; i < n; i++) {
    const bson_t *filter = DOC_VIEW(q->examples[i], row_length(q->examples[i]));
    arena_reset(t->session->op->arena);
    struct weighted_filter example = {filter, q->is_collated, restricts_key, with_values / (double)n};
    if (!route(t, example, err)) return false;
  }
  double rest = (double)q->count / total - (t->routed - before);
  if (rest < 1e-9) return true;
  if (restricts_key)
    t->by_fixed_fields[shape_fixed_fields(q->shape, &t->key)] += rest;
  else
    t->without_key += rest;
  return true;
}

// --- queries without values ---

// Returns an array of random documents. The field "0" of each has its value of the key's first field, and so on.
[[nodiscard]] static const bson_t *sample_keys(struct tally *t, size_t fields, struct error *err) {
  struct session *s = t->session;
  struct arena *a = s->op->arena;
  bson_t *values = arena_bson(a);
  for (size_t i = 0; i < fields; i++)
    BSON_APPEND_UTF8(values, arena_printf(a, "%zu", i), arena_printf(a, "$%s", t->key.paths[i]));
  const bson_t *command = COMMAND(s, "aggregate", BCON_UTF8(t->name.collection), "pipeline", "[",  //
                                  "{", "$sample", "{", "size", BCON_INT32(SAMPLED_KEYS), "}", "}", //
                                  "{", "$project", BCON_DOCUMENT(values), "}", "]",                //
                                  "cursor", "{", "batchSize", BCON_INT32(SAMPLED_KEYS + 1), "}");
  const bson_t *reply = session_run(s, t->name.db, command, err);
  return reply ? part_at(a, reply, "cursor.firstBatch") : NULL;
}

static const bson_t *equalities(struct arena *a, const struct shard_key *key, const bson_t *values, size_t fields) {
  bson_t *filter = arena_bson(a);
  for (size_t i = 0; i < fields; i++) {
    bson_t *condition = arena_bson(a);
    bson_value_t value;
    if (!doc_value(values, arena_printf(a, "%zu", i), &value)) value = value_null();
    doc_append_value(condition, "$eq", &value);
    BSON_APPEND_DOCUMENT(filter, key->paths[i], condition);
  }
  return filter;
}

[[nodiscard]] static bool route_like_documents(struct tally *t, size_t fields, struct error *err) {
  struct arena *a = t->session->op->arena;
  arena_reset(a);
  const bson_t *sample = sample_keys(t, fields, err);
  if (!sample) return !ends_rehearsal(err);
  double share = t->by_fixed_fields[fields] / fmax(1, bson_count_keys(sample));
  for (bson_iter_t it = doc_iter(sample); bson_iter_next(&it);) {
    const bson_t *values = ITER_DOC(&it);
    struct weighted_filter q = {equalities(a, &t->key, values, fields), .restricts_key = true, .share = share};
    if (!route(t, q, err)) return false;
  }
  return true;
}

[[nodiscard]] static bool route_without_values(struct tally *t, const char *ns, struct error *err) {
  struct session *s = t->session;
  if (!route(t, (struct weighted_filter){arena_bson(s->op->arena), .share = t->without_key}, err)) return false;
  double before = t->routed;
  for (size_t fields = 1; fields <= t->key.n; fields++) {
    if (t->by_fixed_fields[fields] > 0 && !route_like_documents(t, fields, err)) return false;
  }
  if (t->routed - before >= NOTABLE_SHARE)
    session_note(s, "%s of the queries on %s have no usable values, so they got those of random documents.",
                 percent_text(s->op->arena, t->routed - before), ns);
  if (1 - t->routed >= NOTABLE_SHARE)
    session_note(s, "The measurement omits %s of the queries on %s, because their ranges or lists are unknown.",
                 percent_text(s->op->arena, 1 - t->routed), ns);
  return true;
}

bool measure_targeting(struct session *s, struct rehearsed_collection *c, struct error *err) {
  const struct collection_queries *queries = evidence_choose(s->plan->queries, c->plan->ns, NULL);
  struct arena *a = s->plan->arena;
  if (!queries || !queries->count) return true;
  struct tally t = {.session = s,
                    .name = split_namespace(a, c->plan->ns),
                    .by_shard = arena_zalloc(a, c->measured.shards * sizeof(double))};
  if (!shard_key_parse(a, c->key->key, &t.key, err)) return false;
  show_progress("Routing the queries on %s", c->plan->ns);
  for (size_t i = 0; i < queries->n_shapes; i++) {
    if (!route_shape(&t, queries->shapes[i], (double)queries->count, err)) return false;
  }
  if (!route_without_values(&t, c->plan->ns, err)) return false;
  if (t.routed <= 0) return true;
  for (size_t i = 0; i < c->measured.shards; i++) {
    t.by_shard[i] /= t.routed;
    c->measured.largest[MEASURE_QUERIES] = fmax(c->measured.largest[MEASURE_QUERIES], t.by_shard[i]);
  }
  c->measured.shares[MEASURE_QUERIES] = t.by_shard;
  c->measured.targeted = t.targeted / t.routed;
  return true;
}
