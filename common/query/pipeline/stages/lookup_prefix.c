// See lookup_prefix.h.
#include "common/query/pipeline/stages/lookup_prefix.h"

#include "common/base/cache_memory.h"
#include "common/base/tunables.h"
#include "common/bson/doc_array.h"
#include "common/query/pipeline/dependencies.h"
#include "common/query/pipeline/stages/foreign.h"
#include "common/query/pipeline/stages/lookup_index.h"
#include "common/query/variables.h"

#define OVERSIZED_FIELD "tooLargeForLookupCache"

enum {
  // The remaining stages run on the stack of the stages around them, so their total number is limited.
  MAX_STACKED_STAGES = PIPELINE_MAX_STAGES / 2,
  RETRY_FACTOR = 4,
};

struct lookup_prefix {
  struct stage *stage;
  const char *from;
  const bson_t *own_variables;
  int64_t inputs;       // the number of calls
  int64_t next_attempt; // the call that tries to fill the cache; an earlier call means never
  struct cache_memory *memory;
  struct arena *arena;  // of that memory, for the fields below
  const bson_t *stages; // that have filled the cache; NULL if it is not filled
  size_t length;        // the number of parsed stages that the cache replaces
  struct key *docs;
  size_t n;
  struct lookup_index *index; // may be NULL
};

struct cache_read {
  bson_t view;
  const struct key *docs;
  struct candidates candidates;
  size_t next;
};

struct lookup_prefix *lookup_prefix_new(struct stage *s, const char *from, const bson_t *own_variables) {
  struct cache_memory *memory = cache_memory_new(s->pipeline->arena);
  struct lookup_prefix c = {s, from, own_variables, .next_attempt = 1, .memory = memory, .arena = memory->arena};
  return arena_memdup(s->pipeline->arena, &c, sizeof c);
}

// --- finding the prefix ---

static struct variables *variables_with(const struct lookup_prefix *c, struct arena *a, const bson_t *let) {
  const struct variables *outer = c->stage->pipeline->vars;
  struct variables *vars = variables_new(a, let, outer->now_ms, NULL);
  if (!vars) return NULL;
  variables_spend_from(vars, outer->budget);
  variables_collate(vars, outer->collation);
  return vars;
}

// Returns the variables that are the same for all input documents, or NULL if the command must end.
static struct variables *constant_variables(const struct lookup_prefix *c, struct arena *a) {
  const bson_t *outer = stage_let(c->stage);
  bson_t *let = arena_bson(a);
  for (bson_iter_t it = doc_iter(outer); bson_iter_next(&it);) {
    if (!budget_check(pipeline_budget(c->stage->pipeline), NULL)) return NULL;
    if (!doc_has(c->own_variables, bson_iter_key(&it))) doc_append_iter(let, NULL, &it);
  }
  return variables_with(c, a, let);
}

// Parses and rewrites the stages as the collection's shard would. Returns NULL if they cannot run here. The plain
// evaluation then reports any error.
static struct pipeline *prepare(const struct lookup_prefix *c, struct arena *a, const bson_t *stages,
                                const bson_t *let) {
  struct error ignored = {0};
  struct variables *vars = variables_with(c, a, let);
  struct pipeline *p = vars ? pipeline_parse(a, stages, vars, &ignored) : NULL;
  if (!p || metadata_asked(vars->metadata) || pipeline_initial_stage(p, NULL)) return NULL;
  size_t stacked = p->n;
  p->outer = c->stage->pipeline;
  for (const struct pipeline *around = p->outer; around; around = around->outer) {
    stacked += around->n;
    p->spilling = around->spilling;
  }
  struct optimize_options o = {.knows_collation = true};
  return stacked <= MAX_STACKED_STAGES && pipeline_optimize(p, o, &ignored) ? p : NULL;
}

static const bson_t *specification(struct arena *a, const char *name, bson_value_t spec) {
  return doc_of_value(a, name, &spec);
}

// A stage is constant if it is repeatable, and if the parser accepts it without the variables of the $lookup.
static size_t prefix_length(const struct pipeline *p, struct variables *constants) {
  struct error ignored = {0};
  struct stage_parser parser = {.arena = p->arena, .vars = constants, .err = &ignored};
  size_t n = 0, filters = 0;
  while (filters < p->n && stage_is(p->stages[filters], "$match")) filters++;
  parser.pipeline = pipeline_parse(p->arena, arena_bson(p->arena), constants, &ignored);
  for (; n < p->n; n++) {
    const struct stage *s = p->stages[n];
    if (!stages_are_repeatable(specification(p->arena, s->type->name, s->spec)) ||
        !pipeline_add_stage(&parser, s->type->name, &s->spec))
      break;
  }
  return n < filters ? 0 : n; // a leading filter can select an index or the shards
}

// Returns the first n stages, and a projection of the fields that the other stages need.
static struct bson_array prefix_stages(const struct pipeline *p, size_t n) {
  struct bson_array stages = {.bson = arena_bson(p->arena)};
  for (size_t i = 0; i < n; i++)
    bson_array_add(&stages, specification(p->arena, p->stages[i]->type->name, p->stages[i]->spec));
  struct dependencies needed = dependencies_of(p->arena, p->stages + n, p->n - n);
  const bson_t *projection = dependencies_projection(&needed);
  if (projection) bson_array_add(&stages, specification(p->arena, "$project", value_doc(projection)));
  return stages;
}

static bool blocks(const struct stage *s) {
  return stage_is(s, "$group") || stage_is(s, "$sort");
}

static bool may_end_early(const struct pipeline *p, size_t from) {
  for (size_t i = from; i < p->n && !blocks(p->stages[i]); i++) {
    if (stage_is(p->stages[i], "$limit")) return true;
  }
  return false;
}

