// Pipelines: what the caller takes over, running.
#include <string.h>

#include "common/query/match/match_internal.h"
#include "common/query/pipeline/pipeline_internal.h"
#include "common/query/variables.h"

// --- other collections ---

bool pipeline_reads_others(const struct pipeline *p) {
  return p->foreign;
}

void pipeline_set_host(struct pipeline *p, const struct pipeline_host *host) {
  p->host = host;
}

// --- what the caller takes over ---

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

static bool is_stage(const struct pipeline *p, size_t i, const char *name) {
  return i < p->n && strcmp(p->stages[i]->type->name, name) == 0;
}

const bson_t *pipeline_take_match(struct pipeline *p) {
  size_t from = p->first;
  while (is_stage(p, p->first, "$match")) p->first++;
  if (p->first == from + 1) {
    const bson_value_t *filter = &p->stages[from]->spec;
    return arena_bson_view(p->arena, filter->value.v_doc.data, filter->value.v_doc.data_len);
  }
  bson_t *all = arena_bson(p->arena), list;
  if (p->first == from) return all;
  bson_append_array_begin(all, "$and", -1, &list);
  for (size_t i = from; i < p->first; i++) {
    char text[16];
    const char *key;
    bson_uint32_to_string((uint32_t)(i - from), &key, text, sizeof text);
    doc_append_value(&list, key, &p->stages[i]->spec);
  }
  bson_append_array_end(all, &list);
  return all;
}

bool pipeline_leading_sort(const struct pipeline *p, const bson_t **sort, int64_t *limit) {
  const struct sort *s = p->first < p->n ? stage_sort_of(p->stages[p->first], limit) : NULL;
  if (s) *sort = sort_pattern(s);
  return s != NULL;
}

void pipeline_drop_leading_sort(struct pipeline *p) {
  int64_t limit;
  if (p->first < p->n && stage_sort_of(p->stages[p->first], &limit)) p->first++;
}

// --- running ---

void pipeline_start(struct pipeline *p, struct doc_source source) {
  p->source = source;
}

struct metadata *pipeline_metadata(const struct pipeline *p) {
  return p->vars->metadata;
}

struct budget *pipeline_budget(const struct pipeline *p) {
  return p->vars ? p->vars->budget : NULL;
}

const struct collation *pipeline_collation(const struct pipeline *p) {
  return p->vars ? p->vars->collation : NULL;
}

static bool pull_from(struct pipeline *p, size_t end, const bson_t **doc, struct error *err) {
  if (!budget_spend(pipeline_budget(p), 1, err)) return false;
  // Those that pass on what they get.
  while (end > p->first && (p->stages[end - 1]->absorbed || !p->stages[end - 1]->type->next)) end--;
  if (end > p->first) return p->stages[end - 1]->type->next(p->stages[end - 1], doc, err);
  *doc = NULL;
  return !p->source.next || p->source.next(p->source.ctx, doc, err);
}

bool stage_pull(struct stage *s, const bson_t **doc, struct error *err) {
  arena_reset(s->scratch);
  return pull_from(s->pipeline, s->at, doc, err);
}

bool pipeline_next(struct pipeline *p, const bson_t **doc, struct error *err) {
  return pull_from(p, p->n, doc, err);
}

bool stage_memory_exceeded(const struct stage *s, struct error *err) {
  return error_set(err, ERR_QueryExceededMemoryLimitNoDiskUseAllowed,
                   "Exceeded memory limit for %s, %d bytes, and spilling to disk is not supported", s->type->name,
                   PIPELINE_STAGE_MAX_BYTES);
}

// --- description ---

void pipeline_describe(const struct pipeline *p, bson_t *array) {
  for (size_t i = 0; i < p->n; i++) {
    const struct stage *s = p->stages[i];
    char text[16];
    const char *key;
    bson_t stage;
    bson_uint32_to_string((uint32_t)i, &key, text, sizeof text);
    bson_append_document_begin(array, key, -1, &stage);
    if (s->type->describe)
      s->type->describe(s, &stage);
    else
      doc_append_value(&stage, s->type->name, &s->spec);
    bson_append_document_end(array, &stage);
  }
}
