// Parses the arguments of $merge and $out. The pipeline's caller performs the writes.
#include <string.h>

#include "common/query/pipeline/stages/foreign.h"
#include "common/query/pipeline/writing.h"
#include "common/query/time_series.h"
#include "common/query/transform.h"
#include "common/query/type_names.h"
#include "common/query/variables.h"

struct writing_let {
  const char *name;
  struct expression *value;
};

static bool wrong_type(struct stage_parser *p, const char *field, const bson_value_t *v, const char *expected) {
  return error_set(p->err, ERR_TypeMismatch, "BSON field '%s' is the wrong type '%s', expected type '%s'", field,
                   type_name(v->value_type), expected);
}

// --- the target ---

// Parses a target of the form {db, coll}.
static bool take_names(struct stage_parser *p, const char *stage, const bson_value_t *v, struct writing_stage *w) {
  for (bson_iter_t it = value_elements(v); bson_iter_next(&it);) {
    const char *name = bson_iter_key(&it), **to = strcmp(name, "db") == 0     ? &w->db
                                                  : strcmp(name, "coll") == 0 ? &w->collection
                                                                              : NULL;
    if (w->replaces && !strcmp(name, "timeseries")) continue;
    if (!to) return error_set(p->err, ERR_IDLUnknownField, "BSON field '%s.%s' is an unknown field.", stage, name);
    if (!BSON_ITER_HOLDS_UTF8(&it)) {
      return wrong_type(p, arena_printf(p->arena, "%s.%s", stage, name), bson_iter_value(&it), "string");
    }
    *to = bson_iter_utf8(&it, NULL);
  }
  return true;
}

static bool check_target(struct stage_parser *p, const char *stage, const struct writing_stage *w) {
  bool bad_db = w->db && (!*w->db || strpbrk(w->db, "/\\. \"$"));
  if (!bad_db && w->collection && *w->collection && w->collection[0] != '.' && !strchr(w->collection, '$')) return true;
  return error_set(p->err, ERR_InvalidNamespace, "Invalid %s target namespace, %s.%s", stage, w->db ? w->db : "",
                   w->collection ? w->collection : "");
}

// --- $merge ---

static bool take_on(struct stage_parser *p, struct writing_stage *w, const bson_value_t *v) {
  if (!value_is_string(v) && !value_is_array(v)) {
    return error_set(p->err, 51186, "$merge 'on' field  must be either a string or an array of strings, but found %s",
                     type_name(v->value_type));
  }
  size_t most = value_is_array(v) ? v->value.v_doc.data_len / 4 : 1;
  w->on = arena_alloc(p->arena, (most + 1) * sizeof *w->on);
  if (value_is_string(v)) {
    w->on[w->n_on++] = v->value.v_utf8.str;
    return stage_check_path(v, p->err);
  }
  for (bson_iter_t it = value_elements(v); bson_iter_next(&it);) {
    if (!BSON_ITER_HOLDS_UTF8(&it)) {
      return error_set(p->err, 51134, "$merge 'on' array elements must be strings, but found %s",
                       type_name(bson_iter_type(&it)));
    }
    const char *path = bson_iter_utf8(&it, NULL);
    if (!budget_check(p->vars->budget, p->err)) return false;
    for (size_t i = 0; i < w->n_on; i++) {
      if (strcmp(w->on[i], path) == 0) return error_set(p->err, 31465, "Found a duplicate field '%s'", path);
    }
    w->on[w->n_on++] = path;
    if (!stage_check_path(bson_iter_value(&it), p->err)) return false;
  }
  return w->n_on || error_set(p->err, 51187, "If explicitly specifying $merge 'on', must include at least one field");
}

// Sets *chosen to the index of the string in `names`, which ends with NULL.
static bool take_mode(struct stage_parser *p, const char *field, const bson_value_t *v, const char *const *names,
                      unsigned *chosen) {
  for (*chosen = 0; names[*chosen]; (*chosen)++) {
    if (value_equals_text(v, names[*chosen])) return true;
  }
  return error_set(p->err, ERR_BadValue, "Enumeration value '%s' for field '$merge.%s' is not a valid value.",
                   v->value.v_utf8.str, field);
}