// --- the cache ---

// Returns a stage that replaces a document by a marker if it cannot fit into a reply. The read would fail otherwise.
static const bson_t *size_guard(struct arena *a) {
  return ARENA_BCON(a, "$replaceWith", "{", "$cond", "[", "{", "$gt", "[", "{", "$bsonSize", "$$ROOT", "}",
                    BCON_INT32(DOC_MAX_BYTES), "]", "}", "{", OVERSIZED_FIELD, BCON_BOOL(true), "}", "$$ROOT", "]",
                    "}");
}

enum read_outcome {
  READ_UNSUITABLE, // the results are too large, or they come from a random view
  READ_NO_MEMORY,  // the budget of all caches is used up for now
  READ_COMPLETE,
};

[[nodiscard]] static bool read_results(struct lookup_prefix *c, const bson_t *stages, const bson_t *let,
                                       enum read_outcome *outcome, struct error *err) {
  const struct pipeline_host *host = stage_host(c->stage);
  size_t capacity = 0;
  struct foreign_read *read;
  const bson_t *doc;
  c->docs = NULL;
  c->n = 0;
  if (!host->open(host->ctx, c->from, stages, let, &read, err)) return false;
  bool ok = true;
  while (arena_bytes(c->arena) + c->n * LOOKUP_INDEX_BYTES <= PIPELINE_STAGE_MAX_BYTES) {
    ok = budget_spend(pipeline_budget(c->stage->pipeline), 2, err) && host->next(read, &doc, err);
    if (!ok || (host->is_repeatable && !host->is_repeatable(read))) break;
    if (!doc) *outcome = READ_COMPLETE;
    if (!doc || (host->in_transaction && doc_has(doc, OVERSIZED_FIELD))) break;
    if (!cache_memory_admits(c->memory, doc->len + c->n * LOOKUP_INDEX_BYTES)) {
      *outcome = READ_NO_MEMORY;
      break;
    }
    ARENA_PUSH(c->arena, c->docs, c->n, capacity,
               (struct key){arena_memdup(c->arena, bson_get_data(doc), doc->len), doc->len});
  }
  host->end(read);
  return ok;
}

// Fills the cache if the pipeline has a suitable prefix. Fails only if the plain evaluation would fail too.
[[nodiscard]] static bool fill(struct lookup_prefix *c, const struct pipeline *p, struct error *err) {
  cache_memory_clear(c->memory);
  struct variables *constants = constant_variables(c, c->arena);
  c->length = constants ? prefix_length(p, constants) : 0;
  bool ends_early = may_end_early(p, c->length), errors_abort = stage_host(c->stage)->in_transaction;
  bool is_costly = false;
  if (!c->length || (ends_early && errors_abort)) return true;
  for (size_t i = 0; i < c->length; i++) is_costly |= blocks(p->stages[i]);
  if (c->inputs == 1 && !is_costly) { // the cache would only slow down the join of a single document
    c->next_attempt = 2;
    return true;
  }
  struct bson_array stages = prefix_stages(p, c->length);
  const bson_t *unlimited = doc_copy(c->arena, stages.bson);
  int64_t limit = ends_early ? c->inputs * tunables.lookup_ahead_documents : INT64_MAX;
  if (ends_early) bson_array_add(&stages, specification(p->arena, "$limit", value_int64(limit)));
  if (errors_abort) bson_array_add(&stages, size_guard(p->arena));
  struct error failure = {0};
  enum read_outcome outcome = READ_UNSUITABLE;
  bool ok = read_results(c, stages.bson, constants->let, &outcome, &failure);
  if (outcome == READ_COMPLETE && (int64_t)c->n < limit) {
    c->stages = unlimited;
    if (c->length < p->n) c->index = lookup_index_new(c->arena, p->stages[c->length], constants, c->docs, c->n);
    return true;
  }
  cache_memory_clear(c->memory);
  if (outcome != READ_UNSUITABLE) c->next_attempt *= RETRY_FACTOR;
  // The plain evaluation may not reach the failing document, and it need not fit intermediate results into a reply.
  bool is_avoidable = ends_early || failure.code == ERR_BSONObjectTooLarge || failure.code == ERR_Overflow;
  if (ok || (is_avoidable && !errors_abort)) return true;
  *err = failure;
  return false;
}

[[nodiscard]] static bool next_cached(void *ctx, const bson_t **doc, struct error *err) {
  struct cache_read *r = ctx;
  *doc = NULL;
  if (r->next == r->candidates.n) return true;
  struct key bytes = r->docs[r->candidates.positions ? r->candidates.positions[r->next] : r->next];
  r->next++;
  doc_view(&r->view, bytes.data, bytes.len);
  *doc = &r->view;
  return true;
}

bool lookup_prefix_start(struct lookup_prefix *c, struct arena *a, const bson_t *stages, const bson_t *let,
                         struct pipeline **out, struct error *err) {
  *out = NULL;
  if (++c->inputs != c->next_attempt && !c->stages) return true;
  struct pipeline *p = prepare(c, a, stages, let);
  if (p && !c->stages && !fill(c, p, err)) return false;
  // The rewrites depend on the values of the variables, so this document may have another prefix.
  if (!p || !c->stages || p->n < c->length || !doc_equal_bytes(prefix_stages(p, c->length).bson, c->stages))
    return true;
  struct cache_read *r = arena_zalloc(a, sizeof *r);
  r->docs = c->docs;
  r->candidates.n = c->n;
  if (c->index && c->length < p->n) lookup_index_select(c->index, p->stages[c->length], &r->candidates);
  p->first = c->length;
  pipeline_start(p, (struct doc_source){next_cached, r});
  *out = p;
  return true;
}
