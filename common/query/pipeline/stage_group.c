// $group: one document for each value of _id, in the order in which the values first came.
//
// Split over shards, the shards run it with {$willBeMerged: true} and give partial values of the accumulators; the
// router groups these by their _id with {$doingMerge: true}.
#include <string.h>

#include "common/base/map.h"
#include "common/bson/key.h"
#include "common/query/pipeline/accumulators.h"
#include "common/query/pipeline/pipeline_internal.h"
#include "common/query/variables.h"

struct group_field {
  const char *name;
  struct accumulator_call call;
};

struct group {
  bson_value_t id;
  struct accumulator *accumulators;
  struct group *next;
};

struct group_stage {
  struct expression *id;
  struct group_field *fields;
  size_t n_fields;
  bool partial, merging;
  // Running.
  struct map *groups; // by encoded _id
  struct group *first, *last;
  size_t bytes;
  bool collected;
};

// --- parsing ---

// {_id: {a: 1}} would be a choice of fields.
static bool check_id(struct stage_parser *p, const bson_value_t *id) {
  bson_iter_t it;
  if (!value_is_doc(id)) return true;
  for (value_iter(id, &it); bson_iter_next(&it);) {
    const bson_value_t *v = bson_iter_value(&it);
    if (bson_iter_key(&it)[0] == '$') return true;
    if (value_is_number(v) || v->value_type == BSON_TYPE_BOOL) {
      return error_set(p->err, 17390, "$group does not support inclusion-style expressions");
    }
  }
  return true;
}

static bool parse_flags(struct group_stage *g, const bson_value_t *spec, size_t *n) {
  bson_iter_t it;
  *n = 0;
  for (value_iter(spec, &it); bson_iter_next(&it); (*n)++) {
    if (strcmp(bson_iter_key(&it), "$doingMerge") == 0) g->merging = value_truthy(bson_iter_value(&it));
    if (strcmp(bson_iter_key(&it), "$willBeMerged") == 0) g->partial = value_truthy(bson_iter_value(&it));
  }
  return *n > 0;
}

static void free_groups(void *arg) {
  struct group_stage *g = arg;
  map_free(g->groups, NULL);
}

static bool parse_group(struct stage_parser *p, struct stage *s, bool *added) {
  struct group_stage *g = arena_zalloc(p->arena, sizeof *g);
  bson_iter_t it;
  size_t n;
  s->state = g;
  if (!value_is_doc(&s->spec)) return error_set(p->err, 15947, "a group's fields must be specified in an object");
  parse_flags(g, &s->spec, &n);
  g->fields = arena_zalloc(p->arena, n * sizeof *g->fields);
  for (value_iter(&s->spec, &it); bson_iter_next(&it);) {
    const char *name = bson_iter_key(&it);
    if (strcmp(name, "$doingMerge") == 0 || strcmp(name, "$willBeMerged") == 0) continue;
    if (strcmp(name, "_id") != 0) {
      bson_value_t spec = *bson_iter_value(&it);
      struct group_field *f = &g->fields[g->n_fields++];
      f->name = arena_strdup(p->arena, name);
      if (!accumulator_parse_field(p->arena, f->name, &spec, g->merging, p->vars, &f->call, p->err)) return false;
      continue;
    }
    if (g->id) return error_set(p->err, 15948, "a group's _id may only be specified once");
    if (!g->merging && !check_id(p, bson_iter_value(&it))) return false;
    g->id = expression_parse(p->arena, bson_iter_value(&it), p->vars, p->err);
    if (!g->id) return false;
  }
  if (!g->id) return error_set(p->err, 15955, "a group specification must include an _id");
  g->groups = map_new();
  arena_on_free(p->arena, free_groups, g);
  return true;
}

// --- running ---

