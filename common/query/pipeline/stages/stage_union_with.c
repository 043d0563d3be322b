// Implements $unionWith, which returns its input, followed by the results from another collection.
#include "common/bson/doc_array.h"
#include "common/query/pipeline/stages/foreign.h"
#include "common/query/type_names.h"

struct union_with {
  const char *collection; // NULL: the pipeline makes its own documents
  const bson_t *stages;
  const bson_t *projection; // selects the fields that later stages need; NULL = all
  bool source_ended, ended;
  struct foreign_read *read;
};

static void end_read(void *arg) {
  const struct stage *s = arg;
  struct union_with *u = s->state;
  if (u->read) stage_host(s)->end(u->read);
  u->read = NULL;
}

static bool take_options(struct stage_parser *p, struct union_with *u, const bson_value_t *spec) {
  for (bson_iter_t it = value_elements(spec); bson_iter_next(&it);) {
    const char *name = bson_iter_key(&it);
    const bson_value_t *v = bson_iter_value(&it);
    bool coll = strcmp(name, "coll") == 0;
    if (!coll && strcmp(name, "pipeline") != 0) {
      return error_set(p->err, ERR_IDLUnknownField, "BSON field '$unionWith.%s' is an unknown field.", name);
    }
    if (coll ? !value_is_string(v) : !value_is_array(v)) {
      return error_set(p->err, ERR_TypeMismatch,
                       "BSON field '$unionWith.%s' is the wrong type '%s', expected type '%s'", name,
                       type_name(v->value_type), coll ? "string" : "array");
    }
    if (!coll) {
      u->stages = arena_bson_view(p->arena, v->value.v_doc.data, v->value.v_doc.data_len);
    } else if (!stage_take_collection(p, "$unionWith", name, v, &u->collection)) {
      return false;
    }
  }
  return true;
}

static bool parse_union_with(struct stage_parser *p, struct stage *s, bool *added) {
  struct union_with *u = arena_zalloc(p->arena, sizeof *u);
  s->state = u;
  u->stages = arena_bson(p->arena);
  arena_on_free(p->arena, end_read, s);
  if (value_is_string(&s->spec)) return stage_take_collection(p, "$unionWith", "coll", &s->spec, &u->collection);
  if (!value_is_doc(&s->spec)) {
    return error_set(p->err, ERR_FailedToParse,
                     "the $unionWith stage specification must be an object or string, but found %s",
                     type_name(s->spec.value_type));
  }
  if (!take_options(p, u, &s->spec)) return false;
  if (!u->collection && !stages_make_documents(u->stages)) {
    return error_set(
        p->err, ERR_FailedToParse,
        "$unionWith stage without explicit collection must have a pipeline with $documents as first stage");
  }
  return stage_check_sub_pipeline(p, "$unionWith", u->stages, NULL);
}

void stage_union_restrict(struct stage *s, const bson_t *filter) {
  struct union_with *u = s->state;
  bson_t *spec = arena_bson(s->pipeline->arena);
  u->stages = stages_with_match(s->pipeline->arena, u->stages, filter);
  if (u->collection) BSON_APPEND_UTF8(spec, "coll", u->collection);
  BSON_APPEND_ARRAY(spec, "pipeline", u->stages);
  s->spec = value_doc(spec);
}

void stage_union_narrow(struct stage *s, const bson_t *projection) {
  struct union_with *u = s->state;
  // A view adds its own stages, so a long pipeline must not grow.
  u->projection = bson_count_keys(u->stages) < PIPELINE_MAX_STAGES / 2 ? projection : NULL;
}

static const bson_t *stages_to_run(const struct stage *s, const struct union_with *u) {
  struct arena *a = s->pipeline->arena;
  int kinds = metadata_asked(pipeline_metadata(s->pipeline));
  if (!kinds && !u->projection) return u->stages;
  bson_t *stages = arena_bson(a), *last = arena_bson(a);
  if (kinds)
    BSON_APPEND_INT32(last, STAGE_CARRY_METADATA, kinds);
  else
    BSON_APPEND_DOCUMENT(last, "$project", u->projection);
  bson_concat(stages, u->stages);
  struct bson_array list = bson_array_resume(stages);
  bson_array_add(&list, last);
  return stages;
}

[[nodiscard]] static bool next_union_with(struct stage *s, const bson_t **doc, struct error *err) {
  struct union_with *u = s->state;
  *doc = NULL;
  if (u->ended) return true;
  if (!u->source_ended) {
    if (!stage_pull(s, doc, err)) return false;
    if (*doc) return true;
    u->source_ended = true;
    const struct pipeline_host *host = stage_host(s);
    if (!host->open(host->ctx, u->collection, stages_to_run(s, u), stage_let(s), &u->read, err)) return false;
  }
  if (!stage_host(s)->next(u->read, doc, err)) return false;
  u->ended = !*doc;
  struct metadata *m = pipeline_metadata(s->pipeline);
  if (u->ended || !metadata_asked(m)) return true;
  arena_reset(s->scratch);
  *doc = metadata_take(m, s->scratch, *doc);
  return true;
}

const struct stage_type STAGES_UNION[] = {
    {"$unionWith", parse_union_with, next_union_with, .placement = PLACE_MERGER, .on_router = true, .foreign = true},
    {NULL},
};
