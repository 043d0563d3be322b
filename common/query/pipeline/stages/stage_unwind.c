// $unwind: a document for each element of an array.
#include <string.h>

#include "common/bson/edit.h"
#include "common/bson/elements.h"
#include "common/bson/path.h"
#include "common/bson/splice.h"
#include "common/query/path_value.h"
#include "common/query/pipeline/pipeline_internal.h"

struct unwind {
  const char *path, *index_path; // `index_path` is NULL without includeArrayIndex
  bool preserve;                 // a document without elements is returned once
  struct splice *splice;         // NULL until the stage runs
  struct elements at;            // the position in the array of the last pulled document
};

static bool take_path(struct stage_parser *p, struct unwind *u, const bson_value_t *v) {
  if (!value_is_string(v)) {
    return error_set(p->err, 28808, "expected a string as the path for $unwind stage, got %s", value_text(p->arena, v));
  }
  const char *path = v->value.v_utf8.str;
  if (path[0] != '$') {
    return error_set(p->err, 28818, "path option to $unwind stage should be prefixed with a '$': %s", path);
  }
  if (path[1] == '$' || !path[1] || path[1] == '.' || path[strlen(path) - 1] == '.' || strstr(path, "..")) {
    return error_set(p->err, 28818, "path option to $unwind stage is not a valid field path: %s", path);
  }
  u->path = path + 1;
  if (string_has_nul(v)) return error_set(p->err, 16419, "field path must not contain embedded null characters");
  return path_fits(u->path, p->err);
}

static bool take_option(struct stage_parser *p, struct unwind *u, const char *key, const bson_value_t *v) {
  if (strcmp(key, "path") == 0) return take_path(p, u, v);
  if (strcmp(key, "preserveNullAndEmptyArrays") == 0) {
    if (v->value_type != BSON_TYPE_BOOL) {
      return error_set(p->err, 28809,
                       "expected a boolean for the preserveNullAndEmptyArrays option to $unwind stage, got %s",
                       value_text(p->arena, v));
    }
    u->preserve = v->value.v_bool;
    return true;
  }
  if (strcmp(key, "includeArrayIndex") == 0) {
    if (!value_is_string(v) || v->value.v_utf8.len == 0) {
      return error_set(p->err, 28810,
                       "expected a non-empty string for the includeArrayIndex  option to $unwind stage, got %s",
                       value_text(p->arena, v));
    }
    u->index_path = v->value.v_utf8.str;
    if (!path_value_check(v, p->err) || !path_fits(u->index_path, p->err)) return false;
    return u->index_path[0] != '$' ||
           error_set(p->err, 28822, "includeArrayIndex option to $unwind stage should not be prefixed with a '$': %s",
                     u->index_path);
  }
  return error_set(p->err, 28811, "unrecognized option to $unwind stage: %s", key);
}

static bool parse_unwind(struct stage_parser *p, struct stage *s, bool *added) {
  struct unwind *u = arena_zalloc(p->arena, sizeof *u);
  s->state = u;
  if (value_is_string(&s->spec)) return take_path(p, u, &s->spec);
  if (!value_is_doc(&s->spec)) {
    return error_set(p->err, 15981, "expected either a string or an object as specification for $unwind stage, got %s",
                     value_text(p->arena, &s->spec));
  }
  for (bson_iter_t it = value_elements(&s->spec); bson_iter_next(&it);) {
    if (!take_option(p, u, bson_iter_key(&it), bson_iter_value(&it))) return false;
  }
  return u->path || error_set(p->err, 28812, "no path specified to $unwind stage");
}

[[nodiscard]] static bool next_unwind(struct stage *s, const bson_t **doc, struct error *err) {
  struct unwind *u = s->state;
  struct elements *e = &u->at;
  if (!u->splice) u->splice = splice_new(s->pipeline->arena, u->path, u->index_path);
  while (!elements_next(e)) {
    if (!stage_pull(s, doc, err)) return false;
    if (!*doc) return true;
    bson_value_t v = splice_begin(u->splice, *doc);
    if (value_is_array(&v)) *e = elements_in(v.value.v_doc.data, v.value.v_doc.data_len);
    if (e->next < e->end || (!u->preserve && (value_is_array(&v) || value_is_nullish(&v)))) continue;
    // An empty array is removed. Any other value stays as it is.
    bson_value_t null = value_null(), missing = value_missing();
    if (value_is_array(&v)) *doc = doc_with_path(s->scratch, *doc, u->path, &missing);
    if (u->index_path) *doc = doc_with_path(s->scratch, *doc, u->index_path, &null);
    return true;
  }
  *doc = splice_next(u->splice, e->data[e->at], e->data + e->value, e->next - e->value);
  return budget_spend(pipeline_budget(s->pipeline), (*doc)->len / 256, err);
}

bool stage_unwind_of(const struct stage *s, const char **path, const char **index_path, bool *preserve) {
  if (s->type->parse != parse_unwind) return false;
  const struct unwind *u = s->state;
  *path = u->path;
  *index_path = u->index_path;
  *preserve = u->preserve;
  return true;
}

const struct stage_type STAGES_UNWIND[] = {
    {"$unwind", parse_unwind, next_unwind, .on_router = true},
    {NULL},
};
