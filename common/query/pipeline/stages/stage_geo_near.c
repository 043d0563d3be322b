// Implements $geoNear. The caller reads the documents in order of distance (pipeline_near_filter()), and the stage adds
// the distance to each.
#include <string.h>

#include "common/bson/edit.h"
#include "common/query/geo/near.h"
#include "common/query/path_value.h"
#include "common/query/pipeline/dependencies.h"
#include "common/query/pipeline/pipeline_internal.h"
#include "common/query/sort_internal.h"
#include "common/query/type_names.h"
#include "common/query/variables.h"

struct geo_near {
  const char *distance_field, *place_field, *key; // the last two may be NULL
  bson_value_t near;
  bool sphere;
  double multiplier;
  const bson_value_t *min, *max; // NULL = none
  const bson_t *query;
  struct near measured; // its path is NULL until the caller has asked for the filter
  const struct sort *sort;
};

static bool take_text(struct stage_parser *p, const bson_value_t *v, int32_t code, const char *what, const char **out) {
  if (!value_is_string(v)) return error_set(p->err, code, "$geoNear requires a '%s' option as a String", what);
  *out = v->value.v_utf8.str;
  return path_value_check(v, p->err);
}

// Evaluates an option that may be an expression of variables. Sets *known to false, and leaves *out null, if a
// sub-pipeline is only being checked and the values of its variables are not available yet.
static bool evaluate(struct stage_parser *p, const bson_value_t *spec, bson_value_t *out, bool *known) {
  struct expression *e = expression_parse(p->arena, spec, p->vars, p->err);
  bson_t nothing = BSON_INITIALIZER;
  if (!e) return false;
  *known = !p->vars->names_only || expression_is_constant(e, out);
  *out = value_null();
  return !*known || expression_eval(e, p->arena, &nothing, out, p->err);
}

static bool take_distance(struct stage_parser *p, const char *name, const bson_value_t *spec,
                          const bson_value_t **out) {
  bson_value_t v;
  bool known;
  if (!evaluate(p, spec, &v, &known)) return false;
  if (!known) return true;
  if (!value_is_number(&v)) return error_set(p->err, ERR_TypeMismatch, "$geoNear requires %s to be a number", name);
  if (!(value_double(&v) >= 0)) return error_set(p->err, ERR_BadValue, "%s must be nonnegative", name);
  *out = arena_memdup(p->arena, &v, sizeof v);
  return true;
}

static bool take_near(struct stage_parser *p, struct geo_near *g, const bson_value_t *spec) {
  bool known;
  if (!value_is_doc(spec) && !value_is_array(spec) && !(value_is_string(spec) && spec->value.v_utf8.str[0] == '$'))
    return error_set(p->err, 5860401,
                     "$geoNear requires near argument to be a GeoJSON object or a legacy point(array)");
  if (!evaluate(p, spec, &g->near, &known)) return false;
  return !known || value_is_doc(&g->near) || value_is_array(&g->near) ||
         error_set(p->err, value_is_missing(&g->near) ? 5860402 : 5860401,
                   "$geoNear requires near to evaluate to an object or an array");
}

static bool take_option(struct stage_parser *p, struct geo_near *g, const char *name, const bson_value_t *v) {
  static const struct {
    const char *name;
    int32_t code;
  } gone[] = {{"start", 50856}, {"num", 50857}, {"limit", 50858}};
  for (size_t i = 0; i < sizeof gone / sizeof *gone; i++)
    if (!strcmp(name, gone[i].name))
      return error_set(p->err, gone[i].code, "$geoNear no longer supports the '%s' parameter.", name);
  if (!strcmp(name, "near")) return take_near(p, g, v);
  if (!strcmp(name, "distanceField")) return take_text(p, v, 16606, name, &g->distance_field);
  if (!strcmp(name, "includeLocs")) return take_text(p, v, 16607, name, &g->place_field);
  if (!strcmp(name, "minDistance")) return take_distance(p, name, v, &g->min);
  if (!strcmp(name, "maxDistance")) return take_distance(p, name, v, &g->max);
  if (!strcmp(name, "uniqueDocs")) return true;
  if (!strcmp(name, "spherical")) {
    g->sphere = value_truthy(v);
    return true;
  }
  if (!strcmp(name, "distanceMultiplier")) {
    if (!value_is_number(v)) return error_set(p->err, ERR_TypeMismatch, "distanceMultiplier must be a number");
    g->multiplier = value_double(v);
    return g->multiplier >= 0 || error_set(p->err, ERR_BadValue, "distanceMultiplier must be nonnegative");
  }
  if (!strcmp(name, "query")) {
    if (!value_is_doc(v)) return error_set(p->err, ERR_TypeMismatch, "query must be an object");
    g->query = arena_bson_view(p->arena, v->value.v_doc.data, v->value.v_doc.data_len);
    const struct match_options o = {.let = p->vars->let, .names_only = p->vars->names_only, .budget = p->vars->budget};
    return match_parse(p->arena, g->query, &o, p->err);
  }
  if (strcmp(name, "key") != 0) return error_set(p->err, ERR_BadValue, "Unknown argument to $geoNear: %s", name);
  if (!value_is_string(v))
    return error_set(p->err, ERR_TypeMismatch, "$geoNear parameter 'key' must be of type string but found type: %s",
                     type_name(v->value_type));
  g->key = v->value.v_utf8.str;
  return g->key[0] || error_set(p->err, ERR_BadValue, "$geoNear parameter 'key' cannot be the empty string");
}

