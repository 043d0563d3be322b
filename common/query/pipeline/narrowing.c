// Reduces and restores the documents of a running pipeline. See narrowing.h.
#include "common/query/pipeline/narrowing.h"

#include "common/base/tunables.h"
#include "common/bson/field_subset.h"

const bson_t *narrowing_input(struct stage *s, const bson_t *doc) {
  struct stage_fields *f = &s->fields;
  f->original = NULL;
  if (doc->len < tunables.narrow_from_bytes) return doc;
  if (f->needed) return field_subset_copy(f->needed, s->scratch, doc);
  // The projections of the run must see a field that is too deep, so that they reject it.
  if (!f->depth_is_checked && !doc_nests_within(bson_get_data(doc), doc->len, DOC_MAX_RESULT_DEPTH)) return doc;
  f->original = doc;
  return field_subset_hide_others(f->visible, s->scratch, doc);
}

const bson_t *narrowing_passed_on(struct stage *s, const bson_t *doc) {
  return s->fields.passed_on && doc->len >= tunables.narrow_from_bytes
             ? field_subset_copy(s->fields.passed_on, s->scratch, doc)
             : doc;
}

const bson_t *narrowing_restore(struct stage *s, const bson_t *doc) {
  const bson_t *original = s->fields.run_start ? s->fields.run_start->fields.original : NULL;
  return original ? field_subset_restore(s->scratch, doc, original) : doc;
}
