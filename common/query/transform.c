// The stages that transform each document. See transform.h.
#include "common/query/transform.h"

#include <string.h>

#include "common/query/projection_internal.h"
#include "common/query/type_names.h"
#include "common/query/values.h"

struct transform {
  const struct projection *projection; // NULL if `root` is set
  const struct expression *root;       // computes the replacement document
  const char *stage;
};

[[nodiscard]] static bool needs_document(const char *stage, const bson_value_t *spec, int code, struct error *err) {
  if (value_is_doc(spec)) return true;
  return error_set(err, code, "%s specification stage must be an object, got %s", stage, type_name(spec->value_type));
}

typedef bool parse_stage(struct arena *a, struct transform *t, const bson_value_t *spec, struct variables *vars,
                         struct error *err);

[[nodiscard]] static bool parse_project(struct arena *a, struct transform *t, const bson_value_t *spec,
                                        struct variables *vars, struct error *err) {
  if (!value_is_doc(spec)) return error_set(err, 15969, "$project specification must be an object");
  const bson_t *doc = VALUE_DOC(spec);
  t->projection = projection_parse_stage(a, doc, vars, err);
  return t->projection || (err && err->code == 51272 ? false : error_prefix(err, "Invalid $project"));
}

[[nodiscard]] static bool parse_add(struct arena *a, struct transform *t, const bson_value_t *spec,
                                    struct variables *vars, struct error *err) {
  if (!needs_document(t->stage, spec, 40272, err)) return false;
  const bson_t *doc = VALUE_DOC(spec);
  t->projection = projection_parse_add(a, doc, vars, err);
  return t->projection || error_prefix(err, "Invalid %s", t->stage);
}

[[nodiscard]] static bool parse_unset(struct arena *a, struct transform *t, const bson_value_t *spec,
                                      struct variables *vars, struct error *err) {
  t->projection = projection_parse_unset(a, spec, vars, err);
  return t->projection || error_prefix(err, "Invalid $unset");
}

[[nodiscard]] static bool parse_replace_with(struct arena *a, struct transform *t, const bson_value_t *spec,
                                             struct variables *vars, struct error *err) {
  t->root = expression_parse(a, spec, vars, err);
  return t->root != NULL;
}

[[nodiscard]] static bool parse_replace_root(struct arena *a, struct transform *t, const bson_value_t *spec,
                                             struct variables *vars, struct error *err) {
  bson_iter_t it;
  if (!needs_document("$replaceRoot", spec, 40229, err)) return false;
  if (!value_iter(spec, &it) || !bson_iter_next(&it)) {
    return error_set(err, ERR_IDLFailedToParse, "BSON field '$replaceRoot.newRoot' is missing but a required field");
  }
  if (strcmp(bson_iter_key(&it), "newRoot") != 0) {
    return error_set(err, ERR_IDLUnknownField, "BSON field '$replaceRoot.%s' is an unknown field.", bson_iter_key(&it));
  }
  return parse_replace_with(a, t, bson_iter_value(&it), vars, err);
}

static const struct {
  const char *name;
  parse_stage *parse;
} STAGES[] = {
    {"$project", parse_project},
    {"$addFields", parse_add},
    {"$set", parse_add},
    {"$unset", parse_unset},
    {"$replaceRoot", parse_replace_root},
    {"$replaceWith", parse_replace_with},
};
enum { STAGE_COUNT = sizeof STAGES / sizeof *STAGES };

static size_t find_stage(const char *name) {
  size_t i = 0;
  while (i < STAGE_COUNT && strcmp(STAGES[i].name, name) != 0) i++;
  return i;
}

bool transform_is_stage(const char *name) {
  return find_stage(name) < STAGE_COUNT;
}

struct transform *transform_parse(struct arena *a, const char *stage, const bson_value_t *spec, struct variables *vars,
                                  struct error *err) {
  size_t i = find_stage(stage);
  if (i == STAGE_COUNT) return error_null(err, 40324, "Unrecognized pipeline stage name: '%s'", stage);
  struct transform *t = arena_zalloc(a, sizeof *t);
  t->stage = STAGES[i].name;
  return STAGES[i].parse(a, t, spec, vars, err) ? t : NULL;
}

const struct projection *transform_projection(const struct transform *t) {
  return t->projection;
}

[[nodiscard]] static bool replace_root(const struct transform *t, struct arena *scratch, const bson_t *doc,
                                       const bson_t **out, struct error *err) {
  bson_value_t v;
  if (!expression_eval(t->root, scratch, doc, &v, err)) return false;
  if (!value_is_doc(&v)) {
    return error_set(err, 40228,
                     "'newRoot' expression must evaluate to an object, but resulting value was: %s. Type of resulting "
                     "value: '%s'. Input document: %s",
                     value_is_missing(&v) ? "MISSING" : value_text(scratch, &v), type_name(v.value_type),
                     doc_text(scratch, doc));
  }
  *out = arena_bson_view(scratch, v.value.v_doc.data, v.value.v_doc.data_len);
  return true;
}

bool transform_apply(const struct transform *t, struct arena *scratch, const bson_t *doc, const bson_t **out,
                     struct error *err) {
  return transform_apply_part(t, scratch, doc, doc, false, out, err);
}

bool transform_apply_part(const struct transform *t, struct arena *scratch, const bson_t *doc, const bson_t *passed_on,
                          bool depth_is_checked, const bson_t **out, struct error *err) {
  bool too_deep = false, checks_changes = depth_is_checked && t->projection;
  if (t->projection
          ? !projection_build(t->projection, scratch, doc, passed_on, out, checks_changes ? &too_deep : NULL, err)
          : !replace_root(t, scratch, doc, out, err))
    return false;
  if (!checks_changes) too_deep = !doc_nests_within(bson_get_data(*out), (*out)->len, DOC_MAX_RESULT_DEPTH);
  return !too_deep || error_set(err, ERR_Overflow,
                                "cannot convert document to BSON because it exceeds the limit of %d levels of nesting",
                                DOC_MAX_DEPTH);
}
