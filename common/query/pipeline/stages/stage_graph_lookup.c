// $graphLookup: the documents of another collection that can be reached from each document, breadth first.
#include "common/base/cache_memory.h"
#include "common/base/tunables.h"
#include "common/bson/doc_array.h"
#include "common/bson/edit.h"
#include "common/bson/key_table.h"
#include "common/query/match/match_path.h"
#include "common/query/pipeline/stages/foreign.h"
#include "common/query/pipeline/stages/lookup_join.h"
#include "common/query/type_names.h"

// A document of the other collection.
struct vertex {
  struct key id; // the key of its _id
  struct key doc;
};

// A value of connectToField, and the documents that have it.
struct edges {
  struct key key;
  const struct vertex **targets;
  size_t n, capacity;
};

// A value that one search has reached.
struct wanted {
  struct key key;
  struct wanted *next;        // in its frontier
  const struct edges *cached; // NULL if the value needs a query; only then are the following fields used
  bson_value_t value;
  bool is_queried;         // the running query includes it
  struct edges *collected; // for the cache
};

struct graph_lookup {
  const char *from, *as, *connect_from, *connect_to, *depth_field;
  struct expression *start;
  const bson_t *restriction; // NULL = none
  int64_t max_depth;         // < 0 = none
  // The searches for different input documents often reach the same values, such as that of a common ancestor.
  struct cache_memory *memory; // NULL for the first input document, or if the restriction is random
  struct match_path *to_path;  // connect_to; it is set together with `memory`
  struct key_table cache;      // of struct edges
  bool cache_is_closed;        // it takes no further values
  size_t inputs;
};

// One search.
struct search {
  struct stage *stage;
  struct graph_lookup *g;
  struct arena *arena;
  struct key_table wanted, found; // of struct wanted, and of the keys of the results' _ids
  struct buf key;
  struct wanted *frontier, **frontier_end; // the values of the next depth
  struct bson_array results;
};

// --- parsing ---

static bool take_depth(struct stage_parser *p, struct graph_lookup *g, const bson_value_t *v) {
  if (!value_is_number(v))
    return error_set(p->err, 40100, "maxDepth must be numeric, found type: %s", type_name(v->value_type));
  if (value_double(v) < 0)
    return error_set(p->err, 40101, "maxDepth requires a nonnegative argument, found: %s", value_text(p->arena, v));
  return value_is_integral(v, &g->max_depth) ||
         error_set(p->err, 40102, "maxDepth could not be represented as a long long: %s", value_text(p->arena, v));
}

static bool take_restriction(struct stage_parser *p, struct graph_lookup *g, const bson_value_t *v) {
  if (!value_is_doc(v))
    return error_set(p->err, 40185, "restrictSearchWithMatch must be an object, found %s", type_name(v->value_type));
  g->restriction = arena_bson_view(p->arena, v->value.v_doc.data, v->value.v_doc.data_len);
  return stage_check_sub_pipeline(p, "$graphLookup", match_stages(p->arena, g->restriction), NULL);
}

static bool take_path(struct stage_parser *p, const char *name, const bson_value_t *v, const char **to) {
  if (!value_is_string(v))
    return error_set(p->err, 40103, "expected string as argument for %s, found: %s", name, value_text(p->arena, v));
  *to = v->value.v_utf8.str;
  return stage_check_path(v, p->err);
}

static bool take_option(struct stage_parser *p, struct graph_lookup *g, const char *name, const bson_value_t *v) {
  if (strcmp(name, "startWith") == 0) {
    g->start = expression_parse(p->arena, v, p->vars, p->err);
    return g->start != NULL;
  }
  if (strcmp(name, "maxDepth") == 0) return take_depth(p, g, v);
  if (strcmp(name, "restrictSearchWithMatch") == 0) return take_restriction(p, g, v);
  if (strcmp(name, "from") == 0) return stage_take_collection(p, "$graphLookup", name, v, &g->from);
  if (strcmp(name, "as") == 0) return take_path(p, name, v, &g->as);
  if (strcmp(name, "connectFromField") == 0) return take_path(p, name, v, &g->connect_from);
  if (strcmp(name, "connectToField") == 0) return take_path(p, name, v, &g->connect_to);
  if (strcmp(name, "depthField") == 0) return take_path(p, name, v, &g->depth_field);
  return error_set(p->err, 40104, "Unknown argument to $graphLookup: %s", name);
}

