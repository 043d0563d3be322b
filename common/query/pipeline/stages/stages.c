// The simple stages: $match, $sort, $limit, $skip, and the stages that transform each document.
#include <stdckdint.h>
#include <string.h>

#include "common/bson/edit.h"
#include "common/query/pipeline/narrowing.h"
#include "common/query/pipeline/pipeline_internal.h"
#include "common/query/sort_internal.h"
#include "common/query/transform.h"
#include "common/query/variables.h"

// --- $match ---

static bool parse_match(struct stage_parser *p, struct stage *s, bool *added) {
  if (!value_is_doc(&s->spec)) return error_set(p->err, 15959, "the match filter must be an expression in an object");
  const bson_t *filter = VALUE_DOC(&s->spec);
  struct match_options o = {0};
  if (p->vars) {
    o = (struct match_options){.let = p->vars->let,
                               .now_ms = p->vars->now_ms,
                               .names_only = p->vars->names_only,
                               .metadata = p->vars->metadata,
                               .collation = p->vars->collation,
                               .budget = p->vars->budget};
  }
  struct match *m = s->state = match_parse_without_where(p->arena, filter, &o, p->err);
  bool in_or;
  if (m && match_text(m, &in_or) && p->pipeline->n)
    return error_set(p->err, 17313, "$match with $text is only allowed as the first pipeline stage");
  return m && (!match_near(m) ||
               error_set(p->err, 5626500,
                         "$geoNear, $near, and $nearSphere are not allowed in this context, as they sort documents; "
                         "$geoWithin does not"));
}

[[nodiscard]] static bool next_match(struct stage *s, const bson_t **doc, struct error *err) {
  const struct match *m = s->state;
  for (;;) {
    if (!stage_pull(s, doc, err)) return false;
    if (!*doc) return true;
    if (match_doc(m, *doc)) break;
    if (!match_ok(m, err)) return false;
  }
  *doc = narrowing_restore(s, *doc);
  return true;
}

// --- $sort: blocking ---

struct sort_stage {
  struct sort *sort;
  int64_t limit; // 0 = none
  struct sorter *sorter;
};

// Returns whether the pattern begins with {$meta: "randVal"}. Random values have no ties for later fields to break.
static bool is_random_order(const bson_t *pattern) {
  bson_iter_t it;
  if (!doc_first(pattern, &it) || !BSON_ITER_HOLDS_DOCUMENT(&it)) return false;
  const bson_t *key = ITER_DOC(&it);
  return bson_count_keys(key) == 1 && strcmp(doc_str(key, "$meta", ""), "randVal") == 0;
}

static bool parse_sort(struct stage_parser *p, struct stage *s, bool *added) {
  if (!value_is_doc(&s->spec)) return error_set(p->err, 15973, "the $sort key specification must be an object");
  const bson_t *pattern = VALUE_DOC(&s->spec);
  if (bson_empty(pattern)) return error_set(p->err, 15976, "$sort stage must have at least one sort key");
  if (is_random_order(pattern)) {
    bson_t *sample = arena_bson(p->arena);
    BSON_APPEND_INT64(sample, "size", INT64_MAX);
    bson_value_t spec = value_doc(sample);
    *added = true;
    return pipeline_add_stage(p, "$sample", &spec);
  }
  struct sort_stage *state = arena_zalloc(p->arena, sizeof *state);
  state->sort = sort_parse(p->arena, pattern, p->err);
  s->state = state;
  if (!state->sort) return false;
  sort_collate(state->sort, pipeline_collation(p->pipeline));
  p->vars->metadata->given[META_SORT_KEY] = true;
  return sort_describe_by(state->sort, p->vars->metadata, p->err);
}

[[nodiscard]] static bool add_to_sort(struct stage *s, struct sorter *sorter, struct buf *key, const bson_t *doc,
                                      struct error *err) {
  const struct sort_stage *state = s->state;
  buf_clear(key);
  if (!sort_key_append_checked(state->sort, doc, key, err)) return false;
  struct key bytes = {key->data, key->len};
  if (s->fields.run_start && sorter_excludes(sorter, bytes)) return true;
  return sorter_add_by(sorter, bytes, narrowing_restore(s, doc), err) && sorter_work(sorter, err);
}

[[nodiscard]] static bool next_sort(struct stage *s, const bson_t **doc, struct error *err) {
  struct sort_stage *state = s->state;
  if (!state->sorter) {
    struct sorter *sorter = stage_sorter(s, s->pipeline->arena, state->sort, state->limit);
    struct buf *key = arena_buf(s->pipeline->arena, 0);
    for (;;) {
      if (!stage_pull(s, doc, err)) return false;
      if (!*doc) break;
      if (!add_to_sort(s, sorter, key, *doc, err)) return false;
    }
    if (!sorter_finish(sorter, pipeline_budget(s->pipeline), err)) return false;
    state->sorter = sorter;
  }
  if (!stage_next_sorted(state->sorter, doc, err)) return false;
  struct metadata *m = pipeline_metadata(s->pipeline);
  if (*doc && m->asked[META_SORT_KEY]) {
    arena_reset(s->scratch);
    bson_t *key = arena_bson(s->scratch);
    sort_key_values(state->sort, *doc, key);
    m->value[META_SORT_KEY] = value_array(key);
  }
  return true;
}

