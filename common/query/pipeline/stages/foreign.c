// Common parts of the stages that read other collections. See foreign.h.
#include "common/query/pipeline/stages/foreign.h"

#include "common/bson/doc_array.h"
#include "common/bson/elements.h"
#include "common/bson/path.h"
#include "common/query/path_value.h"
#include "common/query/type_names.h"
#include "common/query/variables.h"

enum { MAX_SUB_PIPELINES = 20 };

const struct pipeline_host *stage_host(const struct stage *s) {
  const struct pipeline *p = s->pipeline;
  while (p->outer) p = p->outer;
  return p->host;
}

const bson_t *stage_let(const struct stage *s) {
  return s->pipeline->vars ? s->pipeline->vars->let : NULL;
}

bool stage_check_sub_pipeline(struct stage_parser *outer, const char *stage, const bson_t *stages,
                              const bson_t *variables) {
  struct stage_parser p = *outer;
  p.pipeline = NULL;
  p.inside = stage;
  p.inside_facet = false;
  if (++p.depth > MAX_SUB_PIPELINES) {
    return error_set(p.err, ERR_MaxSubPipelineDepthExceeded,
                     "Maximum number of nested sub-pipelines exceeded. Limit is %d", MAX_SUB_PIPELINES);
  }
  bson_t *names = arena_bson(p.arena);
  if (outer->vars->let) bson_concat(names, outer->vars->let);
  if (variables) bson_concat(names, variables);
  p.vars = variables_new(p.arena, names, outer->vars->now_ms, p.err);
  if (!p.vars) return false;
  p.vars->names_only = true;
  variables_spend_from(p.vars, outer->vars->budget);
  variables_collate(p.vars, outer->vars->collation);
  return pipeline_parse_stages(&p, stages) != NULL;
}

bool stage_take_collection(struct stage_parser *p, const char *stage, const char *name, const bson_value_t *v,
                           const char **to) {
  if (!value_is_string(v)) {
    return error_set(p->err, ERR_FailedToParse, "%s argument '%s' must be a string, found %s: %s", stage, name,
                     value_text(p->arena, v), type_name(v->value_type));
  }
  *to = v->value.v_utf8.str;
  if (**to && (*to)[0] != '.' && strlen(*to) == v->value.v_utf8.len) return true;
  return error_set(p->err, ERR_InvalidNamespace, "Invalid namespace specified: the %s of %s is '%s'", name, stage, *to);
}

bool stage_check_path(const bson_value_t *path, struct error *err) {
  return path_value_check(path, err) && path_check(path->value.v_utf8.str, err);
}

bool stages_make_documents(const bson_t *stages) {
  bson_iter_t it, stage;
  return doc_first(stages, &it) && BSON_ITER_HOLDS_DOCUMENT(&it) && bson_iter_recurse(&it, &stage) &&
         bson_iter_next(&stage) && strcmp(bson_iter_key(&stage), "$documents") == 0;
}

static bool has_operator(struct elements e, const char *const *names) {
  while (elements_next(&e)) {
    for (size_t i = 0; *elements_name(&e) == '$' && names[i]; i++) {
      if (!strcmp(elements_name(&e), names[i])) return true;
    }
    bool nests = e.data[e.at] == BSON_TYPE_DOCUMENT || e.data[e.at] == BSON_TYPE_ARRAY;
    if (nests && has_operator(elements_in(e.data + e.value, e.next - e.value), names)) return true;
  }
  return false;
}

bool stages_are_random(const bson_t *stages) {
  static const char *const names[] = {"$sample", "$sampleRate", "$rand", NULL};
  return has_operator(elements_of(stages), names);
}

bool stages_are_repeatable(const bson_t *stages) {
  static const char *const names[] = {"$function", "$accumulator", "$meta", NULL};
  return !stages_are_random(stages) && !has_operator(elements_of(stages), names);
}

const bson_t *stages_with_match(struct arena *a, const bson_t *stages, const bson_t *filter) {
  bson_t *all = arena_bson(a), stage;
  bson_concat(all, stages);
  struct bson_array list = bson_array_resume(all);
  bson_array_begin_doc(&list, &stage);
  BSON_APPEND_DOCUMENT(&stage, "$match", filter);
  bson_array_end_doc(&list, &stage);
  return all;
}

const bson_t *match_stages(struct arena *a, const bson_t *filter) {
  bson_t none = BSON_INITIALIZER;
  return stages_with_match(a, &none, filter);
}
