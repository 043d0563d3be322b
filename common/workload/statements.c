// See statements.h.
#include "common/workload/statements.h"

#include <string.h>

#include "common/bson/compare.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/bson/elements.h"
#include "common/bson/path.h"
#include "common/query/pipeline/rewrite/rewrite.h"
#include "common/query/values.h"
#include "common/workload/shape.h"

enum { MAX_PIPELINE_DEPTH = 20 }; // MongoDB's limit for nested pipelines; it also ends cycles of outdated views
enum { MAX_EXAMINED_PATHS = 100 };

static const struct {
  const char *name, *command;
} methods[] = {
    [METHOD_FIND] = {"find", "find"},
    [METHOD_AGGREGATE] = {"aggregate", "aggregate"},
    [METHOD_COUNT] = {"count", "count"},
    [METHOD_DISTINCT] = {"distinct", "distinct"},
    [METHOD_MAP_REDUCE] = {"mapReduce", "mapReduce"},
    [METHOD_LOOKUP] = {"$lookup", "aggregate"},
    [METHOD_GRAPH_LOOKUP] = {"$graphLookup", "aggregate"},
    [METHOD_UNION_WITH] = {"$unionWith", "aggregate"},
    [METHOD_INSERT] = {"insert", "insert"},
    [METHOD_UPDATE_ONE] = {"updateOne", "update"},
    [METHOD_UPDATE_MANY] = {"updateMany", "update"},
    [METHOD_REPLACE_ONE] = {"replaceOne", "update"},
    [METHOD_DELETE_ONE] = {"deleteOne", "delete"},
    [METHOD_DELETE_MANY] = {"deleteMany", "delete"},
    [METHOD_FIND_AND_MODIFY] = {"findAndModify", "findAndModify"},
};

const char *method_name(enum method m) {
  return methods[m].name;
}

const char *method_command(enum method m) {
  return methods[m].command;
}

struct walk {
  const struct sent_command *command;
  struct arena *arena;
  const bson_t *body;
  statement_fn fn;
  void *ctx;
  int depth;
  size_t rewrite_work; // all pipelines of the command share one limit
};

bool namespace_is_internal(const char *ns) {
  return path_starts_with(ns, "admin") || path_starts_with(ns, "config") || path_starts_with(ns, "local");
}

bool namespace_is_system(const char *ns) {
  const char *dot = strchr(ns, '.');
  return dot != NULL && strncmp(dot + 1, "system.", strlen("system.")) == 0;
}

const bson_t *part_at(struct arena *a, const bson_t *doc, const char *path) {
  bson_value_t v;
  if (!path_get(doc, path, &v) || (v.value_type != BSON_TYPE_DOCUMENT && v.value_type != BSON_TYPE_ARRAY))
    return arena_bson(a);
  return arena_bson_view(a, v.value.v_doc.data, v.value.v_doc.data_len);
}

bool first_field(const bson_iter_t *document, bson_iter_t *out) {
  return BSON_ITER_HOLDS_DOCUMENT(document) && bson_iter_recurse(document, out) && bson_iter_next(out);
}

static void view_of(const bson_value_t *v, bson_t *out) {
  if (v->value_type == BSON_TYPE_DOCUMENT)
    doc_view(out, v->value.v_doc.data, v->value.v_doc.data_len);
  else
    bson_init(out);
}

static bool is_true(const bson_value_t *v) {
  return v->value_type != BSON_TYPE_EOD && value_truthy(v);
}

// --- pipelines ---

// The conditions on stored fields that identify a pipeline in a finding. Baselines contain their shapes, so these rules
// must not follow the optimizer. They do not decide which shards run the pipeline.
struct leading_filter {
  struct arena *arena;
  struct bson_array parts;
  const char **changed; // the top-level fields that earlier stages have changed
  size_t n_changed, capacity;
};

static void mark_changed(struct leading_filter *f, const char *path) {
  ARENA_PUSH(f->arena, f->changed, f->n_changed, f->capacity, arena_strndup(f->arena, path, strcspn(path, ".")));
}

