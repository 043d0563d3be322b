// See group_order.h.
#include "common/query/pipeline/group_order.h"

#include "common/query/pipeline/rewrite/internal.h"

enum { MAX_PATHS = 8, MAX_ACCUMULATORS = 256 };

struct analysis {
  struct arena *arena;
  const bson_t *sort; // of the preceding $sort, or NULL
  const char *date_path;
  struct group_order found;
  bool needs_more; // some accumulator is not $first
};

static const char *path_of(const bson_value_t *v) {
  const char *text = value_is_string(v) ? v->value.v_utf8.str : "";
  return text[0] == '$' && text[1] != '$' ? text + 1 : NULL;
}

const char *group_single_path(const bson_value_t *id) {
  bson_iter_t it;
  if (!value_is_doc(id)) return path_of(id);
  if (!value_iter(id, &it) || !bson_iter_next(&it) || bson_iter_key(&it)[0] == '$') return NULL;
  const char *path = path_of(bson_iter_value(&it));
  return bson_iter_next(&it) ? NULL : path;
}

static bool is_accumulator(const bson_iter_t *field) {
  return bson_iter_key(field)[0] != '$' && strcmp(bson_iter_key(field), "_id") != 0;
}

bool group_takes_only_last(const struct stage *s) {
  bson_value_t argument;
  if (!stage_is(s, "$group")) return false;
  for (bson_iter_t it = value_elements(&s->spec); bson_iter_next(&it);) {
    if (is_accumulator(&it) && strcmp(spec_operator(bson_iter_value(&it), &argument), "$last") != 0) return false;
  }
  return true;
}

static const bson_t *paths_of(struct arena *a, const bson_value_t *id) {
  bson_t *paths = arena_bson(a);
  size_t n = 0;
  if (!value_is_doc(id)) return path_of(id) && BSON_APPEND_NULL(paths, path_of(id)) ? paths : NULL;
  for (bson_iter_t it = value_elements(id); bson_iter_next(&it); n++) {
    const char *path = path_of(bson_iter_value(&it));
    if (!path || bson_iter_key(&it)[0] == '$' || n == MAX_PATHS) return NULL;
    BSON_APPEND_NULL(paths, path);
  }
  return n ? paths : NULL;
}

// Records that an accumulator needs the first document in this order, or the last one if `sign` is -1. Returns false if
// another accumulator needs another document.
static bool needs_end(struct analysis *x, const bson_t *pattern, int sign) {
  bson_t *order = arena_bson(x->arena);
  if (!pattern) return false;
  for (bson_iter_t it = doc_iter(pattern); bson_iter_next(&it);) {
    if (!iter_is_number(&it)) return false;
    if (!doc_has(x->found.paths, bson_iter_key(&it)))
      BSON_APPEND_INT32(order, bson_iter_key(&it), iter_i64(&it) < 0 ? -sign : sign);
  }
  if (!x->found.order) x->found.order = order;
  return doc_equal_bytes(x->found.order, order);
}

// Returns true if `name` is the accumulator `single`, or its variant with an argument `n` of 1.
static bool keeps_one(const char *name, const char *single, const bson_value_t *argument) {
  size_t len = strlen(single);
  int64_t n = 0;
  if (strncmp(name, single, len) != 0) return false;
  if (strcmp(name + len, "N") != 0) return !name[len];
  bson_value_t count = spec_field(argument, "n");
  return value_is_integral(&count, &n) && n == 1;
}

static bool take_accumulator(struct analysis *x, const bson_value_t *spec) {
  bson_value_t argument = value_missing();
  const char *name = spec_operator(spec, &argument), *path = path_of(&argument);
  bool first = keeps_one(name, "$first", &argument), top = keeps_one(name, "$top", &argument);
  x->needs_more |= strcmp(name, "$first") != 0;
  if (first || keeps_one(name, "$last", &argument)) return needs_end(x, x->sort, first ? 1 : -1);
  if (top || keeps_one(name, "$bottom", &argument)) { // a preceding $sort would decide between equal documents
    bson_value_t by = spec_field(&argument, "sortBy");
    return !x->sort &&
           needs_end(x, arena_bson_view(x->arena, by.value.v_doc.data, by.value.v_doc.data_len), top ? 1 : -1);
  }
  // $min and $max ignore null, so they agree with a sort only if the field always has a value.
  bool min = !strcmp(name, "$min");
  if ((!min && strcmp(name, "$max") != 0) || !path || !x->date_path || strcmp(path, x->date_path) != 0) return false;
  bson_t *by_date = doc_of_int32(x->arena, path, 1);
  return needs_end(x, by_date, min ? 1 : -1);
}

static bool take_group(struct analysis *x, const struct stage *s) {
  size_t n = 0;
  for (bson_iter_t it = value_elements(&s->spec); bson_iter_next(&it);) {
    if (!strcmp(bson_iter_key(&it), "$doingMerge") || ++n > MAX_ACCUMULATORS) return false;
    if (is_accumulator(&it) && !take_accumulator(x, bson_iter_value(&it))) return false;
  }
  return true;
}

static bool take_group_ends(struct analysis *x, const struct stage *s) {
  bson_value_t last = stage_option(s, "last"), only_last = stage_option(s, "onlyLast");
  x->needs_more = value_truthy(&last);
  if (!x->needs_more) return needs_end(x, x->sort, 1);
  return value_truthy(&only_last) && needs_end(x, x->sort, -1);
}

bool group_order_of(struct arena *a, const struct pipeline *p, const char *date_path, struct group_order *out) {
  struct analysis x = {.arena = a, .date_path = date_path};
  int64_t limit = 0;
  size_t at = p->first + pipeline_leading_sort(p, &x.sort, &limit);
  if (at >= p->n || limit) return false;
  const struct stage *s = p->stages[at];
  bool is_group = stage_is(s, "$group");
  if (!is_group && !stage_is(s, "$_internalGroupEnds")) return false;
  bson_value_t id = stage_option(s, is_group ? "_id" : "by");
  x.found.paths = paths_of(a, &id);
  if (!x.found.paths || !(is_group ? take_group : take_group_ends)(&x, s)) return false;
  bson_iter_t by;
  const char *path = group_single_path(&id);
  x.found.follows_sort = !x.needs_more && x.sort && path && doc_first(x.sort, &by) && !strcmp(bson_iter_key(&by), path);
  *out = x.found;
  return out->order && !bson_empty(out->order);
}
