// Parses updates: operators, replacements, pipelines, array filters.
#include <string.h>

#include "common/base/arena_map.h"
#include "common/query/match/match_internal.h"
#include "common/query/pipeline/pipeline.h"
#include "common/query/transform.h"
#include "common/query/type_names.h"
#include "common/query/update/update_internal.h"
#include "common/query/variables.h"

enum { PIPELINE_MAX_STAGES = 1000 };

// --- operators ---

static const struct update_operator *find_in(const struct update_operator *table, const char *name) {
  for (; table->name; table++) {
    if (strcmp(table->name, name) == 0) return table;
  }
  return NULL;
}

const struct update_operator *update_operator_find(const char *name) {
  const struct update_operator *op = find_in(UPDATE_FIELD_OPERATORS, name);
  return op ? op : find_in(UPDATE_ARRAY_OPERATORS, name);
}

static bool parse_operator(struct update_parser *p, const struct update_operator *op, const bson_value_t *fields) {
  if (!value_is_doc(fields)) {
    return error_set(p->err, ERR_FailedToParse,
                     "Modifiers operate on fields but we found type %s instead. For example: "
                     "{$mod: {<field>: ...}} not {%s: %s}",
                     type_name(fields->value_type), op->name, value_text(p->arena, fields));
  }
  for (bson_iter_t it = value_elements(fields); bson_iter_next(&it);) {
    struct update_leaf *l = arena_zalloc(p->arena, sizeof *l);
    l->op = op;
    l->path = arena_strdup(p->arena, bson_iter_key(&it));
    l->value = *bson_iter_value(&it);
    l->collation = p->options ? p->options->collation : NULL;
    if (op->parse && !op->parse(p, l)) return false;
    if (!update_tree_leaf(p, l->path, l)) return false;
  }
  return true;
}

static bool update_parse_operators(struct update_parser *p, const bson_t *u) {
  for (bson_iter_t it = doc_iter(u); bson_iter_next(&it);) {
    const char *name = bson_iter_key(&it);
    const struct update_operator *op = update_operator_find(name);
    if (!op) {
      return error_set(p->err, ERR_FailedToParse,
                       "Unknown modifier: %s. Expected a valid update modifier or pipeline-style "
                       "update specified as an array",
                       name);
    }
    if (!parse_operator(p, op, bson_iter_value(&it))) return false;
  }
  return true;
}

// --- array filters ---

// Finds the first component of the paths in an array filter, which must be the same for all of them. Otherwise returns
// false, and *other is the differing name.
static bool common_name(struct arena *a, const struct match_node *n, const char **name, const char **other) {
  if (n->path && n->kind != MATCH_NOT) {
    const char *first = arena_strndup(a, n->path, strcspn(n->path, "."));
    *other = first;
    if (*name && strcmp(*name, first) != 0) return false;
    *name = first;
    return true; // the paths below an $elemMatch are relative to its elements
  }
  for (size_t i = 0; i < n->n; i++) {
    if (!common_name(a, n->children[i], name, other)) return false;
  }
  return true;
}

static bool is_identifier(const char *s) {
  if (!(s[0] >= 'a' && s[0] <= 'z')) return false;
  for (; *s; s++) {
    if (!((*s >= 'a' && *s <= 'z') || (*s >= 'A' && *s <= 'Z') || (*s >= '0' && *s <= '9'))) return false;
  }
  return true;
}