static bool depends_on_changed(const struct leading_filter *f, const bson_iter_t *condition) {
  const char *name = bson_iter_key(condition);
  const bson_t *nested = ITER_DOC(condition);
  for (size_t i = 0; i < f->n_changed; i++)
    if (name[0] == '$' ? memmem(bson_get_data(nested), nested->len, f->changed[i], strlen(f->changed[i])) != NULL
                       : path_starts_with(name, f->changed[i]))
      return true;
  return false;
}

// Each condition is compared with each changed field, so a huge filter after a huge stage is not analyzed.
static void add_match(struct leading_filter *f, const bson_t *filter) {
  enum { MAX_COMPARED_BYTES = 1 << 26 };
  if (f->n_changed * filter->len > MAX_COMPARED_BYTES) return;
  bson_t *kept = arena_bson(f->arena);
  for (bson_iter_t it = doc_iter(filter); bson_iter_next(&it);)
    if (!depends_on_changed(f, &it)) doc_append_iter(kept, NULL, &it);
  if (!bson_empty(kept)) bson_array_add(&f->parts, kept);
}

// Returns whether the conditions of a later $match still count.
static bool pass_stage(struct leading_filter *f, const bson_iter_t *stage) {
  const char *name = bson_iter_key(stage), *text = BSON_ITER_HOLDS_UTF8(stage) ? bson_iter_utf8(stage, NULL) : NULL;
  bool project = strcmp(name, "$project") == 0;
  const bson_t *spec = ITER_DOC(stage);
  if (strcmp(name, "$match") == 0) {
    add_match(f, spec);
  } else if (strcmp(name, "$geoNear") == 0) {
    add_match(f, part_at(f->arena, spec, "query"));
    return false;
  } else if (project || strcmp(name, "$addFields") == 0 || strcmp(name, "$set") == 0) {
    for (bson_iter_t it = doc_iter(spec); bson_iter_next(&it);)
      if (!project || !(iter_is_number(&it) || BSON_ITER_HOLDS_BOOL(&it))) mark_changed(f, bson_iter_key(&it));
  } else if (strcmp(name, "$lookup") == 0 || strcmp(name, "$graphLookup") == 0) {
    mark_changed(f, doc_str(spec, "as", ""));
  } else if (strcmp(name, "$unwind") == 0) {
    const char *path = text != NULL ? text : doc_str(spec, "path", "");
    mark_changed(f, path + (path[0] == '$'));
  } else {
    return strcmp(name, "$sort") == 0 || strcmp(name, "$unset") == 0 || strcmp(name, "$unionWith") == 0;
  }
  return true;
}

static const bson_t *leading_filter(struct arena *a, const bson_t *stages) {
  struct leading_filter f = {.arena = a, .parts = {.bson = arena_bson(a)}};
  bson_iter_t stage;
  for (bson_iter_t it = doc_iter(stages); bson_iter_next(&it) && first_field(&it, &stage) && pass_stage(&f, &stage);) {
  }
  if (f.parts.n <= 1) return part_at(a, f.parts.bson, "0");
  bson_t *all = ARENA_BCON(a, "$and", BCON_ARRAY(f.parts.bson));
  return all;
}

// Finds a $skip whose documents reach the client, and the $sort before it. A $facet is the usual way to return a page
// together with the total.
static void find_paging(struct arena *a, const bson_t *stages, const bson_t *sort, struct statement *s) {
  bson_iter_t stage, facet;
  for (bson_iter_t it = doc_iter(stages); bson_iter_next(&it) && first_field(&it, &stage);) {
    const char *name = bson_iter_key(&stage);
    const bson_t *spec = ITER_DOC(&stage);
    if (strcmp(name, "$sort") == 0) {
      sort = doc_copy(a, spec);
    } else if (strcmp(name, "$skip") == 0 && iter_is_number(&stage) && iter_i64(&stage) > 0) {
      s->pages = true;
      s->sort = sort;
    } else if (strcmp(name, "$group") == 0 || strcmp(name, "$count") == 0) { // countDocuments() sends $skip and $group
      s->pages = false;
      sort = NULL;
    } else if (strcmp(name, "$facet") == 0) {
      for (bson_iter_init(&facet, spec); !s->pages && bson_iter_next(&facet);) {
        const bson_t *inner = ITER_DOC(&facet);
        find_paging(a, inner, sort, s);
      }
    }
  }
}

