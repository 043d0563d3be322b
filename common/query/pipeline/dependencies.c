// Determines which fields are read. See dependencies.h.
//
// The stages must give the same results for a document and for its projection to their dependencies. A projection to
// "a.b" drops the scalars of an array `a`. An expression cannot notice that, but a filter, a sort and a write below `a`
// can, so they depend on all of `a`.
#include "common/query/pipeline/dependencies.h"

#include "common/bson/field_subset.h"
#include "common/bson/path.h"
#include "common/query/projection_internal.h"

enum { MAX_PATHS = 128 };

bool path_begins(const char *path, const char *with) {
  size_t len = strlen(with);
  return strncmp(path, with, len) == 0 && (!path[len] || path[len] == '.');
}

static void depend_on(struct dependencies *d, const char *path, size_t len) {
  if (d->whole) return;
  for (size_t i = 0; i < d->n; i++) {
    if (strncmp(d->paths[i], path, len) == 0 && !d->paths[i][len]) return;
  }
  ARENA_PUSH(d->arena, d->paths, d->n, d->cap, arena_strndup(d->arena, path, len));
  d->whole = d->n > MAX_PATHS;
}

static void depend_on_path(struct dependencies *d, const char *path) {
  depend_on(d, path, strlen(path));
}

void depend_on_top(struct dependencies *d, const char *path) {
  depend_on(d, path, strcspn(path, "."));
}

// A field that is set keeps the position of the old field. If any part of the new field is needed, the old field is
// therefore needed too.
static void depend_on_written(struct dependencies *d, const char *path) {
  bool needed = strchr(path, '.');
  for (size_t i = 0; i < d->n; i++) needed |= path_begins(d->paths[i], path);
  if (needed) depend_on_top(d, path);
}

// --- expressions, filters, sorts ---

static void depend_on_reference(struct dependencies *d, const char *text) {
  if (text[0] != '$') return;
  if (text[1] != '$') {
    depend_on_path(d, text + 1);
  } else if (path_begins(text, "$$ROOT") || path_begins(text, "$$CURRENT")) {
    const char *dot = strchr(text, '.');
    if (dot) depend_on_path(d, dot + 1);
    d->whole |= !dot;
  }
}

void depend_on_expression(struct dependencies *d, const bson_value_t *spec) {
  if (value_is_string(spec)) depend_on_reference(d, spec->value.v_utf8.str);
  if (!value_is_doc(spec) && !value_is_array(spec)) return;
  for (bson_iter_t it = value_elements(spec); bson_iter_next(&it);) {
    const char *name = bson_iter_key(&it);
    const bson_t *arguments = ITER_DOC(&it);
    if (strcmp(name, "$literal") == 0) continue;
    // Accumulators such as $top, and window functions, have a sort pattern in `sortBy`.
    if (strcmp(name, "sortBy") == 0) depend_on_sort(d, arguments);
    d->whole |= strcmp(name, "$getField") == 0 && !doc_has(arguments, "input");
    d->unsteady |= strcmp(name, "$rand") == 0 || strcmp(name, "$meta") == 0 || strcmp(name, "$function") == 0;
    depend_on_expression(d, bson_iter_value(&it));
  }
}

bool condition_is_list(const char *name) {
  return strcmp(name, "$and") == 0 || strcmp(name, "$or") == 0 || strcmp(name, "$nor") == 0;
}

static void depend_on_filter(struct dependencies *d, const bson_value_t *filter) {
  if (!value_is_doc(filter)) return;
  for (bson_iter_t it = value_elements(filter); bson_iter_next(&it);)
    depend_on_condition(d, bson_iter_key(&it), bson_iter_value(&it));
}

void depend_on_condition(struct dependencies *d, const char *name, const bson_value_t *operand) {
  if (name[0] != '$') {
    depend_on_path(d, name);
  } else if (condition_is_list(name) && value_is_array(operand)) {
    for (bson_iter_t it = value_elements(operand); bson_iter_next(&it);) depend_on_filter(d, bson_iter_value(&it));
  } else if (strcmp(name, "$expr") == 0) {
    d->evaluates = true;
    depend_on_expression(d, operand);
  } else if (strcmp(name, "$comment") != 0) {
    d->whole = true;
    d->unsteady |= strcmp(name, "$jsonSchema") != 0;
  }
}

void depend_on_sort(struct dependencies *d, const bson_t *pattern) {
  for (bson_iter_t it = doc_iter(pattern); bson_iter_next(&it);) {
    if (!BSON_ITER_HOLDS_DOCUMENT(&it)) depend_on_top(d, bson_iter_key(&it)); // a document is a $meta, not a field
  }
}

// --- stages ---

// Clears the dependencies at a stage that builds new documents, because the fields of its results are unrelated to
// those of its input.
static void begin_anew(struct dependencies *d) {
  *d = (struct dependencies){.arena = d->arena};
}

static void through_unseen(struct dependencies *d, const struct stage *s) {}

static void through_match(struct dependencies *d, const struct stage *s) {
  struct dependencies filter = {.arena = d->arena};
  depend_on_filter(&filter, &s->spec);
  d->whole |= filter.whole;
  for (size_t i = 0; i < filter.n; i++) depend_on_top(d, filter.paths[i]);
}

static void through_sort(struct dependencies *d, const struct stage *s) {
  int64_t limit;
  depend_on_sort(d, sort_pattern(stage_sort_of(s, &limit)));
}

static void through_choosing(struct dependencies *d, const struct stage *s) {
  depend_on_expression(d, &s->spec);
}

