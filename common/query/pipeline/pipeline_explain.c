// A pipeline as explain shows it.
#include "common/query/pipeline/pipeline_explain.h"

#include <string.h>

#include "common/bson/doc_array.h"
#include "common/query/pipeline/pipeline_internal.h"
#include "common/query/projection_internal.h"

void pipeline_watch(struct pipeline *p) {
  p->watched = true;
  for (size_t i = 0; i < p->n; i++) {
    for (const struct facet *f = stage_facets_of(p->stages[i]); f; f = f->next) pipeline_watch(f->pipeline);
  }
}

struct stage_effort pipeline_source_effort(const struct pipeline *p) {
  return p->source_effort;
}

void stage_describe_spec(const char *name, const bson_value_t *spec, bson_t *out) {
  if (!strcmp(name, "$skip") || !strcmp(name, "$limit")) {
    BSON_APPEND_INT64(out, name, value_i64(spec));
  } else if (!strcmp(name, "$unwind") && spec->value_type == BSON_TYPE_UTF8) {
    BCON_APPEND(out, BCON_UTF8(name), "{", "path", BCON_UTF8(spec->value.v_utf8.str), "}");
  } else if (!strcmp(name, "$sample") && spec->value_type == BSON_TYPE_DOCUMENT) {
    const bson_t *options = VALUE_DOC(spec);
    BCON_APPEND(out, BCON_UTF8(name), "{", "size", BCON_INT64(doc_i64(options, "size", 0)), "}");
  } else {
    doc_append_value(out, name, spec);
  }
}

static void describe_facets(const struct stage *s, bson_t *out) {
  bson_t stages;
  bson_t *facets = DOC_BEGIN(out, s->type->name);
  for (const struct facet *f = stage_facets_of(s); f; f = f->next) {
    BSON_APPEND_ARRAY_BEGIN(facets, f->name, &stages);
    pipeline_describe(f->pipeline, &stages);
    bson_append_array_end(facets, &stages);
  }
  bson_append_document_end(out, facets);
}

static void describe_effort(const struct spill *spill, struct stage_effort effort, bson_t *out) {
  if (spill->who) {
    BSON_APPEND_BOOL(out, "usedDisk", spill->spills > 0);
    BSON_APPEND_INT64(out, "spills", spill->spills);
    BSON_APPEND_INT64(out, "spilledDataStorageSize", spill->bytes);
  }
  BSON_APPEND_INT64(out, "nReturned", effort.returned);
  BSON_APPEND_INT64(out, "executionTimeMillisEstimate", effort.micros / 1000);
}

void pipeline_describe(const struct pipeline *p, bson_t *array) {
  struct bson_array stages = {.bson = array};
  struct stage_effort effort = p->source_effort;
  for (size_t i = p->first; i < p->n; i++) {
    const struct stage *s = p->stages[i];
    bson_t *stage = BSON_ARRAY_BEGIN_DOC(&stages);
    if (stage_facets_of(s))
      describe_facets(s, stage);
    else if (s->type->describe)
      s->type->describe(s, stage);
    else
      stage_describe_spec(s->type->name, &s->spec, stage);
    // Any other stage passes its input on, so it reports the effort of the stage before it.
    if (s->type->next && !s->absorbed) effort = s->effort;
    if (p->watched) describe_effort(&s->spill, effort, stage);
    bson_array_end_doc(&stages, stage);
  }
}

bool pipeline_is_find(const struct pipeline *p, struct pipeline_as_find *out) {
  size_t i = p->first;
  *out = (struct pipeline_as_find){0};
  if (i < p->n && stage_is(p->stages[i], "$skip")) out->skip = value_i64(&p->stages[i++]->spec);
  if (i < p->n && stage_is(p->stages[i], "$limit")) out->limit = value_i64(&p->stages[i++]->spec);
  if (i < p->n && stage_is(p->stages[i], "$project")) {
    const struct projection *projection = stage_projection_of(p->stages[i++]);
    out->projection = projection->spec;
    out->simple = projection->simple;
  }
  return i == p->n && out->limit <= INT64_MAX - out->skip;
}