static bool parse_graph_lookup(struct stage_parser *p, struct stage *s, bool *added) {
  struct graph_lookup *g = arena_zalloc(p->arena, sizeof *g);
  s->state = g;
  g->max_depth = -1;
  if (!value_is_doc(&s->spec)) {
    return error_set(p->err, ERR_FailedToParse, "the $graphLookup stage specification must be an object, but found %s",
                     type_name(s->spec.value_type));
  }
  for (bson_iter_t it = value_elements(&s->spec); bson_iter_next(&it);)
    if (!take_option(p, g, bson_iter_key(&it), bson_iter_value(&it))) return false;
  if (!g->from)
    return error_set(p->err, ERR_FailedToParse, "missing 'from' option to $graphLookup stage specification");
  return (g->start && g->as && g->connect_from && g->connect_to) ||
         error_set(p->err, 40105,
                   "$graphLookup requires 'from', 'as', 'startWith', 'connectFromField', and 'connectToField' to be "
                   "specified.");
}

// --- searching ---

// The key is valid until the next use of x->key. Null and undefined are one value here.
static struct key key_of(struct search *x, const bson_value_t *v) {
  bson_value_t null = value_null();
  buf_clear(&x->key);
  key_append_by(pipeline_collation(x->stage->pipeline), &x->key, value_is_nullish(v) ? &null : v, false);
  return (struct key){x->key.data, x->key.len};
}

// Each value enters a frontier once.
static void to_frontier(struct search *x, const bson_value_t *v) {
  struct key key = key_of(x, v);
  if (key_table_get(&x->wanted, key)) return;
  struct wanted *w = arena_alloc(x->arena, sizeof *w);
  *w = (struct wanted){.key = key_copy(x->arena, &x->key), .cached = key_table_get(&x->g->cache, key)};
  if (!w->cached) w->value = value_copy(x->arena, v);
  key_table_add(&x->wanted, x->arena, w);
  *x->frontier_end = w;
  x->frontier_end = &w->next;
}

// May yield.
[[nodiscard]] static bool all_to_frontier(struct search *x, const bson_t *values, struct error *err) {
  for (bson_iter_t it = doc_iter(values); bson_iter_next(&it);) {
    if (!budget_check(pipeline_budget(x->stage->pipeline), err)) return false;
    to_frontier(x, bson_iter_value(&it));
  }
  return true;
}

static struct key id_of(struct search *x, const bson_t *doc) {
  bson_value_t id;
  buf_clear(&x->key);
  if (doc_value(doc, "_id", &id)) key_append(&x->key, &id, false);
  return (struct key){x->key.data, x->key.len};
}

// Adds a document to the results unless they have its _id. May yield.
[[nodiscard]] static bool visit(struct search *x, struct key id, struct key bytes, int64_t depth, struct error *err) {
  struct budget *budget = pipeline_budget(x->stage->pipeline);
  if (key_table_get(&x->found, id)) return budget_spend(budget, 1, err);
  struct key copy = {arena_memdup(x->arena, id.data, id.len), id.len};
  key_table_add(&x->found, x->arena, arena_memdup(x->arena, &copy, sizeof copy));
  bson_t view;
  const bson_t *doc = &view;
  doc_view(&view, bytes.data, bytes.len);
  bool deeper = x->g->max_depth < 0 || depth < x->g->max_depth;
  const bson_t *next = deeper ? path_values(x->arena, doc, x->g->connect_from) : NULL;
  if (x->g->depth_field) {
    bson_value_t n = value_int64(depth);
    doc = doc_with_path(x->arena, doc, x->g->depth_field, &n);
  }
  if ((size_t)x->results.bson->len + doc->len > PIPELINE_STAGE_MAX_BYTES)
    return error_set(err, 40099, "$graphLookup reached maximum memory consumption");
  bson_array_add(&x->results, doc);
  return (!next || all_to_frontier(x, next, err)) && budget_spend(budget, 20 + bytes.len / 64, err);
}