static void append_stages(struct bson_array *to, const bson_t *stages) {
  for (bson_iter_t it = doc_iter(stages); bson_iter_next(&it);) {
    const bson_t *stage = ITER_DOC(&it);
    bson_array_add(to, stage);
  }
}

static void append_match(struct arena *a, struct bson_array *to, const bson_t *filter) {
  bson_t *stage = doc_of_doc(a, "$match", filter);
  bson_array_add(to, stage);
}

static const bson_t *definition_of_view(const struct walk *w, const char *ns) {
  return w->command->find_view != NULL ? w->command->find_view(w->command->views, ns) : NULL;
}

// These stages read no documents of the collection, so no filter could target them.
static bool has_own_source(const bson_t *stages) {
  static const char *const names[] = {"$changeStream", "$collStats", "$indexStats", "$planCacheStats", "$documents"};
  bson_iter_t it, stage;
  if (!doc_get(stages, "0", &it) || !first_field(&it, &stage)) return false;
  for (size_t i = 0; i < sizeof names / sizeof *names; i++)
    if (strcmp(bson_iter_key(&stage), names[i]) == 0) return true;
  return false;
}

// `pushed` is a filter that an outer pipeline appends to the stages. It may be NULL.
static struct rewrite list_stages(const struct walk *w, const bson_t *stages, const bson_t *pushed) {
  struct rewrite r = {.arena = w->arena, .may_collate = is_collated(w->body, NULL), .work = w->rewrite_work};
  bson_iter_t stage;
  for (bson_iter_t it = doc_iter(stages); bson_iter_next(&it) && first_field(&it, &stage);)
    rewrite_add(&r, (struct rewrite_stage){bson_iter_key(&stage), *bson_iter_value(&stage)});
  if (pushed != NULL) rewrite_add(&r, (struct rewrite_stage){"$match", value_doc(pushed)});
  return r;
}

static bool walk_nested(struct walk *w, struct rewrite pipeline);

// `s` has the method, the namespace and the paging of the read.
static bool walk_pipeline(struct walk *w, struct statement s, const bson_t *stages, const bson_t *pushed) {
  const bson_t *view = s.ns != NULL ? definition_of_view(w, s.ns) : NULL;
  if (view != NULL) {
    struct bson_array all = {.bson = arena_bson(w->arena)};
    append_stages(&all, part_at(w->arena, view, "pipeline"));
    append_stages(&all, stages);
    stages = all.bson;
    s.ns = doc_str(view, "ns", "");
    s.pages = s.pages && s.sort != NULL; // the view may have its own order
  }
  if (s.method == METHOD_AGGREGATE) find_paging(w->arena, stages, NULL, &s);
  s.filter = leading_filter(w->arena, stages);
  s.options = w->body;
  struct rewrite pipeline = list_stages(w, stages, pushed);
  const bson_t *target = rewrite_target_filter(&pipeline);
  s.rewritten = bson_equal(target, s.filter) ? NULL : target;
  return (s.ns == NULL || has_own_source(stages) || w->fn(w->ctx, &s)) && walk_nested(w, pipeline);
}

// The join condition is an equality with a value of each input document.
static bool walk_join(struct walk *w, enum method method, const char *from, const char *field, const bson_t *filter,
                      const bson_t *stages, const bson_t *pushed) {
  struct arena *a = w->arena;
  struct bson_array all = {.bson = arena_bson(a)};
  if (field != NULL) {
    bson_t *equality = doc_of_int32(a, field, 0);
    append_match(a, &all, equality);
  }
  if (!bson_empty(filter)) append_match(a, &all, filter);
  append_stages(&all, stages);
  const char *ns = from != NULL ? arena_printf(a, "%s.%s", w->command->db, from) : NULL;
  return walk_pipeline(w, (struct statement){.method = method, .ns = ns}, all.bson, pushed);
}

