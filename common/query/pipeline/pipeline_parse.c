// Parses pipelines, and checks that each stage is allowed in its position.
#include <string.h>

#include "common/query/pipeline/pipeline_internal.h"
#include "common/query/pipeline/pipeline_part.h"
#include "common/query/variables.h"

enum { MAX_PART_STAGES = 6 * PIPELINE_MAX_STAGES }; // $fill becomes up to five stages

static bool check_place(struct stage_parser *p, const struct stage_type *type) {
  const struct pipeline *pipe = p->pipeline;
  if (type->refused) return error_set(p->err, ERR_CommandNotSupported, "%s is not supported", type->name);
  bool reads = type->initial || type == STAGES_GEO_NEAR;
  if (p->inside_facet && (reads || type->writes || type->placement == PLACE_FACET)) {
    return error_set(p->err, 40600, "%s is not allowed to be used within a $facet stage", type->name);
  }
  if (p->inside && (type->writes || strcmp(type->name, "$changeStream") == 0)) {
    int32_t code = strcmp(p->inside, "$unionWith") == 0 ? 31441 : 51047;
    return error_set(p->err, code, "%s is not allowed within a %s's sub-pipeline", type->name, p->inside);
  }
  if (type->initial && pipe->n > 0) {
    return error_set(p->err, 40602, "%s is only valid as the first stage in a pipeline", type->name);
  }
  if (pipe->n > 0 && pipe->stages[pipe->n - 1]->type->writes) {
    return error_set(p->err, 40601, "%s can only be the final stage in the pipeline",
                     pipe->stages[pipe->n - 1]->type->name);
  }
  return true;
}

static struct pipeline *outermost(struct pipeline *p) {
  while (p->outer) p = p->outer;
  return p;
}

void pipeline_append(struct pipeline *p, struct stage *s) {
  p->stages = arena_grow(p->arena, p->stages, p->n, &p->cap, sizeof *p->stages);
  s->at = p->n;
  p->stages[p->n++] = s;
}

bool pipeline_add_stage(struct stage_parser *p, const char *name, const bson_value_t *spec) {
  struct pipeline *pipe = p->pipeline;
  const struct stage_type *type = stage_type_find(name);
  if (!type) return error_set(p->err, 40324, "Unrecognized pipeline stage name: '%s'", name);
  if (!check_place(p, type) || !budget_check(pipeline_budget(pipe), p->err)) return false;
  struct stage *s = arena_zalloc(p->arena, sizeof *s);
  s->type = type;
  s->pipeline = pipe;
  s->spec = value_copy(p->arena, spec);
  if (type->foreign) outermost(pipe)->foreign = true;
  bool added = false;
  if (type->parse && !type->parse(p, s, &added)) return false;
  if (added) return true; // the parser has added other stages in its place
  s->scratch = stage_arena(s);
  pipeline_append(pipe, s);
  return true;
}

static bool add_element(struct stage_parser *p, const bson_value_t *element) {
  bson_iter_t it;
  if (!value_is_doc(element)) {
    return error_set(p->err, ERR_TypeMismatch, "Each element of the 'pipeline' array must be an object");
  }
  if (!value_iter(element, &it) || !bson_iter_next(&it)) {
    return error_set(p->err, 40323, "A pipeline stage specification object must contain exactly one field.");
  }
  bson_iter_t more = it;
  if (bson_iter_next(&more)) {
    return error_set(p->err, 40323, "A pipeline stage specification object must contain exactly one field.");
  }
  const char *name = bson_iter_key(&it);
  return pipeline_add_stage(p, name, bson_iter_value(&it));
}

void pipeline_join_neighbours(struct pipeline *p) {
  for (size_t i = 0; i + 1 < p->n; i++) {
    struct stage *s = p->stages[i];
    if (stage_is(s, "$sort")) stage_sort_set_limit(s, stages_read_at_most(p->stages + i + 1, p->n - i - 1));
    stage_lookup_absorb(s, p->stages[i + 1]);
  }
}

struct pipeline *pipeline_parse_stages(struct stage_parser *outer, const bson_t *stages) {
  struct stage_parser p = *outer;
  struct pipeline *pipe = arena_zalloc(p.arena, sizeof *pipe);
  pipe->arena = p.arena;
  pipe->vars = p.vars;
  pipe->outer = outer->pipeline;
  p.pipeline = pipe;
  if (bson_count_keys(stages) > (p.is_part ? MAX_PART_STAGES : PIPELINE_MAX_STAGES))
    return error_null(p.err, 7749501, "Pipeline length must be no longer than %d stages.", PIPELINE_MAX_STAGES);
  for (bson_iter_t it = doc_iter(stages); bson_iter_next(&it);) {
    if (!add_element(&p, bson_iter_value(&it))) return NULL;
  }
  pipeline_join_neighbours(pipe);
  return pipe;
}

static struct pipeline *parse_outermost(struct stage_parser p, const bson_t *stages) {
  p.vars->metadata->given[META_INDEX_KEY] = true; // it is missing if the source scans no index
  return pipeline_parse_stages(&p, stages);
}

struct pipeline *pipeline_parse(struct arena *a, const bson_t *stages, struct variables *vars, struct error *err) {
  return parse_outermost((struct stage_parser){.arena = a, .vars = vars, .err = err}, stages);
}

struct pipeline *pipeline_parse_part(struct arena *a, const bson_t *stages, struct variables *vars, struct error *err) {
  return parse_outermost((struct stage_parser){.arena = a, .vars = vars, .is_part = true, .err = err}, stages);
}
