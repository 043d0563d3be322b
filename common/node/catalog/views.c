// Views. See views.h.
#include "common/node/catalog/views.h"

#include <string.h>

#include "common/base/clock.h"
#include "common/base/map.h"
#include "common/bson/collation.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/node/catalog/time_series_catalog.h"
#include "common/node/internal.h"
#include "common/node/sessions/cursors.h"
#include "common/query/buckets.h"
#include "common/query/expression/expression.h"
#include "common/query/pipeline/pipeline.h"
#include "common/query/variables.h"
#include "common/service/aggregation/foreign_reads.h"

enum { MAX_DEPTH = 20 };

#define LIST ".system.views"

// --- resolving ---

static const bson_t *pipeline_of(struct arena *a, const bson_t *options) {
  bson_t stages;
  return doc_doc(options, "pipeline", &stages) ? doc_copy(a, &stages) : arena_bson(a);
}

static const char *target_of(struct arena *a, const char *ns, const bson_t *options) {
  return arena_printf(a, "%s.%s", namespace_database(a, ns), doc_str(options, "viewOn", ""));
}

// Concatenates two pipelines. If a view is defined on another view, the stages of the underlying view come first.
static const bson_t *joined(struct arena *a, const bson_t *first, const bson_t *second) {
  struct bson_array out = {.bson = arena_bson(a)};
  const bson_t *parts[] = {first, second};
  for (size_t i = 0; i < 2; i++)
    for (bson_iter_t it = doc_iter(parts[i]); bson_iter_next(&it);) bson_array_add_iter(&out, &it);
  return out.bson;
}

// Resolves a view to its collection, pipeline and collation. Fails with ViewDepthLimitExceeded.
[[nodiscard]] static bool view_resolve(struct arena *a, struct store *s, const char *ns, struct resolved_view *out,
                                       struct error *err) {
  const struct collection *v = store_view(s, ns);
  bson_t collation;
  *out = (struct resolved_view){.ns = arena_strdup(a, ns), .pipeline = arena_bson(a)};
  if (v && doc_doc(v->options, "collation", &collation)) out->collation = doc_copy(a, &collation);
  for (int depth = 0; v; v = store_view(s, out->ns)) {
    if (++depth >= MAX_DEPTH)
      return error_set(err, ERR_ViewDepthLimitExceeded,
                       "View depth too deep or view cycle detected; maximum depth is %d", MAX_DEPTH);
    out->pipeline = joined(a, pipeline_of(a, v->options), out->pipeline);
    out->ns = target_of(a, out->ns, v->options);
  }
  return true;
}

// system.buckets.NAME is read as a view on the time series collection NAME.
static bool resolve_buckets(struct arena *a, struct store *s, const char *ns, struct resolved_view *out) {
  const char *dot = strchr(ns, '.'), *name = dot ? buckets_owner(dot + 1) : NULL;
  const struct collection *c =
      name ? store_collection(s, arena_printf(a, "%s.%s", namespace_database(a, ns), name)) : NULL;
  if (!c || c->kind != COLLECTION_TIME_SERIES) return false;
  *out = (struct resolved_view){.ns = arena_strdup(a, c->ns),
                                .pipeline = buckets_pipeline(a, c->options, collection_sorts_meta(c))};
  return true;
}

bool views_redirect(struct arena *a, struct store *s, const char *ns, struct error *err) {
  struct resolved_view v;
  if (resolve_buckets(a, s, ns, &v)) return view_error(err, a, ns, &v);
  return !store_view(s, ns) || (view_resolve(a, s, ns, &v, err) && view_error(err, a, ns, &v));
}

// --- definitions ---

struct graph { // the state of a search through the views that a definition refers to
  struct arena *arena;
  struct store *store;
  const char *ns;        // the view that is being defined
  const bson_t *options; // its new options
  const struct collation *collation;
  struct map *seen; // name of a view -> int: the greatest depth at which it was visited
  struct error *err;
};

static bool visit(const struct graph *g, const char *ns, int depth);