static bool walk_stage(struct walk *w, const struct rewrite_stage *stage) {
  const char *name = stage->name;
  bson_t spec, inner, none = BSON_INITIALIZER;
  view_of(&stage->spec, &spec);
  if (strcmp(name, "$lookup") == 0) {
    return walk_join(w, METHOD_LOOKUP, doc_str(&spec, "from", NULL), doc_str(&spec, "foreignField", NULL), &none,
                     part_at(w->arena, &spec, "pipeline"), stage->pushed);
  }
  if (strcmp(name, "$graphLookup") == 0) {
    return walk_join(w, METHOD_GRAPH_LOOKUP, doc_str(&spec, "from", NULL), doc_str(&spec, "connectToField", NULL),
                     part_at(w->arena, &spec, "restrictSearchWithMatch"), &none, NULL);
  }
  if (strcmp(name, "$unionWith") == 0) {
    const char *from = value_is_string(&stage->spec) ? stage->spec.value.v_utf8.str : doc_str(&spec, "coll", NULL);
    return walk_join(w, METHOD_UNION_WITH, from, NULL, &none, part_at(w->arena, &spec, "pipeline"), stage->pushed);
  }
  for (bson_iter_t it = doc_iter(strcmp(name, "$facet") == 0 ? &spec : &none); bson_iter_next(&it);) {
    iter_doc(&inner, &it);
    if (!walk_nested(w, list_stages(w, &inner, NULL))) return false;
  }
  return true;
}

static bool walk_nested(struct walk *w, struct rewrite pipeline) {
  bool more = true;
  if (w->depth == MAX_PIPELINE_DEPTH) return true;
  rewrite_run(&pipeline);
  w->rewrite_work = pipeline.work;
  w->depth++;
  for (size_t i = 0; more && i < pipeline.n; i++) more = walk_stage(w, &pipeline.stages[i]);
  w->depth--;
  return more;
}

// --- reads ---

static bool walk_read(struct walk *w, struct statement *s) {
  s->ns = w->command->ns;
  if (definition_of_view(w, s->ns) == NULL) return w->fn(w->ctx, s);
  struct bson_array stages = {.bson = arena_bson(w->arena)};
  append_match(w->arena, &stages, s->filter);
  return walk_pipeline(w, *s, stages.bson, NULL);
}

static bool is_of_bucket(const struct walk *w, const char *part) {
  const char *suffix = strrchr(w->command->ns, '.');
  return suffix != strchr(w->command->ns, '.') && strcmp(suffix, part) == 0;
}

// Before its first upload, a driver looks for any file to learn whether it must create the GridFS indexes. PyMongo
// also looks for any chunk.
static bool is_gridfs_probe(const struct walk *w) {
  bson_t projection;
  return (is_of_bucket(w, ".files") || is_of_bucket(w, ".chunks")) && doc_doc(w->body, "projection", &projection) &&
         bson_count_keys(&projection) == 1 && doc_has(&projection, "_id");
}

static bool walk_find(struct walk *w) {
  enum { FILTER, SKIP, SORT, COLLATION, FIELDS };
  static const char *const names[FIELDS] = {"filter", "skip", "sort", "collation"};
  bson_value_t given[FIELDS];
  bson_t filter, sort;
  elements_pick(w->body, names, FIELDS, given);
  view_of(&given[FILTER], &filter);
  if (bson_empty(&filter) && is_gridfs_probe(w)) return true;
  struct statement s = {.method = METHOD_FIND, .filter = &filter};
  s.options = given[COLLATION].value_type != BSON_TYPE_EOD ? w->body : NULL;
  s.pages = value_is_number(&given[SKIP]) && value_i64(&given[SKIP]) > 0;
  if (s.pages) {
    view_of(&given[SORT], &sort);
    s.sort = bson_empty(&sort) ? NULL : &sort;
    s.pages =
        !(is_of_bucket(w, ".files") && doc_has(&filter, "filename")); // a driver selects a revision of a file this way
  }
  return walk_read(w, &s);
}

