// The first and last stages of a pipeline, which the caller executes or may take over.
#include "common/bson/doc_array.h"
#include "common/query/pipeline/pipeline_internal.h"
#include "common/query/projection_internal.h"
#include "common/query/transform.h"

const char *pipeline_initial_stage(const struct pipeline *p, bson_value_t *argument) {
  if (p->n == 0 || !p->stages[0]->type->initial) return NULL;
  if (argument) *argument = p->stages[0]->spec;
  return p->stages[0]->type->name;
}

const char *pipeline_writing_stage(const struct pipeline *p, bson_value_t *argument) {
  if (p->n == 0 || !p->stages[p->n - 1]->type->writes) return NULL;
  if (argument) *argument = p->stages[p->n - 1]->spec;
  return p->stages[p->n - 1]->type->name;
}

const bson_t *pipeline_take_match(struct pipeline *p) {
  size_t from = p->first;
  while (p->first < p->n && stage_is(p->stages[p->first], "$match")) p->first++;
  if (p->first == from + 1) {
    const bson_value_t *filter = &p->stages[from]->spec;
    return arena_bson_view(p->arena, filter->value.v_doc.data, filter->value.v_doc.data_len);
  }
  bson_t *all = arena_bson(p->arena);
  if (p->first == from) return all;
  struct bson_array list = BSON_ARRAY_BEGIN(all, "$and");
  for (size_t i = from; i < p->first; i++) bson_array_add_value(&list, p->stages[i]->spec);
  bson_array_end(all, &list);
  return all;
}

bool pipeline_leading_sort(const struct pipeline *p, const bson_t **sort, int64_t *limit) {
  const struct sort *s = p->first < p->n ? stage_sort_of(p->stages[p->first], limit) : NULL;
  if (s) *sort = sort_pattern(s);
  return s != NULL;
}

const bson_t *pipeline_drop_leading_sort(struct pipeline *p) {
  const struct stage *s = p->stages[p->first++];
  return s->narrow ? transform_projection(s->narrow)->spec : NULL;
}
