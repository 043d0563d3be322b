// Implements $facet, which runs several pipelines over the same documents and returns their results as the arrays of
// one document.
//
// If the stage is split, each shard runs $_internalFacetParts, which returns each result of its pipelines as {number:
// result}. On the router, $_internalFacetMerge passes each result to the pipeline with that number.
#include <string.h>

#include "common/bson/doc_array.h"
#include "common/query/pipeline/pipeline_internal.h"
#include "common/query/spill/column.h"

// The limit of all facets' results together. A later stage can reduce them to the size of a document.
enum { RESULT_MAX_BYTES = 100 * 1024 * 1024 };

struct facet_stage {
  struct facet *first;
  struct columns *kept;
  struct column *docs;      // all input documents; NULL: not read yet
  struct column *described; // their metadata; NULL: none is asked for
  size_t at;                // the position in `docs` of the facet that is running
  const struct facet *reading;
  bool merging;
  bson_t current;
};

static bool parse_facet(struct stage_parser *p, struct stage *s, bool *added) {
  struct facet_stage *f = arena_zalloc(p->arena, sizeof *f);
  struct facet **last = &f->first;
  bson_iter_t it;
  s->state = f;
  f->merging = stage_is(s, "$_internalFacetMerge");
  if (!value_is_doc(&s->spec) || !value_iter(&s->spec, &it) || s->spec.value.v_doc.data_len <= 5) {
    return error_set(p->err, 40169, "the $facet specification must be a non-empty object");
  }
  for (size_t i = 0; bson_iter_next(&it); i++) {
    const char *name = bson_iter_key(&it);
    if (!BSON_ITER_HOLDS_ARRAY(&it)) {
      return error_set(p->err, 40170, "arguments to $facet must be arrays, %s is not", name);
    }
    if (name[0] == '$' || strchr(name, '.')) {
      return error_set(p->err, 40170, "the name of a facet may not begin with '$' or contain '.': %s", name);
    }
    if (!budget_check(pipeline_budget(p->pipeline), p->err)) return false;
    const bson_t *stages = ITER_DOC(&it);
    struct stage_parser inner = *p;
    inner.inside_facet = true;
    struct facet *one = arena_zalloc(p->arena, sizeof *one);
    one->name = arena_strdup(p->arena, name);
    one->number = arena_printf(p->arena, "%zu", i);
    one->pipeline = pipeline_parse_stages(&inner, stages);
    if (!one->pipeline) return false;
    *last = one;
    last = &one->next;
  }
  return true;
}

[[nodiscard]] static bool keep_all(struct stage *s, struct facet_stage *f, struct error *err) {
  const bson_t *doc;
  f->kept = columns_new(s->pipeline->arena, stage_spill(s, SPILL_GROUP));
  f->docs = column_new(f->kept);
  const struct metadata *m = pipeline_metadata(s->pipeline);
  if (metadata_asked(m)) f->described = column_new(f->kept);
  for (;;) {
    if (!stage_pull(s, &doc, err)) return false;
    if (!doc) return true;
    if (!column_add(f->docs, value_doc(doc)) ||
        (f->described && !column_add(f->described, value_doc(metadata_written(m, s->scratch)))))
      return columns_ok(f->kept, err);
  }
}

[[nodiscard]] static bool next_kept(void *ctx, const bson_t **doc, struct error *err) {
  struct facet_stage *f = ctx;
  for (*doc = NULL; !*doc && f->at < column_length(f->docs); f->at++) {
    bson_t tagged, metadata;
    if (f->described)
      metadata_read(pipeline_metadata(f->reading->pipeline), column_doc(f->described, f->at, &metadata));
    column_doc(f->docs, f->at, f->merging ? &tagged : &f->current);
    if (!columns_ok(f->kept, err)) return false;
    if (!f->merging || doc_doc(&tagged, f->reading->number, &f->current)) *doc = &f->current;
  }
  return true;
}

static void begin_facet(struct facet_stage *f, const struct facet *one) {
  f->reading = one;
  f->at = 0;
  if (one) pipeline_start(one->pipeline, (struct doc_source){next_kept, f});
}

[[nodiscard]] static bool run_facet(struct facet_stage *f, const struct facet *one, bson_t *out, struct error *err) {
  const bson_t *doc;
  bool ok = true;
  size_t earlier = out->len;
  begin_facet(f, one);
  struct bson_array list = BSON_ARRAY_BEGIN(out, one->name);
  while ((ok = pipeline_next(one->pipeline, &doc, err)) && doc) {
    if (earlier + list.bson->len + doc->len > RESULT_MAX_BYTES) {
      ok =
          error_set(err, 4031700, "the document constructed by $facet exceeds the limit of %d bytes", RESULT_MAX_BYTES);
      break;
    }
    bson_array_add(&list, doc);
  }
  bson_array_end(out, &list);
  return ok;
}

[[nodiscard]] static bool next_facet(struct stage *s, const bson_t **doc, struct error *err) {
  struct facet_stage *f = s->state;
  *doc = NULL;
  if (f->docs) return true;
  if (!keep_all(s, f, err)) return false;
  arena_reset(s->scratch);
  bson_t *out = arena_bson(s->scratch);
  for (const struct facet *one = f->first; one; one = one->next) {
    if (!run_facet(f, one, out, err)) return false;
  }
  if (f->described) metadata_forget(pipeline_metadata(s->pipeline));
  *doc = out;
  return true;
}

[[nodiscard]] static bool next_part(struct stage *s, const bson_t **doc, struct error *err) {
  struct facet_stage *f = s->state;
  if (!f->docs) {
    if (!keep_all(s, f, err)) return false;
    begin_facet(f, f->first);
  }
  for (*doc = NULL; f->reading; begin_facet(f, f->reading->next)) {
    if (!pipeline_next(f->reading->pipeline, doc, err)) return false;
    if (!*doc) continue;
    arena_reset(s->scratch);
    bson_t *tagged = doc_of_doc(s->scratch, f->reading->number, *doc);
    *doc = tagged;
    break;
  }
  return true;
}

const struct facet *stage_facets_of(const struct stage *s) {
  return s->type->parse == parse_facet ? ((const struct facet_stage *)s->state)->first : NULL;
}

const struct stage_type STAGES_FACET[] = {
    {"$facet", parse_facet, next_facet, .placement = PLACE_FACET, .on_router = true},
    {"$_internalFacetParts", parse_facet, next_part, .placement = PLACE_FACET},
    {"$_internalFacetMerge", parse_facet, next_facet, .placement = PLACE_FACET, .on_router = true},
    {NULL},
};