static void describe_sort(const struct stage *s, bson_t *out) {
  const struct sort_stage *state = s->state;
  bson_t *inside = DOC_BEGIN(out, "$sort");
  bson_append_document(inside, "sortKey", -1, sort_pattern(state->sort));
  if (state->limit) bson_append_int64(inside, "limit", -1, state->limit);
  bson_append_document_end(out, inside);
}

const struct sort *stage_sort_of(const struct stage *s, int64_t *limit) {
  if (s->type->parse != parse_sort) return NULL;
  const struct sort_stage *state = s->state;
  *limit = state->limit;
  return state->sort;
}

void stage_sort_set_limit(struct stage *s, int64_t limit) {
  struct sort_stage *state = s->state;
  state->limit = limit;
}

// --- $limit, $skip ---

struct counter {
  int64_t n, seen;
};

static bool count_of(struct stage_parser *p, const struct stage *s, int code, int64_t *n) {
  const char *name = s->type->name;
  if (!value_is_number(&s->spec)) {
    return error_set(p->err, code, "invalid argument to %s stage: Expected a number in: %s: %s", name, name,
                     value_text(p->arena, &s->spec));
  }
  if (!value_is_integral(&s->spec, n)) {
    return error_set(p->err, code, "invalid argument to %s stage: Expected an integer: %s: %s", name, name,
                     value_text(p->arena, &s->spec));
  }
  if (*n < 0) {
    return error_set(p->err, code, "invalid argument to %s stage: Expected a non-negative number in: %s: %s", name,
                     name, value_text(p->arena, &s->spec));
  }
  return true;
}

static bool parse_limit(struct stage_parser *p, struct stage *s, bool *added) {
  struct counter *c = arena_zalloc(p->arena, sizeof *c);
  s->state = c;
  if (!count_of(p, s, 5107201, &c->n)) return false;
  return c->n > 0 || error_set(p->err, 15958, "the limit must be positive");
}

[[nodiscard]] static bool next_limit(struct stage *s, const bson_t **doc, struct error *err) {
  struct counter *c = s->state;
  *doc = NULL;
  if (c->seen == c->n) return true; // the source is not asked again
  c->seen++;
  return stage_pull(s, doc, err);
}

static bool parse_skip(struct stage_parser *p, struct stage *s, bool *added) {
  struct counter *c = arena_zalloc(p->arena, sizeof *c);
  s->state = c;
  return count_of(p, s, 5107200, &c->n);
}

[[nodiscard]] static bool next_skip(struct stage *s, const bson_t **doc, struct error *err) {
  struct counter *c = s->state;
  for (; c->seen < c->n; c->seen++) {
    if (!stage_pull(s, doc, err)) return false;
    if (!*doc) return true;
  }
  return stage_pull(s, doc, err);
}

int64_t stages_read_at_most(struct stage *const *stages, size_t n) {
  int64_t skipped = 0, least = 0, end;
  for (size_t i = 0; i < n && stages[i]->type->placement == PLACE_LIMIT; i++) {
    const struct counter *c = stages[i]->state;
    if (ckd_add(&end, skipped, c->n)) break;
    if (stages[i]->type->parse == parse_skip)
      skipped = end;
    else if (!least || end < least)
      least = end;
  }
  return least;
}

// --- $project, $addFields, $set, $unset, $replaceRoot, $replaceWith ---

static bool parse_transform(struct stage_parser *p, struct stage *s, bool *added) {
  s->state = transform_parse(p->arena, s->type->name, &s->spec, p->vars, p->err);
  return s->state != NULL;
}

[[nodiscard]] static bool next_transform(struct stage *s, const bson_t **doc, struct error *err) {
  if (!stage_pull(s, doc, err)) return false;
  if (!*doc) return true;
  const bson_t *passed_on = narrowing_passed_on(s, *doc);
  if (!transform_apply_part(s->state, s->scratch, *doc, passed_on, s->fields.depth_is_checked, doc, err)) return false;
  *doc = narrowing_restore(s, *doc);
  return true;
}

const struct projection *stage_projection_of(const struct stage *s) {
  return s->type->parse == parse_transform ? transform_projection(s->state) : NULL;
}

const struct stage_type STAGES_SIMPLE[] = {
    {"$match", parse_match, next_match, .on_router = true},
    {"$sort", parse_sort, next_sort, describe_sort, PLACE_SORT, .on_router = true},
    {"$limit", parse_limit, next_limit, .placement = PLACE_LIMIT, .on_router = true},
    {"$skip", parse_skip, next_skip, .placement = PLACE_LIMIT, .on_router = true},
    {"$project", parse_transform, next_transform, .on_router = true},
    {"$addFields", parse_transform, next_transform, .on_router = true},
    {"$set", parse_transform, next_transform, .on_router = true},
    {"$unset", parse_transform, next_transform, .on_router = true},
    {"$replaceRoot", parse_transform, next_transform, .on_router = true},
    {"$replaceWith", parse_transform, next_transform, .on_router = true},
    {"$_internalInhibitOptimization", .on_router = true}, // no rewrite passes it, as in MongoDB
    {NULL},
};
