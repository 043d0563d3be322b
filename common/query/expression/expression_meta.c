// Implements $meta, which reads the metadata that the query has computed for the document.
#include "common/query/expression/expression_families.h"
#include "common/query/variables.h"

static const struct {
  const char *name;
  enum metadata_kind kind;
  const char *text;
} KINDS[META_KINDS] = {
    {"textScore", META_SCORE, "text score"},        {"geoNearDistance", META_DISTANCE, "$geoNear distance"},
    {"geoNearPoint", META_PLACE, "$geoNear point"}, {"sortKey", META_SORT_KEY, "sort key"},
    {"indexKey", META_INDEX_KEY, "index key"},
};

// MongoDB's other kinds of metadata. They are rejected as unsupported, so that the error does not suggest a typo.
static const char *const MISSING[] = {
    "randVal",
    "recordId",
    "score",
    "scoreDetails",
    "searchScore",
    "searchScoreDetails",
    "searchHighlights",
    "searchSequenceToken",
    "vectorSearchScore",
};

static bool parse_meta(struct expr_parser *p, struct expression *e, const bson_value_t *spec) {
  if (!value_is_string(spec)) return error_set(p->err, 17307, "$meta only supports string arguments");
  struct metadata *m = p->vars->metadata;
  for (size_t i = 0; i < META_KINDS; i++) {
    if (!value_equals_text(spec, KINDS[i].name)) continue;
    if (!expr_check_document(p)) return false;
    if (!m->given[i] && i == META_SORT_KEY)
      return error_set(p->err, ERR_BadValue, "cannot use sortKey $meta projection without a sort");
    if (!m->given[i])
      return error_set(p->err, 40218, "query requires %s metadata, but it is not available", KINDS[i].text);
    m->asked[i] = true;
    e->extra = &m->value[i];
    return true;
  }
  for (size_t i = 0; i < sizeof MISSING / sizeof *MISSING; i++) {
    if (value_equals_text(spec, MISSING[i]))
      return error_set(p->err, ERR_CommandNotSupported, "$meta: '%s' is not supported", MISSING[i]);
  }
  return error_set(p->err, 17308, "Unsupported $meta field: %s", spec->value.v_utf8.str);
}

static bool eval_meta(const struct expression *e, struct evaluation *v, bson_value_t *out) {
  *out = *(const bson_value_t *)e->extra;
  return true;
}

const struct expr_operator EXPR_META[] = {
    {"$meta", .eval = eval_meta, .parse = parse_meta, .volatile_value = true},
    {NULL},
};