// Returns the pattern by which a router merges the shards' results. If includeLocs overwrites the distance field, the
// distance travels as metadata.
static const bson_t *merge_pattern(struct stage_parser *p, const struct geo_near *g) {
  bson_t *pattern = arena_bson(p->arena);
  const char *place = g->place_field;
  if (place && (path_begins(place, g->distance_field) || path_begins(g->distance_field, place))) {
    p->vars->metadata->asked[META_DISTANCE] = true;
    BCON_APPEND(pattern, BCON_UTF8(g->distance_field), "{", "$meta", SORT_NEAREST_FIRST, "}");
  } else {
    BSON_APPEND_INT32(pattern, g->distance_field, 1);
  }
  return pattern;
}

static bool parse_geo_near(struct stage_parser *p, struct stage *s, bool *added) {
  if (!value_is_doc(&s->spec)) return error_set(p->err, 10065, "invalid parameter: expected an object ($geoNear)");
  if (p->pipeline->n)
    return error_set(p->err, 40603, "$geoNear was not the first stage in the pipeline after optimization.");
  struct geo_near *g = s->state = arena_zalloc(p->arena, sizeof *g);
  g->multiplier = 1;
  for (bson_iter_t it = value_elements(&s->spec); bson_iter_next(&it);) {
    const char *name = bson_iter_key(&it);
    if (!take_option(p, g, name, bson_iter_value(&it))) return false;
  }
  if (value_is_missing(&g->near)) return error_set(p->err, 5860400, "$geoNear requires a 'near' argument");
  if (!g->distance_field) return error_set(p->err, 25278, "$geoNear requires a 'distanceField' argument");
  g->sort = sort_parse(p->arena, merge_pattern(p, g), p->err);
  struct metadata *m = p->vars->metadata;
  m->given[META_DISTANCE] = m->given[META_PLACE] = true;
  return g->sort != NULL;
}

[[nodiscard]] static bool next_geo_near(struct stage *s, const bson_t **doc, struct error *err) {
  const struct geo_near *g = s->state;
  bson_value_t place;
  double distance;
  if (!stage_pull(s, doc, err)) return false;
  if (!*doc || !g->measured.path || !near_distance(&g->measured, s->scratch, *doc, &distance, &place)) return true;
  bson_value_t multiplied = value_real(distance * g->multiplier);
  struct metadata *m = s->pipeline->vars->metadata;
  m->value[META_DISTANCE] = multiplied;
  m->value[META_PLACE] = place;
  *doc = doc_with_path(s->scratch, *doc, g->distance_field, &multiplied);
  if (g->place_field) *doc = doc_with_path(s->scratch, *doc, g->place_field, &place);
  return true;
}

const struct sort *stage_near_sort(const struct stage *s) {
  return ((const struct geo_near *)s->state)->sort;
}

const struct stage_type STAGES_GEO_NEAR[] = {
    {"$geoNear", parse_geo_near, next_geo_near, .placement = PLACE_NEAR},
    {NULL},
};

// --- for the caller ---

static struct geo_near *first_of(const struct pipeline *p) {
  return p->n && p->stages[0]->type == STAGES_GEO_NEAR ? p->stages[0]->state : NULL;
}

bool pipeline_is_near(const struct pipeline *p, const char **key) {
  const struct geo_near *g = first_of(p);
  if (g) *key = g->key;
  return g != NULL;
}

static void append_distance(bson_t *to, const char *name, const bson_value_t *v) {
  if (v) doc_append_value(to, name, v);
}

const bson_t *pipeline_near_filter(struct pipeline *p, const char *key) {
  struct geo_near *g = first_of(p);
  struct lnglat pair;
  bool json = !position_of(&g->near, &pair);
  bson_t *all = arena_bson(p->arena), list, one, field, near;
  bson_append_array_begin(all, "$and", -1, &list);
  bson_append_document_begin(&list, "0", -1, &one);
  bson_append_document_begin(&one, key, -1, &field);
  const char *name = g->sphere || json ? "$nearSphere" : "$near";
  if (json) {
    bson_append_document_begin(&field, name, -1, &near);
    doc_append_value(&near, "$geometry", &g->near);
    append_distance(&near, "$minDistance", g->min);
    append_distance(&near, "$maxDistance", g->max);
    bson_append_document_end(&field, &near);
  } else {
    doc_append_value(&field, name, &g->near);
    append_distance(&field, "$minDistance", g->min);
    append_distance(&field, "$maxDistance", g->max);
  }
  bson_append_document_end(&one, &field);
  bson_append_document_end(&list, &one);
  if (g->query) bson_append_document(&list, "1", -1, g->query);
  bson_append_array_end(all, &list);
  return all;
}

void pipeline_measure(struct pipeline *p, const struct match *m) {
  const struct near *near = match_near(m);
  if (near) first_of(p)->measured = *near;
}