static bool take_matched(struct stage_parser *p, struct writing_stage *w, const bson_value_t *v) {
  static const char *const names[] = {"merge", "replace", "keepExisting", "fail", NULL};
  unsigned mode;
  if (value_is_array(v)) {
    w->matched = MATCHED_PIPELINE;
    w->update = arena_bson_view(p->arena, v->value.v_doc.data, v->value.v_doc.data_len);
    return true;
  }
  if (!value_is_string(v)) {
    return error_set(p->err, 51191, "$merge 'whenMatched' field  must be either a string or an array, but found %s",
                     type_name(v->value_type));
  }
  if (!take_mode(p, "whenMatched", v, names, &mode)) return false;
  w->matched = (enum merge_matched)mode;
  return true;
}

static bool take_missing(struct stage_parser *p, struct writing_stage *w, const bson_value_t *v) {
  static const char *const names[] = {"insert", "discard", "fail", NULL};
  unsigned mode;
  if (!value_is_string(v)) return wrong_type(p, "$merge.whenNotMatched", v, "string");
  if (!take_mode(p, "whenNotMatched", v, names, &mode)) return false;
  w->missing = (enum merge_missing)mode;
  return true;
}

static bool take_into(struct stage_parser *p, struct writing_stage *w, const bson_value_t *v) {
  if (value_is_doc(v)) {
    if (!take_names(p, "$merge.into", v, w)) return false;
    return (w->collection && *w->collection) ||
           error_set(p->err, 5786801, "$merge 'into' field must specify a 'coll' that is not empty, null or undefined");
  }
  if (value_is_string(v)) {
    w->collection = v->value.v_utf8.str;
    return true;
  }
  return error_set(p->err, 51178, "$merge 'into' field  must be either a string or an object, but found %s",
                   type_name(v->value_type));
}

static bool take_let(struct stage_parser *p, struct writing_stage *w, const bson_value_t *v) {
  const bson_t *names = VALUE_DOC(v);
  if (!variables_new(p->arena, names, 0, p->err)) return false;
  w->let = arena_alloc(p->arena, (bson_count_keys(names) + 1) * sizeof *w->let);
  for (bson_iter_t it = value_elements(v); bson_iter_next(&it);) {
    const char *name = bson_iter_key(&it);
    if (strcmp(name, "new") == 0) {
      if (value_equals_text(bson_iter_value(&it), "$$ROOT")) continue; // this is the default of `new`
      return error_set(p->err, 51273,
                       "'let' may not define a value for the reserved 'new' variable other than '$$ROOT'");
    }
    struct expression *e = expression_parse(p->arena, bson_iter_value(&it), p->vars, p->err);
    if (!e) return false;
    w->let[w->n_let++] = (struct writing_let){arena_strdup(p->arena, name), e};
  }
  return true;
}

// Validates the update pipeline of whenMatched by parsing its stages with the variables that they will see.
static bool check_update(struct stage_parser *p, const struct writing_stage *w) {
  bson_t *names = arena_bson(p->arena);
  bson_append_null(names, "new", -1);
  for (size_t i = 0; i < w->n_let; i++) bson_append_null(names, w->let[i].name, -1);
  if (p->vars->let) bson_concat(names, p->vars->let);
  struct variables *vars = variables_new(p->arena, names, 0, p->err);
  if (!vars) return false;
  vars->names_only = true;
  variables_spend_from(vars, p->vars->budget);
  bson_iter_t stage;
  for (bson_iter_t it = doc_iter(w->update); bson_iter_next(&it);) {
    if (!BSON_ITER_HOLDS_DOCUMENT(&it)) {
      return error_set(p->err, ERR_TypeMismatch, "Each element of the 'pipeline' array must be an object");
    }
    if (!bson_iter_recurse(&it, &stage) || !bson_iter_next(&stage)) {
      return error_set(p->err, 40323, "A pipeline stage specification object must contain exactly one field.");
    }
    const char *name = bson_iter_key(&stage);
    if (!transform_is_stage(name)) {
      return error_set(p->err, ERR_InvalidOptions, "%s is not allowed to be used within an update", name);
    }
    if (!transform_parse(p->arena, name, bson_iter_value(&stage), vars, p->err)) return false;
  }
  return true;
}

static bool check_modes(struct stage_parser *p, const struct writing_stage *w, bool has_let) {
  static const char *const matched[] = {"merge", "replace", "keepExisting", "fail", "pipeline"};
  static const char *const missing[] = {"insert", "discard", "fail"};
  if (has_let && w->matched != MATCHED_PIPELINE) {
    return error_set(p->err, 51199, "Cannot use 'let' variables with 'whenMatched: %s' mode", matched[w->matched]);
  }
  bool odd = (w->matched == MATCHED_KEEP || w->matched == MATCHED_FAIL) && w->missing != MISSING_INSERT;
  return !odd || error_set(p->err, 51181,
                           "Combination of $merge modes 'whenMatched: %s' and 'whenNotMatched: %s' is not supported",
                           matched[w->matched], missing[w->missing]);
}