static bool visit_stages(const struct graph *g, const char *db, const bson_t *stages, int depth);

static bool visit_named(const struct graph *g, const char *db, const bson_value_t *v, int depth) {
  return v->value_type != BSON_TYPE_UTF8 ||
         visit(g, arena_printf(g->arena, "%s.%s", db, v->value.v_utf8.str), depth + 1);
}

// Visits the namespaces that a stage reads: its `from` or `coll`, and those of its nested pipelines.
static bool visit_stage(const struct graph *g, const char *db, const char *name, const bson_value_t *argument,
                        int depth) {
  static const char *const readers[] = {"$lookup", "$graphLookup", "$unionWith", NULL};
  bool reads = false;
  bson_t stages;
  bson_value_t from;
  for (size_t i = 0; readers[i]; i++) reads = reads || !strcmp(readers[i], name);
  if (argument->value_type == BSON_TYPE_UTF8) return !reads || visit_named(g, db, argument, depth);
  if (argument->value_type != BSON_TYPE_DOCUMENT) return true;
  const bson_t *doc = VALUE_DOC(argument);
  if (!strcmp(name, "$facet") || !strcmp(name, "$_internalFacetParts") || !strcmp(name, "$_internalFacetMerge")) {
    for (bson_iter_t it = doc_iter(doc); bson_iter_next(&it);)
      if (!visit_stages(g, db, ITER_DOC(&it), depth)) return false;
  }
  if (reads && (doc_value(doc, "from", &from) || doc_value(doc, "coll", &from)) && !visit_named(g, db, &from, depth))
    return false;
  return !reads || !doc_doc(doc, "pipeline", &stages) || visit_stages(g, db, &stages, depth);
}

static bool visit_stages(const struct graph *g, const char *db, const bson_t *stages, int depth) {
  bson_iter_t stage;
  for (bson_iter_t it = doc_iter(stages); bson_iter_next(&it);) {
    if (!BSON_ITER_HOLDS_DOCUMENT(&it) || !bson_iter_recurse(&it, &stage) || !bson_iter_next(&stage)) continue;
    if (!visit_stage(g, db, bson_iter_key(&stage), bson_iter_value(&stage), depth)) return false;
  }
  return true;
}

// Checks that a referenced view has the same collation as the new view. The default collation of a collection does not
// affect views.
static bool check_collation(const struct graph *g, const struct collection *v) {
  const struct collation *other;
  if (!collation_of(g->arena, v->options, &other, g->err)) return false;
  return collation_same(other, g->collation) ||
         error_set(g->err, ERR_OptionNotSupportedOnView, "View %s has conflicting collation with view %s", g->ns,
                   v->ns);
}

// Returns true if the view has already been visited at this depth or a greater one. Without this check the search would
// follow every path to the view, and there can be any number of paths.
static bool was_visited(const struct graph *g, const char *ns, int depth) {
  int *deepest = map_gets(g->seen, ns);
  if (deepest && *deepest >= depth) return true;
  if (!deepest) {
    deepest = arena_alloc(g->arena, sizeof *deepest);
    map_puts(g->seen, ns, deepest);
  }
  *deepest = depth;
  return false;
}

static bool visit(const struct graph *g, const char *ns, int depth) {
  if (depth && !strcmp(ns, g->ns))
    return error_set(g->err, ERR_GraphContainsCycle, "View cycle detected: %s => %s => %s", g->ns, ns, g->ns);
  const struct collection *v = depth ? store_view(g->store, ns) : NULL;
  if (depth && !v) return true;
  if (depth >= MAX_DEPTH)
    return error_set(g->err, ERR_ViewDepthLimitExceeded, "View depth limit exceeded; maximum depth is %d", MAX_DEPTH);
  if (was_visited(g, ns, depth)) return true;
  if (v && !check_collation(g, v)) return false;
  const bson_t *options = v ? v->options : g->options;
  const char *db = namespace_database(g->arena, ns);
  return visit(g, target_of(g->arena, ns, options), depth + 1) &&
         visit_stages(g, db, pipeline_of(g->arena, options), depth);
}