static bool parse_filter(struct update_parser *p, const bson_value_t *v, struct array_filter *out) {
  if (!value_is_doc(v)) {
    return error_set(p->err, ERR_TypeMismatch,
                     "BSON field 'update.updates.arrayFilters' is the wrong type '%s', expected "
                     "type 'object'",
                     type_name(v->value_type));
  }
  const bson_t *filter = VALUE_DOC(v);
  if (bson_empty(filter)) {
    return error_set(p->err, ERR_FailedToParse,
                     "Cannot use an expression without a top-level field name in arrayFilters");
  }
  out->match = match_parse_without_where(p->arena, filter, p->options, p->err);
  if (!out->match) return error_prefix(p->err, "Error parsing array filter");
  const char *other;
  if (!common_name(p->arena, out->match->root, &out->name, &other)) {
    return error_set(p->err, ERR_FailedToParse,
                     "Error parsing array filter :: caused by :: Expected a single top-level "
                     "field name, found '%s' and '%s'",
                     out->name, other);
  }
  if (!out->name) {
    return error_set(p->err, ERR_FailedToParse,
                     "Cannot use an expression without a top-level field name in arrayFilters");
  }
  if (!is_identifier(out->name)) {
    return error_set(p->err, ERR_BadValue,
                     "Error parsing array filter :: caused by :: The top-level field name must be an "
                     "alphanumeric string beginning with a lowercase letter, found '%s'",
                     out->name);
  }
  return !map_puts(p->filters_by_name, out->name, out) ||
         error_set(p->err, ERR_FailedToParse, "Found multiple array filters with the same top-level field name %s",
                   out->name);
}

static bool parse_filters(struct update_parser *p, const bson_t *filters) {
  bson_iter_t it;
  if (!filters || !bson_iter_init(&it, filters)) return true;
  p->filters = arena_zalloc(p->arena, bson_count_keys(filters) * sizeof *p->filters);
  p->filters_by_name = map_in_arena(p->arena);
  while (bson_iter_next(&it)) {
    if (!parse_filter(p, bson_iter_value(&it), &p->filters[p->n_filters])) return false;
    p->n_filters++;
  }
  return true;
}

static bool all_filters_used(struct update_parser *p, const bson_t *u) {
  for (size_t i = 0; i < p->n_filters; i++) {
    if (p->filters[i].used) continue;
    return error_set(p->err, ERR_FailedToParse, "The array filter for identifier '%s' was not used in the update %s",
                     p->filters[i].name, doc_text(p->arena, u));
  }
  return true;
}

// --- replacements and pipelines ---

static bool parse_replacement(struct update *u, struct update_parser *p) {
  u->kind = UPDATE_REPLACEMENT;
  for (bson_iter_t it = doc_iter(u->replacement); bson_iter_next(&it);) {
    const char *name = bson_iter_key(&it);
    bool dbref = strcmp(name, "$ref") == 0 || strcmp(name, "$id") == 0 || strcmp(name, "$db") == 0;
    if (name[0] != '$' || dbref) continue;
    return error_set(
        p->err, ERR_DollarPrefixedFieldName,
        "The dollar ($) prefixed field '%s' in '%s' is not allowed in the context of an update's replacement "
        "document. Consider using an aggregation pipeline with $replaceWith.",
        name, name);
  }
  return true;
}

static bool parse_stage(struct update *u, struct update_parser *p, const bson_value_t *stage) {
  bson_iter_t it;
  if (!value_is_doc(stage))
    return error_set(p->err, ERR_TypeMismatch, "Each element of the 'pipeline' array must be an object");
  if (!value_iter(stage, &it) || !bson_iter_next(&it)) {
    return error_set(p->err, 40323, "A pipeline stage specification object must contain exactly one field.");
  }
  const char *name = bson_iter_key(&it);
  const bson_value_t spec = *bson_iter_value(&it);
  bson_iter_t more = it;
  if (bson_iter_next(&more)) {
    return error_set(p->err, 40323, "A pipeline stage specification object must contain exactly one field.");
  }
  if (!transform_is_stage(name)) {
    if (!pipeline_knows_stage(name)) return error_set(p->err, 40324, "Unrecognized pipeline stage name: '%s'", name);
    return error_set(p->err, ERR_InvalidOptions, "%s is not allowed to be used within an update", name);
  }
  u->stages[u->n_stages] = transform_parse(p->arena, name, &spec, u->vars, p->err);
  return u->stages[u->n_stages++] != NULL;
}