static bool walk_query(struct walk *w, enum method method) {
  const bson_t *filter = part_at(w->arena, w->body, "query");
  if (method == METHOD_COUNT && bson_empty(filter)) return true; // estimatedDocumentCount() reads only metadata
  return walk_read(w, &(struct statement){.method = method, .filter = filter, .options = w->body});
}

// --- writes ---

static bool is_replacement(const bson_value_t *update) {
  if (update->value_type != BSON_TYPE_DOCUMENT) return false;
  struct elements first = elements_in(update->value.v_doc.data, update->value.v_doc.data_len);
  return !elements_next(&first) || elements_name(&first)[0] != '$';
}

bool statement_of_write(enum write_kind kind, const char *ns, const bson_t *doc, size_t index, statement_fn fn,
                        void *ctx) {
  enum { FILTER, UPDATE, MULTI, UPSERT, LIMIT, COLLATION, FIELDS };
  static const char *const names[FIELDS] = {"q", "u", "multi", "upsert", "limit", "collation"};
  struct statement s = {.method = METHOD_INSERT, .ns = ns, .filter = doc, .index = index};
  if (kind == WRITE_INSERT) return fn(ctx, &s);
  bson_value_t given[FIELDS];
  bson_t filter;
  elements_pick(doc, names, FIELDS, given);
  view_of(&given[FILTER], &filter);
  s.filter = &filter;
  s.options = given[COLLATION].value_type != BSON_TYPE_EOD ? doc : NULL;
  s.update = given[UPDATE];
  s.upsert = is_true(&given[UPSERT]);
  if (kind == WRITE_DELETE)
    s.method = is_true(&given[LIMIT]) ? METHOD_DELETE_ONE : METHOD_DELETE_MANY;
  else if (is_true(&given[MULTI]))
    s.method = METHOD_UPDATE_MANY;
  else
    s.method = is_replacement(&s.update) ? METHOD_REPLACE_ONE : METHOD_UPDATE_ONE;
  return fn(ctx, &s);
}

static bool walk_batch(const struct walk *w, enum write_kind kind) {
  bson_iter_t it = doc_iter(part_at(w->arena, w->body, write_statements_field(kind)));
  for (size_t i = 0; bson_iter_next(&it); i++) {
    const bson_t *doc = ITER_DOC(&it);
    if (!statement_of_write(kind, w->command->ns, doc, i, w->fn, w->ctx)) return false;
  }
  return true;
}

static bool walk_find_and_modify(const struct walk *w) {
  struct statement s = {.method = METHOD_FIND_AND_MODIFY,
                        .ns = w->command->ns,
                        .filter = part_at(w->arena, w->body, "query"),
                        .options = w->body,
                        .upsert = doc_bool(w->body, "upsert", false)};
  if (!doc_value(w->body, "update", &s.update)) s.update.value_type = BSON_TYPE_EOD;
  return w->fn(w->ctx, &s);
}

bool statements_of_command(const struct sent_command *c, statement_fn fn, void *ctx) {
  struct walk w = {.command = c, .arena = c->arena, .body = c->body, .fn = fn, .ctx = ctx};
  if (c->ns != NULL && namespace_is_system(c->ns)) return true;
  if (strcmp(c->name, "aggregate") == 0) {
    return walk_pipeline(&w, (struct statement){.method = METHOD_AGGREGATE, .ns = c->ns},
                         part_at(w.arena, w.body, "pipeline"), NULL);
  }
  if (c->ns == NULL) return true;
  if (strcmp(c->name, "find") == 0) return walk_find(&w);
  if (strcmp(c->name, "insert") == 0) return walk_batch(&w, WRITE_INSERT);
  if (strcmp(c->name, "update") == 0) return walk_batch(&w, WRITE_UPDATE);
  if (strcmp(c->name, "delete") == 0) return walk_batch(&w, WRITE_DELETE);
  if (strcmp(c->name, "findAndModify") == 0) return walk_find_and_modify(&w);
  if (strcmp(c->name, "count") == 0) return walk_query(&w, METHOD_COUNT);
  if (strcmp(c->name, "distinct") == 0) return walk_query(&w, METHOD_DISTINCT);
  return strcmp(c->name, "mapReduce") != 0 || walk_query(&w, METHOD_MAP_REDUCE);
}

