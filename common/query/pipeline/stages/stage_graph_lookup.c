// $graphLookup: the documents of another collection that can be reached from each document, breadth first.
#include "common/base/map.h"
#include "common/base/memory_shares.h"
#include "common/base/tunables.h"
#include "common/bson/doc_array.h"
#include "common/bson/edit.h"
#include "common/bson/key.h"
#include "common/query/pipeline/stages/foreign.h"
#include "common/query/pipeline/stages/lookup_join.h"
#include "common/query/type_names.h"

enum { CACHE_ENTRY_BYTES = 256 };

// The results of one query.
struct cached {
  struct key *docs;
  size_t n, capacity;
};

struct graph_lookup {
  const char *from, *as, *connect_from, *connect_to, *depth_field;
  struct expression *start;
  const bson_t *restriction; // NULL = none
  int64_t max_depth;         // < 0 = none
  // The searches for different input documents often repeat a query, such as that for a common ancestor.
  struct map *cache; // by the bytes of the stages; NULL for the first input document, or if the restriction is random
  struct arena *cache_arena;
  size_t cache_bytes, inputs;
};

// One search.
struct search {
  struct stage *stage;
  struct graph_lookup *g;
  struct arena *arena;
  struct map *asked, *found; // values asked for; documents by _id
  struct buf key;
  struct bson_array frontier; // values to ask for next
  bool null_next;             // null is among them, which leads to no document that lacks the field
  struct bson_array results;
};

// --- parsing ---

static bool take_depth(struct stage_parser *p, struct graph_lookup *g, const bson_value_t *v) {
  if (!value_is_number(v)) {
    return error_set(p->err, 40100, "maxDepth must be numeric, found type: %s", type_name(v->value_type));
  }
  if (value_double(v) < 0) {
    return error_set(p->err, 40101, "maxDepth requires a nonnegative argument, found: %s", value_text(p->arena, v));
  }
  return value_is_integral(v, &g->max_depth) ||
         error_set(p->err, 40102, "maxDepth could not be represented as a long long: %s", value_text(p->arena, v));
}

static bool take_restriction(struct stage_parser *p, struct graph_lookup *g, const bson_value_t *v) {
  if (!value_is_doc(v)) {
    return error_set(p->err, 40185, "restrictSearchWithMatch must be an object, found %s", type_name(v->value_type));
  }
  g->restriction = arena_bson_view(p->arena, v->value.v_doc.data, v->value.v_doc.data_len);
  return stage_check_sub_pipeline(p, "$graphLookup", match_stages(p->arena, g->restriction), NULL);
}

static bool take_path(struct stage_parser *p, const char *name, const bson_value_t *v, const char **to) {
  if (!value_is_string(v)) {
    return error_set(p->err, 40103, "expected string as argument for %s, found: %s", name, value_text(p->arena, v));
  }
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
  bson_iter_t it;
  for (value_iter(&s->spec, &it); bson_iter_next(&it);) {
    if (!take_option(p, g, bson_iter_key(&it), bson_iter_value(&it))) return false;
  }
  if (!g->from)
    return error_set(p->err, ERR_FailedToParse, "missing 'from' option to $graphLookup stage specification");
  return (g->start && g->as && g->connect_from && g->connect_to) ||
         error_set(p->err, 40105,
                   "$graphLookup requires 'from', 'as', 'startWith', 'connectFromField', and 'connectToField' to be "
                   "specified.");
}

// --- searching ---

// Each value is asked for once.
static void to_frontier(struct search *x, const bson_value_t *v) {
  buf_clear(&x->key);
  key_append_by(pipeline_collation(x->stage->pipeline), &x->key, v, false);
  if (map_put(x->asked, x->key.data, x->key.len, x)) return;
  if (value_is_nullish(v)) {
    x->null_next = true;
    return;
  }
  bson_array_add_value(&x->frontier, *v);
}

// May yield.
static bool all_to_frontier(struct search *x, const bson_t *values, struct error *err) {
  bson_iter_t it;
  for (bool more = bson_iter_init(&it, values); more && bson_iter_next(&it);) {
    if (!budget_check(pipeline_budget(x->stage->pipeline), err)) return false;
    to_frontier(x, bson_iter_value(&it));
  }
  return true;
}

static void begin_frontier(struct search *x) {
  x->frontier = (struct bson_array){.bson = arena_bson(x->arena)};
  x->null_next = false;
}

static bool found(struct search *x, const bson_t *doc, int64_t depth, struct error *err) {
  bson_value_t id;
  buf_clear(&x->key);
  if (doc_value(doc, "_id", &id)) key_append(&x->key, &id, false);
  if (map_put(x->found, x->key.data, x->key.len, x)) return true;
  bool deeper = x->g->max_depth < 0 || depth < x->g->max_depth;
  const bson_t *next = deeper ? path_values(x->arena, doc, x->g->connect_from) : NULL;
  if (x->g->depth_field) {
    bson_value_t n = value_int64(depth);
    doc = doc_with_path(x->arena, doc, x->g->depth_field, &n);
  }
  if ((size_t)x->results.bson->len + doc->len > PIPELINE_STAGE_MAX_BYTES) {
    return error_set(err, 40099, "$graphLookup reached maximum memory consumption");
  }
  bson_array_add(&x->results, doc);
  return !next || all_to_frontier(x, next, err);
}