static bool parse_pipeline(struct update *u, struct update_parser *p, const bson_t *stages) {
  u->kind = UPDATE_PIPELINE;
  u->deepens = true;
  if (p->n_filters)
    return error_set(p->err, ERR_FailedToParse, "arrayFilters may not be specified for pipeline-style updates");
  size_t n = bson_count_keys(stages);
  if (n > PIPELINE_MAX_STAGES)
    return error_set(p->err, 7749501, "Pipeline length must be no longer than %d stages.", PIPELINE_MAX_STAGES);
  // $$NOW is set when the update is applied.
  u->vars = variables_new(p->arena, p->options ? p->options->let : NULL, 0, p->err);
  if (!u->vars) return false;
  u->vars->fails_late = true;
  variables_spend_from(u->vars, p->options ? p->options->budget : NULL);
  variables_collate(u->vars, p->options ? p->options->collation : NULL);
  u->stages = arena_zalloc(p->arena, n * sizeof(struct transform *));
  for (bson_iter_t it = doc_iter(stages); bson_iter_next(&it);) {
    if (!parse_stage(u, p, bson_iter_value(&it))) return false;
  }
  return true;
}

static size_t tree_depth(const struct update_node *n) {
  size_t most = 0;
  for (size_t i = 0; i < n->n; i++) {
    size_t below = 1 + tree_depth(n->children[i]);
    if (below > most) most = below;
  }
  return most;
}

static bool has_rename(const bson_t *u) {
  return doc_has(u, "$rename");
}

static bool starts_with_dollar(const bson_t *u) {
  return doc_first_key(u)[0] == '$';
}

const struct match_options *update_options(struct arena *a, const bson_t *statement, bool is_array,
                                           const struct match_options *o, struct error *err) {
  bson_t constants;
  if (!statement || !doc_doc(statement, "c", &constants)) return o;
  if (!is_array) return error_null(err, 51198, "Constant values may only be specified for pipeline updates");
  struct match_options *with = arena_memdup(a, o, sizeof *o);
  bson_t *all = doc_clone(a, &constants);
  if (o->let) bson_concat(all, o->let);
  with->let = all;
  return with;
}

bool update_supplied_document(struct arena *a, const bson_t *statement, const bson_t **out, struct error *err) {
  bson_t constants, doc;
  *out = NULL;
  if (!doc_bool(statement, "upsertSupplied", false)) return true;
  if (!doc_doc(statement, "c", &constants) || !doc_doc(&constants, "new", &doc))
    return error_set(err, ERR_FailedToParse, "upsertSupplied requires a pipeline and a document in the constant 'new'");
  *out = doc_copy(a, &doc);
  return true;
}

struct update *update_parse(struct arena *a, const bson_t *u, bool is_array, const bson_t *array_filters,
                            const struct match_options *o, struct error *err) {
  struct update *out = arena_zalloc(a, sizeof *out);
  const bson_t *copy = doc_copy(a, u);
  if (array_filters) array_filters = doc_copy(a, array_filters);
  struct match_options of_elements = o ? *o : (struct match_options){0};
  of_elements.no_expr = true;
  struct update_parser p = {.arena = a, .options = &of_elements, .budget = of_elements.budget, .err = err};
  out->budget = of_elements.budget;
  if (!parse_filters(&p, array_filters)) return NULL;
  if (is_array) return parse_pipeline(out, &p, copy) ? out : NULL;
  if (!starts_with_dollar(copy)) {
    out->replacement = copy;
    return parse_replacement(out, &p) ? out : NULL;
  }
  out->kind = UPDATE_OPERATORS;
  out->root = p.root = arena_zalloc(a, sizeof *p.root);
  p.root->name = p.root->path = "";
  if (!update_parse_operators(&p, copy) || !all_filters_used(&p, copy)) return NULL;
  if (!update_tree_sort(out->root, p.budget, err)) return NULL;
  size_t below = tree_depth(p.root), most = DOC_MAX_STORED_DEPTH;
  out->deepens = has_rename(copy) || below > most || !doc_nests_within(bson_get_data(copy), copy->len, most - below);
  return out;
}