static const bson_t *join_two(struct arena *a, const char *operator, const bson_t *first, const bson_t *second) {
  bson_t *both = arena_bson(a), list;
  bson_append_array_begin(both, operator, -1, &list);
  bson_append_document(&list, "0", -1, first);
  bson_append_document(&list, "1", -1, second);
  bson_append_array_end(both, &list);
  return both;
}

// Returns the filter for the values. Here null matches only an explicit null, and not a missing field.
[[nodiscard]] static const bson_t *filter_for(const struct search *x, const struct bson_array *values, bool with_null,
                                              struct error *err) {
  const bson_t *filter = join_filter(x->arena, x->g->connect_to, values->bson, err);
  if (!filter || !with_null) return filter;
  bson_t *null = ARENA_BCON(x->arena, BCON_UTF8(x->g->connect_to), "{", "$type", BCON_INT32(BSON_TYPE_NULL), "}");
  return values->n ? join_two(x->arena, "$or", filter, null) : null;
}

// --- the cache ---

// Returns false if the cache is full, and it then stays as it is.
static bool cache_admits(struct graph_lookup *g, size_t bytes) {
  if (!g->memory || g->cache_is_closed) return false;
  g->cache_is_closed = arena_bytes(g->memory->arena) + bytes > (size_t)tunables.join_cache_bytes ||
                       !cache_memory_admits(g->memory, bytes);
  return !g->cache_is_closed;
}

static bool begin_edges(struct graph_lookup *g, struct wanted *w) {
  if (w->collected) return true;
  if (!cache_admits(g, sizeof *w->collected + w->key.len)) return false;
  struct edges edges = {.key = {arena_memdup(g->memory->arena, w->key.data, w->key.len), w->key.len}};
  w->collected = arena_memdup(g->memory->arena, &edges, sizeof edges);
  return true;
}

struct offer { // offers one result of a query to the values that the query looks for
  struct search *search;
  const struct vertex *vertex;
};

static void offer_value(void *offer, const bson_value_t *v) {
  const struct offer *o = offer;
  struct search *x = o->search;
  if (v->value_type == BSON_TYPE_UNDEFINED) return; // it has the key of null, but filter_for() does not select it
  struct wanted *w = key_table_get(&x->wanted, key_of(x, v));
  if (!w || !w->is_queried || !begin_edges(x->g, w)) return;
  struct edges *e = w->collected;
  ARENA_PUSH(x->g->memory->arena, e->targets, e->n, e->capacity, o->vertex);
}

// Records a result of the running query under each of its values. If the budget ends, the next spending fails.
static void collect_result(struct search *x, const bson_t *doc) {
  struct arena *a = x->g->memory->arena;
  struct vertex *vertex = arena_alloc(a, sizeof *vertex);
  (void)id_of(x, doc);
  *vertex = (struct vertex){key_copy(a, &x->key), {arena_memdup(a, bson_get_data(doc), doc->len), doc->len}};
  const bson_t *copy = DOC_VIEW(vertex->doc.data, vertex->doc.len);
  match_path_each(x->g->to_path, copy, offer_value, &(struct offer){x, vertex});
}

// --- one depth ---

