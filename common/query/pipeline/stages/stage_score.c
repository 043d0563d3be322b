// Text scores on their way from shards to a router: one stage writes them into the documents, one takes them out again.
#include <string.h>

#include "common/query/pipeline/pipeline_internal.h"
#include "common/query/variables.h"

static bool next_carry(struct stage *s, const bson_t **doc, struct error *err) {
  if (!stage_pull(s, doc, err)) return false;
  if (!*doc) return true;
  const bson_value_t *score = &s->pipeline->vars->metadata->value[META_SCORE];
  if (value_is_missing(score)) return true;
  bson_t *out = arena_bson(s->scratch);
  bson_concat(out, *doc);
  doc_append_value(out, METADATA_FIELD, score);
  *doc = out;
  return true;
}

static bool parse_carry(struct stage_parser *p, struct stage *s, bool *added) {
  p->vars->metadata->asked[META_SCORE] = true;
  return true;
}

static bool parse_take(struct stage_parser *p, struct stage *s, bool *added) {
  p->vars->metadata->given[META_SCORE] = true;
  return true;
}

static bool next_take(struct stage *s, const bson_t **doc, struct error *err) {
  if (!stage_pull(s, doc, err)) return false;
  bson_value_t *score = &s->pipeline->vars->metadata->value[META_SCORE];
  *score = value_missing();
  if (!*doc || !doc_value(*doc, METADATA_FIELD, score)) return true;
  bson_t *out = arena_bson(s->scratch);
  bson_copy_to_excluding_noinit(*doc, out, METADATA_FIELD, NULL);
  *doc = out;
  return true;
}

const struct stage_type STAGES_SCORE[] = {
    {"$_internalCarryScore", parse_carry, next_carry, .placement = PLACE_SHARDS},
    {"$_internalTakeScore", parse_take, next_take, .placement = PLACE_MERGER},
    {NULL},
};
