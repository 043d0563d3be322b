// The stages that transfer metadata from one pipeline to another, such as from the shards to a router. One stage writes
// the metadata into the documents, and the other extracts them again. Their argument selects the kinds, with the bits
// of metadata_asked().
#include "common/query/pipeline/pipeline_internal.h"

static void mark_kinds(const struct stage *s, bool *marks) {
  uint64_t kinds = value_is_number(&s->spec) ? (uint64_t)value_i64(&s->spec) : 0;
  for (size_t i = 0; i < META_KINDS; i++) marks[i] |= (kinds >> i & 1) != 0;
}

static bool parse_carry(struct stage_parser *p, struct stage *s, bool *added) {
  mark_kinds(s, pipeline_metadata(s->pipeline)->asked);
  return true;
}

[[nodiscard]] static bool next_carry(struct stage *s, const bson_t **doc, struct error *err) {
  if (!stage_pull(s, doc, err)) return false;
  if (!*doc) return true;
  bson_t *out = doc_clone(s->scratch, *doc);
  metadata_write(pipeline_metadata(s->pipeline), out);
  *doc = out;
  return true;
}

static bool parse_take(struct stage_parser *p, struct stage *s, bool *added) {
  mark_kinds(s, pipeline_metadata(s->pipeline)->given);
  return true;
}

[[nodiscard]] static bool next_take(struct stage *s, const bson_t **doc, struct error *err) {
  if (!stage_pull(s, doc, err)) return false;
  if (*doc) *doc = metadata_take(pipeline_metadata(s->pipeline), s->scratch, *doc);
  return true;
}

const struct stage_type STAGES_METADATA[] = {
    {STAGE_CARRY_METADATA, parse_carry, next_carry, .placement = PLACE_SHARDS},
    {STAGE_TAKE_METADATA, parse_take, next_take, .placement = PLACE_MERGER},
    {NULL},
};