static bool take_merge_options(struct stage_parser *p, struct writing_stage *w, const bson_value_t *spec) {
  bool has_into = false, has_let = false;
  for (bson_iter_t it = value_elements(spec); bson_iter_next(&it);) {
    const char *name = bson_iter_key(&it);
    const bson_value_t *v = bson_iter_value(&it);
    bool ok;
    if (strcmp(name, "into") == 0) {
      ok = has_into = take_into(p, w, v);
    } else if (strcmp(name, "on") == 0) {
      ok = take_on(p, w, v);
    } else if (strcmp(name, "whenMatched") == 0) {
      ok = take_matched(p, w, v);
    } else if (strcmp(name, "whenNotMatched") == 0) {
      ok = value_is_nullish(v) || take_missing(p, w, v);
    } else if (strcmp(name, "let") == 0) {
      has_let = !value_is_nullish(v);
      ok = !has_let || (value_is_doc(v) ? take_let(p, w, v) : wrong_type(p, "$merge.let", v, "object"));
    } else {
      ok = error_set(p->err, ERR_IDLUnknownField, "BSON field '$merge.%s' is an unknown field.", name);
    }
    if (!ok) return false;
  }
  if (!has_into) {
    return error_set(p->err, ERR_IDLFailedToParse, "BSON field '$merge.into' is missing but a required field");
  }
  return check_modes(p, w, has_let) && (w->matched != MATCHED_PIPELINE || check_update(p, w));
}

static bool parse_merge(struct stage_parser *p, struct stage *s, bool *added) {
  struct writing_stage *w = arena_zalloc(p->arena, sizeof *w);
  s->state = w;
  if (value_is_string(&s->spec)) {
    w->collection = s->spec.value.v_utf8.str;
  } else if (!value_is_doc(&s->spec)) {
    return error_set(p->err, ERR_TypeMismatch, "$merge requires a string or object argument, but found %s",
                     type_name(s->spec.value_type));
  } else if (!take_merge_options(p, w, &s->spec)) {
    return false;
  }
  return check_target(p, "$merge", w);
}

// --- $out ---

static bool take_out_names(struct stage_parser *p, struct writing_stage *w, const bson_value_t *v) {
  const bson_t *spec = VALUE_DOC(v);
  if (!take_names(p, "$out", v, w) || !time_series_parse(p->arena, "$out", spec, &w->time_series, p->err)) return false;
  return (w->collection && w->db) ||
         error_set(p->err, ERR_IDLFailedToParse, "BSON field '$out.%s' is missing but a required field",
                   w->collection ? "db" : "coll");
}

static bool parse_out(struct stage_parser *p, struct stage *s, bool *added) {
  struct writing_stage *w = arena_zalloc(p->arena, sizeof *w);
  s->state = w;
  w->replaces = true;
  if (value_is_string(&s->spec)) {
    w->collection = s->spec.value.v_utf8.str;
  } else if (!value_is_doc(&s->spec)) {
    return error_set(p->err, 16990, "$out only supports a string or object argument, but found %s",
                     type_name(s->spec.value_type));
  } else if (!take_out_names(p, w, &s->spec)) {
    return false;
  }
  return check_target(p, "$out", w);
}

// --- for the code that performs the writes ---

const struct writing_stage *pipeline_writes(const struct pipeline *p) {
  return p->n > 0 && p->stages[p->n - 1]->type->writes ? p->stages[p->n - 1]->state : NULL;
}

bool writing_variables(const struct writing_stage *w, struct arena *scratch, const bson_t *doc, bson_t *to,
                       struct error *err) {
  bson_value_t v = value_doc(doc);
  doc_append_value(to, "new", &v);
  for (size_t i = 0; i < w->n_let; i++) {
    if (!expression_eval(w->let[i].value, scratch, doc, &v, err)) return false;
    // As in MongoDB, a variable whose value is missing is omitted, and an update that uses it fails.
    if (!value_is_missing(&v)) doc_append_value(to, w->let[i].name, &v);
  }
  return true;
}

const struct stage_type STAGES_WRITING[] = {
    {"$out", parse_out, .placement = PLACE_MERGER, .writes = true},
    {"$merge", parse_merge, .placement = PLACE_MERGER, .writes = true},
    {NULL},
};