// --- what an update changes ---

// `assigned` is NULL if the update removes the field.
static bool assignment_may_change(const struct statement *s, const char *path, const bson_value_t *assigned,
                                  bool *certain) {
  bson_value_t required, null = value_null();
  if (!filter_equality(s->filter, path, &required)) return true;
  *certain = value_compare(&required, assigned != NULL ? assigned : &null) != 0;
  return *certain;
}

static bool operator_may_change(const struct statement *s, const bson_iter_t *update_operator, const char *path,
                                bool *certain) {
  const char *name = bson_iter_key(update_operator);
  if (strcmp(name, "$setOnInsert") == 0 || !BSON_ITER_HOLDS_DOCUMENT(update_operator)) return false;
  for (bson_iter_t it = iter_children(update_operator); bson_iter_next(&it);) {
    const char *target = bson_iter_key(&it);
    if (strcmp(name, "$rename") == 0 && BSON_ITER_HOLDS_UTF8(&it) && path_starts_with(path, bson_iter_utf8(&it, NULL)))
      return true;
    if (path_starts_with(target, path) && strcmp(target, path) != 0) return true;
    if (!path_starts_with(path, target)) continue;
    if (strcmp(name, "$set") != 0) {
      *certain = strcmp(name, "$min") != 0 && strcmp(name, "$max") != 0;
      return true;
    }
    bson_value_t assigned = *bson_iter_value(&it);
    const bson_t *parent = ITER_DOC(&it);
    bool present = strcmp(target, path) == 0 || path_get(parent, path + strlen(target) + 1, &assigned);
    return assignment_may_change(s, path, present ? &assigned : NULL, certain);
  }
  return false;
}

static bool paths_overlap(const char *a, const char *b) {
  return path_starts_with(a, b) || path_starts_with(b, a);
}

// Returns the path that an element of $set or $unset names. The elements of the stage $unset are strings in an array.
static const char *path_of_element(const bson_iter_t *parent, const bson_iter_t *it) {
  return BSON_ITER_HOLDS_ARRAY(parent) && BSON_ITER_HOLDS_UTF8(it) ? bson_iter_utf8(it, NULL) : bson_iter_key(it);
}

static bool stage_may_change(const bson_iter_t *stage, const char *path) {
  const char *name = bson_iter_key(stage);
  if (strcmp(name, "$set") != 0 && strcmp(name, "$addFields") != 0 && strcmp(name, "$unset") != 0) return true;
  if (BSON_ITER_HOLDS_UTF8(stage)) return paths_overlap(path, bson_iter_utf8(stage, NULL));
  for (bson_iter_t it = iter_children(stage); bson_iter_next(&it);)
    if (paths_overlap(path, path_of_element(stage, &it))) return true;
  return false;
}

static bool pipeline_may_change(const bson_value_t *pipeline, const char *path) {
  bson_iter_t it, stage;
  if (pipeline->value_type != BSON_TYPE_ARRAY) return false;
  for (bson_iter_init_from_data(&it, pipeline->value.v_doc.data, pipeline->value.v_doc.data_len); bson_iter_next(&it);)
    if (first_field(&it, &stage) && stage_may_change(&stage, path)) return true;
  return false;
}

bool statement_may_change(const struct statement *s, const char *path, bool *certain) {
  bson_t update;
  bson_value_t assigned;
  *certain = false;
  if (s->update.value_type == BSON_TYPE_EOD || path_starts_with(path, "_id")) return false;
  if (s->update.value_type != BSON_TYPE_DOCUMENT) return pipeline_may_change(&s->update, path);
  view_of(&s->update, &update);
  if (is_replacement(&s->update))
    return assignment_may_change(s, path, path_get(&update, path, &assigned) ? &assigned : NULL, certain);
  for (bson_iter_t it = doc_iter(&update); bson_iter_next(&it);)
    if (operator_may_change(s, &it, path, certain)) return true;
  return false;
}