static void through_replacing(struct dependencies *d, const struct stage *s) {
  begin_anew(d);
  depend_on_expression(d, &s->spec);
}

static void depend_on_node(struct dependencies *d, const struct projection_node *n, const char *path) {
  if (n->kind == NODE_INCLUDE || (n->kind == NODE_NESTED && n->adds)) {
    depend_on_path(d, path);
    return;
  }
  for (size_t i = 0; i < n->n && !d->whole; i++)
    depend_on_node(d, n->children[i], arena_printf(d->arena, "%s.%s", path, n->children[i]->name));
}

static void through_projection(struct dependencies *d, const struct stage *s) {
  const struct projection *p = stage_projection_of(s);
  if (p->mode == PROJECT_INCLUDE) begin_anew(d);
  depend_on_expression(d, &s->spec);
  for (size_t i = 0; i < p->root->n && !d->whole; i++) {
    const struct projection_node *n = p->root->children[i];
    if (p->mode != PROJECT_INCLUDE && n->adds) depend_on_written(d, n->name);
    depend_on_node(d, n, n->name);
  }
}

static void through_unwind(struct dependencies *d, const struct stage *s) {
  const char *path, *index_path;
  bool preserve;
  stage_unwind_of(s, &path, &index_path, &preserve);
  depend_on_path(d, path);
  if (index_path) depend_on_written(d, index_path);
}

static void through_lookup(struct dependencies *d, const struct stage *s) {
  bson_value_t local = stage_option(s, "localField"), let = stage_option(s, "let"),
               start = stage_option(s, "startWith");
  if (value_is_string(&local)) depend_on_top(d, local.value.v_utf8.str);
  depend_on_expression(d, &let);
  depend_on_expression(d, &start);
  depend_on_written(d, stage_option(s, "as").value.v_utf8.str);
}

static void through_window(struct dependencies *d, const struct stage *s) {
  bson_value_t output = stage_option(s, "output");
  depend_on_expression(d, &s->spec);
  for (bson_iter_t it = value_elements(&output); bson_iter_next(&it);) depend_on_written(d, bson_iter_key(&it));
}

static void through_densify(struct dependencies *d, const struct stage *s) {
  bson_value_t partitions = stage_option(s, "partitionByFields");
  depend_on_top(d, stage_option(s, "field").value.v_utf8.str);
  if (!value_is_array(&partitions)) return;
  for (bson_iter_t it = value_elements(&partitions); bson_iter_next(&it);) depend_on_top(d, bson_iter_utf8(&it, NULL));
}

static void through_facet(struct dependencies *d, const struct stage *s) {
  begin_anew(d);
  for (const struct facet *f = stage_facets_of(s); f; f = f->next) {
    struct dependencies part = dependencies_of(d->arena, f->pipeline->stages, f->pipeline->n);
    d->whole |= part.whole;
    for (size_t i = 0; i < part.n; i++) depend_on_path(d, part.paths[i]);
  }
}

void depend_through(struct dependencies *d, const struct stage *s) {
  static const struct {
    const char *name;
    void (*through)(struct dependencies *d, const struct stage *s);
  } known[] = {
      {"$match", through_match},
      {"$sort", through_sort},
      {"$limit", through_unseen},
      {"$skip", through_unseen},
      {"$sample", through_unseen},
      {"$unionWith", through_unseen},
      {"$unset", through_unseen},
      {"$project", through_projection},
      {"$addFields", through_projection},
      {"$set", through_projection},
      {"$replaceRoot", through_replacing},
      {"$replaceWith", through_replacing},
      {"$group", through_replacing},
      {"$bucketAuto", through_replacing},
      {"$_internalGroupEnds", through_choosing},
      {"$unwind", through_unwind},
      {"$lookup", through_lookup},
      {"$graphLookup", through_lookup},
      {"$_internalSetWindowFields", through_window},
      {"$_internalDensify", through_densify},
      {"$facet", through_facet},
      {"$_internalFacetParts", through_facet},
  };
  for (size_t i = 0; i < sizeof known / sizeof *known; i++) {
    if (!stage_is(s, known[i].name)) continue;
    known[i].through(d, s);
    return;
  }
  d->whole = true;
}

struct dependencies dependencies_of(struct arena *a, struct stage *const *stages, size_t n) {
  struct dependencies d = {.arena = a, .whole = true};
  while (n) depend_through(&d, stages[--n]);
  return d;
}

// --- as a projection ---

static bool within_another(const struct dependencies *d, size_t i) {
  for (size_t k = 0; k < d->n; k++) {
    if (k != i && path_begins(d->paths[i], d->paths[k])) return true;
  }
  return false;
}

const bson_t *dependencies_projection(const struct dependencies *d) {
  if (d->whole) return NULL;
  bson_t *spec = arena_bson(d->arena);
  bool id = false;
  for (size_t i = 0; i < d->n; i++) {
    if (within_another(d, i)) continue;
    if (!path_check(d->paths[i], NULL)) return NULL; // filters may name fields that a projection cannot
    BSON_APPEND_BOOL(spec, d->paths[i], true);
    id |= path_begins(d->paths[i], "_id");
  }
  if (!d->n) BSON_APPEND_BOOL(spec, "noFieldsNeeded", true); // a $project must name at least one field
  if (!id) BSON_APPEND_BOOL(spec, "_id", false);
  return spec;
}

const struct field_subset *dependencies_fields(const struct dependencies *d) {
  return d->whole ? NULL : field_subset_new(d->arena, d->paths, d->n);
}