[[nodiscard]] static bool run_query(struct search *x, const bson_t *filter, int64_t depth, struct error *err) {
  const struct pipeline_host *host = stage_host(x->stage);
  struct graph_lookup *g = x->g;
  struct foreign_read *read;
  const bson_t *doc = NULL;
  if (g->restriction) filter = join_two(x->arena, "$and", filter, g->restriction);
  if (!host->open(host->ctx, g->from, match_stages(x->arena, filter), stage_let(x->stage), &read, err)) return false;
  bool ok = host->next(read, &doc, err);
  while (ok && doc) {
    if (cache_admits(g, doc->len)) collect_result(x, doc);
    ok = visit(x, id_of(x, doc), (struct key){bson_get_data(doc), doc->len}, depth, err) && host->next(read, &doc, err);
  }
  g->cache_is_closed |= host->is_repeatable && !host->is_repeatable(read);
  host->end(read);
  return ok;
}

// Visits the documents of the frontier's values. A single query serves all values that are not cached.
[[nodiscard]] static bool search_at(struct search *x, int64_t depth, struct error *err) {
  struct graph_lookup *g = x->g;
  struct budget *budget = pipeline_budget(x->stage->pipeline);
  struct wanted *frontier = x->frontier;
  struct bson_array values = {.bson = arena_bson(x->arena)};
  bool with_null = false;
  x->frontier = NULL;
  x->frontier_end = &x->frontier;
  for (struct wanted *w = frontier; w; w = w->next) {
    if (!budget_spend(budget, 1, err)) return false;
    for (size_t i = 0; w->cached && i < w->cached->n; i++)
      if (!visit(x, w->cached->targets[i]->id, w->cached->targets[i]->doc, depth, err)) return false;
    if (w->cached) continue;
    w->is_queried = true;
    if (value_is_nullish(&w->value))
      with_null = true;
    else
      bson_array_add_value(&values, w->value);
  }
  if (!values.n && !with_null) return true;
  const bson_t *filter = filter_for(x, &values, with_null, err);
  if (!filter || !run_query(x, filter, depth, err)) return false;
  for (struct wanted *w = frontier; w; w = w->next) {
    if (!budget_spend(budget, 1, err)) return false;
    if (w->is_queried && begin_edges(g, w) && cache_admits(g, key_table_growth(&g->cache)))
      key_table_add(&g->cache, g->memory->arena, w->collected);
    w->is_queried = false;
  }
  return true;
}

[[nodiscard]] static bool search(struct search *x, const bson_t *doc, struct error *err) {
  bson_value_t start;
  if (!expression_eval(x->g->start, x->arena, doc, &start, err)) return false;
  x->frontier_end = &x->frontier;
  if (value_is_missing(&start)) return true;
  if (value_is_array(&start)) {
    if (!all_to_frontier(x, arena_bson_view(x->arena, start.value.v_doc.data, start.value.v_doc.data_len), err))
      return false;
  } else {
    to_frontier(x, &start);
  }
  for (int64_t depth = 0; x->frontier; depth++)
    if (!search_at(x, depth, err)) return false;
  return true;
}

[[nodiscard]] static bool next_graph_lookup(struct stage *s, const bson_t **doc, struct error *err) {
  struct graph_lookup *g = s->state;
  if (!stage_pull(s, doc, err)) return false;
  if (!*doc) return true;
  if (++g->inputs == 2 && (!g->restriction || stages_are_repeatable(g->restriction))) {
    g->memory = cache_memory_new(s->pipeline->arena);
    g->to_path = match_path_new(s->pipeline->arena, g->connect_to, pipeline_budget(s->pipeline));
  }
  const bson_t *from = arena_bson_copy(s->scratch, bson_get_data(*doc), (*doc)->len);
  struct search x = {.stage = s, .g = g, .arena = arena_new()};
  x.results.bson = arena_bson(s->scratch);
  bool ok = search(&x, from, err);
  buf_free(&x.key);
  arena_free(x.arena);
  if (!ok) return false;
  bson_value_t v = value_array(x.results.bson);
  *doc = doc_with_path(s->scratch, from, g->as, &v);
  return true;
}

const struct stage_type STAGES_GRAPH[] = {
    {"$graphLookup", parse_graph_lookup, next_graph_lookup, .placement = PLACE_MERGER, .on_router = true,
     .foreign = true},
    {NULL},
};