bool statement_likely_changes(const struct statement *s, const char *path) {
  bool certain;
  return statement_may_change(s, path, &certain) && (certain || !is_replacement(&s->update));
}

struct changes {
  const struct statement *statement;
  void (*fn)(void *ctx, const char *path);
  void *ctx;
  size_t examined;
};

// Returns false if the limit is reached. The limit is needed because each test reads the whole update.
static bool report_change(struct changes *c, const char *path) {
  if (c->examined++ >= MAX_EXAMINED_PATHS) return false;
  if (statement_likely_changes(c->statement, path)) c->fn(c->ctx, path);
  return true;
}

// `change` is an update operator or a stage.
static void report_targets(struct changes *c, const bson_iter_t *change) {
  bson_iter_t it;
  if (BSON_ITER_HOLDS_UTF8(change)) (void)report_change(c, bson_iter_utf8(change, NULL));
  bool renames = strcmp(bson_iter_key(change), "$rename") == 0;
  for (bool more = bson_iter_recurse(change, &it); more && bson_iter_next(&it);) {
    more = report_change(c, path_of_element(change, &it));
    if (renames && BSON_ITER_HOLDS_UTF8(&it)) (void)report_change(c, bson_iter_utf8(&it, NULL));
  }
}

void statement_each_change(const struct statement *s, void (*fn)(void *ctx, const char *path), void *ctx) {
  struct changes c = {s, fn, ctx};
  bson_iter_t it, stage;
  if (is_replacement(&s->update)) {
    for (bson_iter_init(&it, s->filter); bson_iter_next(&it) && report_change(&c, bson_iter_key(&it));) continue;
    return;
  }
  if (s->update.value_type != BSON_TYPE_DOCUMENT && s->update.value_type != BSON_TYPE_ARRAY) return;
  for (bson_iter_init_from_data(&it, s->update.value.v_doc.data, s->update.value.v_doc.data_len); bson_iter_next(&it);)
    if (s->update.value_type == BSON_TYPE_DOCUMENT)
      report_targets(&c, &it);
    else if (first_field(&it, &stage))
      report_targets(&c, &stage);
}

// --- requests ---

static bool each_of_batch(const struct request *r, enum write_kind kind, statement_fn fn, void *ctx) {
  struct documents docs;
  struct error ignored;
  bson_t doc;
  if (r->ns == NULL || namespace_is_system(r->ns)) return true;
  if (!request_documents(r, write_statements_field(kind), &docs, &ignored)) return true;
  for (size_t i = 0; documents_next(&docs, &doc); i++)
    if (!statement_of_write(kind, r->ns, &doc, i, fn, ctx)) return false;
  return true;
}

static bool each_of_bulk(const struct request *r, statement_fn fn, void *ctx) {
  struct bulk b;
  struct error ignored;
  if (!bulk_parse((struct request *)r, &b, &ignored)) return true;
  for (size_t i = 0; i < b.n; i++) {
    const char *ns = b.ns[b.ops[i].ns];
    if (!namespace_is_internal(ns) && !statement_of_write(b.ops[i].kind, ns, b.ops[i].as_sent, i, fn, ctx))
      return false;
  }
  return true;
}

bool statements_of_request(const struct request *r, const bson_t *(*find_view)(const void *request, const char *ns),
                           statement_fn fn, void *ctx) {
  if (!strcmp(r->command->name, "bulkWrite")) return each_of_bulk(r, fn, ctx);
  if (!strcmp(r->command->name, "insert")) return each_of_batch(r, WRITE_INSERT, fn, ctx);
  if (!strcmp(r->command->name, "update")) return each_of_batch(r, WRITE_UPDATE, fn, ctx);
  if (!strcmp(r->command->name, "delete")) return each_of_batch(r, WRITE_DELETE, fn, ctx);
  // The message has the body as the client sent it, before strict mode extended its sort.
  struct sent_command c = {r->op->arena, r->command->name, r->db, r->ns, &r->message->body, find_view, r};
  return statements_of_command(&c, fn, ctx);
}