[[nodiscard]] static bool check_pipeline(struct arena *a, const char *ns, const bson_t *stages,
                                         const struct collation *c, struct error *err) {
  bson_value_t argument;
  bson_t *let = arena_bson(a); // placeholders, because each read of the view supplies its own values
  BCON_APPEND(let, "USER_ROLES", "[", "]", "CLUSTER_TIME", BCON_TIMESTAMP(0, 0));
  struct variables *vars = variables_new(a, let, clock_wall_ms(), err);
  if (!vars) return false;
  variables_collate(vars, c);
  struct pipeline *p = pipeline_parse(a, stages, vars, err);
  const char *first = p ? pipeline_initial_stage(p, &argument) : NULL;
  if (first && !strcmp(first, "$changeStream"))
    return error_set(err, ERR_OptionNotSupportedOnView, "$changeStream cannot be used in a view definition");
  const char *writes = p ? pipeline_writing_stage(p, &argument) : NULL;
  if (!writes) return p != NULL;
  return error_set(err, ERR_OptionNotSupportedOnView,
                   "Invalid pipeline for view %s :: caused by :: The aggregation stage %s cannot be used in the view "
                   "definition of %s because it writes to disk",
                   ns, writes, ns);
}

bool view_check(struct arena *a, struct store *s, const char *ns, const bson_t *options, struct error *err) {
  if (!strcmp(strchr(ns, '.'), ".system.js"))
    return error_set(err, ERR_InvalidNamespace, "View name cannot start with 'system.', which is reserved");
  struct graph g = {.arena = a, .store = s, .ns = ns, .options = options, .seen = map_in_arena(a), .err = err};
  return collation_of(a, options, &g.collation, err) &&
         check_pipeline(a, ns, pipeline_of(a, options), g.collation, err) && visit(&g, ns, 0);
}

// --- reading ---

// Returns the command without the fields that start a transaction, because the read concern may be given only once.
static const bson_t *as_continued(const struct request *r) {
  if (!r->starts_transaction) return r->body;
  return DOC_WITHOUT(r->op->arena, r->body, "readConcern", "startTransaction");
}

// A routed request gets the error instead of an aggregation, because the router resolves the view itself.
bool views_run(struct request *r, bson_t *reply, struct error *err,
               bool (*run)(struct request *r, bson_t *reply, struct error *err)) {
  struct resolved_view v;
  const bson_t *command;
  struct node *n = request_node(r);
  bson_t *answer = arena_bson(r->op->arena);
  if (run(r, reply, err)) return true;
  if (r->has_shard_version || r->has_database_version || !view_of_error(r->op->arena, err, &v)) return false;
  if (!view_command(r->op->arena, as_continued(r), &v, &command, err) ||
      !dispatch_local(n->dispatcher, r->op, r->db, command, answer, err))
    return false;
  bson_reinit(reply);
  view_reply(r->body, r->ns, answer, reply);
  foreign_reads_note_view(r, v.pipeline);
  cursor_rename(n, answer, r->ns);
  return true;
}

// --- system.views ---

bool views_is_list(const char *ns) {
  const char *dot = strchr(ns, '.');
  return dot && !strcmp(dot, LIST);
}

struct listing {
  struct arena *arena;
  const char *db;
  const bson_t **docs;
  size_t n, cap;
};

static bool add_view(void *ctx, struct collection *c) {
  struct listing *l = ctx;
  if (c->n_indexes || strcmp(c->db, l->db) != 0) return true;
  bson_t *doc = ARENA_BCON(l->arena, "_id", BCON_UTF8(c->ns));
  bson_concat(doc, c->options);
  ARENA_PUSH(l->arena, l->docs, l->n, l->cap, doc);
  return true;
}

size_t views_list(struct arena *a, struct store *s, const char *ns, const bson_t ***docs) {
  struct listing l = {.arena = a, .db = namespace_database(a, ns)};
  store_each_collection(s, add_view, &l);
  *docs = l.docs;
  return l.n;
}