static const bson_t *join_two(struct arena *a, const char *operator, const bson_t * first, const bson_t *second) {
  bson_t *both = arena_bson(a), list;
  bson_append_array_begin(both, operator, - 1, &list);
  bson_append_document(&list, "0", -1, first);
  bson_append_document(&list, "1", -1, second);
  bson_append_array_end(both, &list);
  return both;
}

static const bson_t *stages_for(const struct search *x, struct error *err) {
  const bson_t *filter = join_filter(x->arena, x->g->connect_to, x->frontier.bson, err);
  if (!filter) return NULL;
  if (x->null_next) {
    bson_t *null = arena_bson(x->arena), type;
    bson_append_document_begin(null, x->g->connect_to, -1, &type);
    bson_append_int32(&type, "$type", -1, BSON_TYPE_NULL);
    bson_append_document_end(null, &type);
    filter = x->frontier.n ? join_two(x->arena, "$or", filter, null) : null;
  }
  return match_stages(x->arena, x->g->restriction ? join_two(x->arena, "$and", filter, x->g->restriction) : filter);
}

static bool take_result(struct search *x, const bson_t *doc, int64_t depth, struct error *err) {
  size_t work = 20 + doc->len / 64;
  return found(x, doc, depth, err) && budget_spend(pipeline_budget(x->stage->pipeline), work, err);
}

// Counts the bytes for the cache. Returns false if the cache is full, and it then stays as it is.
static bool cache_admits(struct graph_lookup *g, size_t bytes) {
  g->cache_bytes += bytes + CACHE_ENTRY_BYTES;
  return g->cache_bytes <= memory_for_buffer((size_t)tunables.join_cache_bytes);
}

static bool run_query(struct search *x, const bson_t *stages, int64_t depth, struct error *err) {
  const struct pipeline_host *host = stage_host(x->stage);
  struct graph_lookup *g = x->g;
  struct cached c = {0};
  struct foreign_read *read;
  const bson_t *doc = NULL;
  if (!host->open(host->ctx, g->from, stages, stage_let(x->stage), &read, err)) return false;
  bool caches = g->cache && cache_admits(g, stages->len);
  bool ok = host->next(read, &doc, err);
  while (ok && doc) {
    caches = caches && cache_admits(g, doc->len);
    if (caches) {
      c.docs = arena_grow(g->cache_arena, c.docs, c.n, &c.capacity, sizeof *c.docs);
      c.docs[c.n++] = (struct key){arena_memdup(g->cache_arena, bson_get_data(doc), doc->len), doc->len};
    }
    ok = take_result(x, doc, depth, err) && host->next(read, &doc, err);
  }
  caches = caches && (!host->is_repeatable || host->is_repeatable(read));
  host->end(read);
  if (ok && caches)
    (void)map_put(g->cache, bson_get_data(stages), stages->len, arena_memdup(g->cache_arena, &c, sizeof c));
  return ok;
}

static bool search_at(struct search *x, int64_t depth, struct error *err) {
  const bson_t *stages = stages_for(x, err);
  if (!stages) return false;
  begin_frontier(x);
  const struct cached *c = x->g->cache ? map_get(x->g->cache, bson_get_data(stages), stages->len) : NULL;
  if (!c) return run_query(x, stages, depth, err);
  for (size_t i = 0; i < c->n; i++) {
    bson_t doc;
    doc_view(&doc, c->docs[i].data, c->docs[i].len);
    if (!take_result(x, &doc, depth, err)) return false;
  }
  return true;
}

static bool search(struct search *x, const bson_t *doc, struct error *err) {
  bson_value_t start;
  if (!expression_eval(x->g->start, x->arena, doc, &start, err)) return false;
  begin_frontier(x);
  if (value_is_missing(&start)) return true;
  if (value_is_array(&start)) {
    if (!all_to_frontier(x, arena_bson_view(x->arena, start.value.v_doc.data, start.value.v_doc.data_len), err))
      return false;
  } else {
    to_frontier(x, &start);
  }
  for (int64_t depth = 0; x->frontier.n || x->null_next; depth++) {
    if (!search_at(x, depth, err)) return false;
  }
  return true;
}

static void free_cache(void *map) {
  map_free(map, NULL);
}

static bool next_graph_lookup(struct stage *s, const bson_t **doc, struct error *err) {
  struct graph_lookup *g = s->state;
  if (!stage_pull(s, doc, err)) return false;
  if (!*doc) return true;
  if (++g->inputs == 2 && (!g->restriction || stages_are_repeatable(g->restriction))) {
    g->cache = map_new();
    g->cache_arena = stage_arena(s);
    arena_on_free(s->pipeline->arena, free_cache, g->cache);
  }
  const bson_t *from = arena_bson_copy(s->scratch, bson_get_data(*doc), (*doc)->len);
  struct search x = {.stage = s, .g = g, .arena = arena_new(), .asked = map_new(), .found = map_new()};
  x.results.bson = arena_bson(s->scratch);
  bool ok = search(&x, from, err);
  map_free(x.asked, NULL);
  map_free(x.found, NULL);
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