static struct group *group_of(struct stage *s, struct group_stage *g, const bson_value_t *id, struct error *err) {
  __attribute__((cleanup(buf_cleanup))) struct buf key = {0};
  struct arena *a = s->pipeline->arena;
  key_append_by(pipeline_collation(s->pipeline), &key, id, false);
  struct group *found = map_get(g->groups, key.data, key.len);
  if (found) return found;
  found = arena_zalloc(a, sizeof *found);
  found->id = value_copy(a, id);
  found->accumulators = arena_alloc(a, g->n_fields * sizeof *found->accumulators);
  for (size_t i = 0; i < g->n_fields; i++) {
    if (!accumulator_begin(&found->accumulators[i], &g->fields[i].call, id, a, s->scratch, err)) return NULL;
  }
  map_put(g->groups, key.data, key.len, found);
  if (g->last)
    g->last->next = found;
  else
    g->first = found;
  g->last = found;
  g->bytes += sizeof *found + 2 * key.len + 64 + g->n_fields * sizeof *found->accumulators;
  return found;
}

static bool accumulate(struct stage *s, struct group_stage *g, const bson_t *doc, struct error *err) {
  bson_value_t id;
  if (!expression_eval(g->id, s->scratch, doc, &id, err)) {
    if (err && err->code == 40066) err->code = 7158303; // a $switch without a match, which is what $bucket makes
    return false;
  }
  if (value_is_missing(&id)) id = value_null();
  struct group *group = group_of(s, g, &id, err);
  if (!group) return false;
  for (size_t i = 0; i < g->n_fields; i++) {
    struct accumulator *a = &group->accumulators[i];
    size_t before = a->bytes;
    if (!accumulator_take(a, doc, g->merging, s->scratch, err)) return false;
    g->bytes += a->bytes - before;
  }
  return g->bytes <= PIPELINE_STAGE_MAX_BYTES || stage_memory_exceeded(s, err);
}

static bool collect(struct stage *s, struct group_stage *g, struct error *err) {
  const bson_t *doc;
  for (;;) {
    if (!stage_pull(s, &doc, err)) return false;
    if (!doc) break;
    if (!accumulate(s, g, doc, err)) return false;
  }
  g->collected = true;
  return true;
}

static bool next_group(struct stage *s, const bson_t **doc, struct error *err) {
  struct group_stage *g = s->state;
  if (!g->collected && !collect(s, g, err)) return false;
  arena_reset(s->scratch);
  const struct group *group = g->first;
  *doc = NULL;
  if (!group) return true;
  g->first = group->next;
  bson_t *out = arena_bson(s->scratch);
  doc_append_value(out, "_id", &group->id);
  for (size_t i = 0; i < g->n_fields; i++) {
    struct accumulator *a = &group->accumulators[i];
    bson_value_t v;
    if (g->partial && a->type->partial)
      a->type->partial(a, s->scratch, &v);
    else
      a->type->result(a, s->scratch, &v);
    doc_append_value(out, g->fields[i].name, &v);
  }
  *doc = out;
  memset(s->pipeline->vars->metadata->value, 0, sizeof s->pipeline->vars->metadata->value); // it was of others
  return true;
}

// --- splitting ---

void stage_group_partial(const struct stage *s, bson_t *out) {
  bson_t spec;
  bson_iter_t it;
  bson_append_document_begin(out, "$group", -1, &spec);
  for (value_iter(&s->spec, &it); bson_iter_next(&it);)
    doc_append_value(&spec, bson_iter_key(&it), bson_iter_value(&it));
  bson_append_bool(&spec, "$willBeMerged", -1, true);
  bson_append_document_end(out, &spec);
}

void stage_group_merge(const struct stage *s, bson_t *out) {
  const struct group_stage *g = s->state;
  bson_t spec, accumulator;
  bson_append_document_begin(out, "$group", -1, &spec);
  bson_append_utf8(&spec, "_id", -1, "$_id", -1);
  for (size_t i = 0; i < g->n_fields; i++) {
    bson_append_document_begin(&spec, g->fields[i].name, -1, &accumulator);
    accumulator_merging_call(&g->fields[i].call, g->fields[i].name, &accumulator);
    bson_append_document_end(&spec, &accumulator);
  }
  bson_append_bool(&spec, "$doingMerge", -1, true);
  bson_append_document_end(out, &spec);
}

const struct stage_type STAGES_GROUP[] = {
    {"$group", parse_group, next_group, .placement = PLACE_GROUP, .on_router = true},
    {NULL},
};
