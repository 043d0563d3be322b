// Implements $densify, which generates documents for the missing values of a numeric or date field within a range.
//
// It expands to a $sort by the field, followed by a stage that fills the gaps and tracks the next value of each
// partition. If the partitions have their own bounds, they arrive one after another, so only one is open at a time.
#include <string.h>

#include "common/base/map.h"
#include "common/bson/compare.h"
#include "common/bson/path.h"
#include "common/query/pipeline/pipeline_internal.h"
#include "common/query/pipeline/windows/window.h"
#include "common/query/transform.h"
#include "common/query/type_names.h"

enum { MAX_GENERATED = 500000 };

struct partition {
  struct arena *arena;
  struct key key;
  struct transform *make; // builds a generated document from {v: value}
  bson_value_t next;      // the next value to generate, which is a number or a date
  size_t bytes;
  struct partition *after;
};

struct densify {
  const char *field, *unit; // `unit` is NULL for a numeric field
  const char **by;          // partitionByFields
  size_t n_by;
  bson_value_t step, lower, upper; // if the bounds are missing, they come from the data
  bool of_partition;               // each partition has its own bounds from the data
  struct expression *advance;      // computes the next value from {v: value}
  // The state during execution.
  struct arena *held_arena;
  const bson_t *held; // an input document that waits until the gap before it is filled
  bson_value_t value; // the field's value in `held`
  struct partition *held_in;
  struct map *open; // partitions by key
  struct partition *first, *finishing;
  bson_value_t least, greatest; // the extremes of all values so far; missing if there were none
  bool ended;
  size_t generated, bytes;
};

static void free_partitions(struct partition *p) {
  while (p) {
    struct partition *after = p->after;
    arena_free(p->arena);
    p = after;
  }
}

static void free_densify(void *arg) {
  struct densify *d = arg;
  free_partitions(d->first);
  free_partitions(d->finishing);
  map_free(d->open, NULL);
  arena_free(d->held_arena);
}

// --- parsing ---

static bool missing(struct stage_parser *p, const char *field) {
  return error_set(p->err, ERR_IDLFailedToParse, "BSON field '$densify.%s' is missing but a required field", field);
}

static bool is_date(const bson_value_t *v) {
  return v->value_type == BSON_TYPE_DATE_TIME;
}

static bool parse_bounds(struct stage_parser *p, struct densify *d, const bson_value_t *v) {
  if (value_is_string(v)) {
    d->of_partition = value_equals_text(v, "partition");
    return d->of_partition || value_equals_text(v, "full") ||
           error_set(p->err, 5946802, "Bounds string must either be 'full' or 'partition'");
  }
  if (!value_is_array(v)) {
    return error_set(p->err, 5733404,
                     "the bounds in a range statement must be the string 'full', 'partition', or an "
                     "ascending array of two numbers or two dates");
  }
  bson_value_t ends[2];
  size_t n = 0;
  for (bson_iter_t it = value_elements(v); bson_iter_next(&it); n++) {
    if (n < 2) ends[n] = *bson_iter_value(&it);
  }
  if (n != 2) return error_set(p->err, 5733403, "A bounding array in a range statement must have exactly two elements");
  for (size_t i = 0; i < 2; i++) {
    if (!value_is_number(&ends[i]) && !is_date(&ends[i]))
      return error_set(p->err, 5946800, "Explicit bounds must be numeric or dates");
  }
  d->lower = ends[0];
  d->upper = ends[1];
  return (is_date(&ends[0]) == is_date(&ends[1]) && value_compare(&ends[0], &ends[1]) <= 0) ||
         error_set(p->err, 5733402, "A bounding array must be an ascending array of either two dates or two numbers");
}

static bool check_step(struct stage_parser *p, struct densify *d) {
  int64_t whole;
  if (!(value_double(&d->step) > 0)) { // also true for NaN
    return error_set(p->err, 5733401,
                     "The step parameter in a range statement must be a strictly positive numeric value");
  }
  if (d->unit && !value_is_integral(&d->step, &whole)) {
    return error_set(p->err, 6586400,
                     "The step parameter in a range statement must be a whole number when densifying a date range");
  }
  if (value_is_missing(&d->lower)) return true;
  if (is_date(&d->lower)) {
    return d->unit || error_set(p->err, 5733410, "A bounding array of dates must specify a unit");
  }
  if (d->unit) return error_set(p->err, 5733409, "Numeric bounds may not have unit parameter");
  return (d->lower.value_type == d->upper.value_type && d->lower.value_type == d->step.value_type) ||
         error_set(p->err, 5876900, "Upper bound, lower bound, and step must all have the same type");
}

static bool parse_range(struct stage_parser *p, struct densify *d, const bson_value_t *v) {
  bson_value_t step, bounds, unit;
  if (!value_is_doc(v)) {
    return error_set(p->err, ERR_TypeMismatch,
                     "BSON field '$densify.range' is the wrong type '%s', expected type 'object'",
                     type_name(v->value_type));
  }
  const bson_t *range = VALUE_DOC(v);
  if (!doc_value(range, "step", &step)) return missing(p, "range.step");
  if (!doc_value(range, "bounds", &bounds)) return missing(p, "range.bounds");
  if (!value_is_number(&step)) {
    return error_set(p->err, ERR_TypeMismatch,
                     "BSON field '$densify.range.step' is the wrong type '%s', expected types '[decimal, int, long, "
                     "double']",
                     type_name(step.value_type));
  }
  d->step = step;
  if (doc_value(range, "unit", &unit)) {
    if (!value_is_string(&unit)) {
      return error_set(p->err, ERR_TypeMismatch,
                       "BSON field '$densify.range.unit' is the wrong type '%s', expected type 'string'",
                       type_name(unit.value_type));
    }
    d->unit = arena_strdup(p->arena, unit.value.v_utf8.str);
  }
  for (bson_iter_t it = value_elements(v); bson_iter_next(&it);) {
    const char *key = bson_iter_key(&it);
    if (strcmp(key, "step") == 0 || strcmp(key, "bounds") == 0 || strcmp(key, "unit") == 0) continue;
    return error_set(p->err, ERR_IDLUnknownField, "BSON field '$densify.range.%s' is an unknown field.", key);
  }
  return parse_bounds(p, d, &bounds) && check_step(p, d);
}

static bool parse_by(struct stage_parser *p, struct densify *d, const bson_value_t *v) {
  if (!value_is_array(v)) {
    return error_set(p->err, ERR_TypeMismatch,
                     "BSON field '$densify.partitionByFields' is the wrong type '%s', expected type 'array'",
                     type_name(v->value_type));
  }
  d->by = arena_alloc(p->arena, value_count(v) * sizeof *d->by);
  for (bson_iter_t it = value_elements(v); bson_iter_next(&it); d->n_by++) {
    if (!BSON_ITER_HOLDS_UTF8(&it)) {
      return error_set(p->err, ERR_TypeMismatch,
                       "BSON field '$densify.partitionByFields.%zu' is the wrong type '%s', expected type 'string'",
                       d->n_by, type_name(bson_iter_type(&it)));
    }
    d->by[d->n_by] = arena_strdup(p->arena, bson_iter_utf8(&it, NULL));
    if (!path_check(d->by[d->n_by], p->err)) return false;
  }
  return true;
}

static bool parse_options(struct stage_parser *p, const bson_value_t *spec, struct densify *d) {
  bson_value_t range = value_missing();
  d->lower = d->upper = d->least = d->greatest = value_missing();
  if (!value_is_doc(spec)) {
    return error_set(p->err, ERR_FailedToParse, "The $densify stage specification must be an object, found %s",
                     type_name(spec->value_type));
  }
  for (bson_iter_t it = value_elements(spec); bson_iter_next(&it);) {
    const char *key = bson_iter_key(&it);
    bson_value_t v = *bson_iter_value(&it);
    if (strcmp(key, "field") == 0) {
      if (!value_is_string(&v)) {
        return error_set(p->err, ERR_TypeMismatch,
                         "BSON field '$densify.field' is the wrong type '%s', expected type 'string'",
                         type_name(v.value_type));
      }
      d->field = arena_strdup(p->arena, v.value.v_utf8.str);
    } else if (strcmp(key, "range") == 0) {
      range = v;
    } else if (strcmp(key, "partitionByFields") == 0) {
      if (!parse_by(p, d, &v)) return false;
    } else {
      return error_set(p->err, ERR_IDLUnknownField, "BSON field '$densify.%s' is an unknown field.", key);
    }
  }
  if (!d->field) return missing(p, "field");
  if (value_is_missing(&range)) return missing(p, "range");
  if (!path_check(d->field, p->err) || !parse_range(p, d, &range)) return false;
  if (d->of_partition && !d->n_by) {
    return error_set(p->err, 5733408,
                     "One cannot specify the bounds as 'partition' without specifying a non-empty array of "
                     "partitionByFields. You may have meant to specify 'full' bounds.");
  }
  for (size_t i = 0; i < d->n_by; i++) {
    if (strcmp(d->by[i], d->field) == 0)
      return error_set(p->err, 8993000, "partitionByFields cannot include field that is being densified");
  }
  bson_value_t unit = d->unit ? value_strn(d->unit, strlen(d->unit)) : value_missing();
  return (d->advance = window_parse_offset(p, &d->step, &unit)) != NULL;
}

// Returns true if each partition's documents all arrive before those of the next partition.
static bool one_by_one(const struct densify *d) {
  return d->n_by && (d->of_partition || !value_is_missing(&d->lower));
}

static bool parse_densify(struct stage_parser *p, struct stage *s, bool *added) {
  struct densify *d = arena_zalloc(p->arena, sizeof *d);
  bson_t *sort = arena_bson(p->arena);
  *added = true;
  if (!parse_options(p, &s->spec, d)) return false;
  for (size_t i = 0; one_by_one(d) && i < d->n_by; i++) bson_append_int32(sort, d->by[i], -1, 1);
  bson_append_int32(sort, d->field, -1, 1);
  bson_value_t by = value_doc(sort);
  return pipeline_add_stage(p, "$sort", &by) && pipeline_add_stage(p, "$_internalDensify", &s->spec);
}

static bool parse_filling(struct stage_parser *p, struct stage *s, bool *added) {
  struct densify *d = arena_zalloc(p->arena, sizeof *d);
  s->state = d;
  d->open = map_new();
  d->held_arena = arena_new();
  arena_on_free(p->arena, free_densify, d);
  return parse_options(p, &s->spec, d);
}

// --- running ---

[[nodiscard]] static bool advance(const struct densify *d, struct partition *p, const bson_value_t *from,
                                  struct arena *scratch, struct error *err) {
  bson_t *doc = arena_bson(scratch);
  bson_value_t next;
  doc_append_value(doc, "v", from);
  if (!expression_eval(d->advance, scratch, doc, &next, err)) return false;
  p->next = next; // a number or a date does not point into the scratch arena
  return true;
}

// Builds the projection that generates this partition's documents: {$project: {by...: their values, field: "$v"}}.
[[nodiscard]] static bool prepare_documents(struct stage *s, const struct densify *d, struct partition *p,
                                            const bson_t *like, struct error *err) {
  bson_t *project = arena_bson(p->arena), literal;
  bool id = strcmp(d->field, "_id") == 0 || strncmp(d->field, "_id.", 4) == 0;
  for (size_t i = 0; i < d->n_by; i++) {
    bson_value_t v;
    if (!budget_check(pipeline_budget(s->pipeline), err)) return false;
    id |= strcmp(d->by[i], "_id") == 0 || strncmp(d->by[i], "_id.", 4) == 0;
    if (!path_get(like, d->by[i], &v)) {
      bson_append_utf8(project, d->by[i], -1, "$$REMOVE", -1);
      continue;
    }
    if (value_is_array(&v)) {
      // With an array, it would be unclear to which element's partition a generated document belongs.
      return error_set(err, 5733411, "Densify partition fields cannot be arrays");
    }
    bson_append_document_begin(project, d->by[i], -1, &literal);
    doc_append_value(&literal, "$literal", &v);
    bson_append_document_end(project, &literal);
  }
  bson_append_utf8(project, d->field, -1, "$v", -1);
  if (!id) bson_append_bool(project, "_id", -1, false);
  bson_value_t spec = value_doc(project);
  p->make = transform_parse(p->arena, "$project", &spec, s->pipeline->vars, err);
  return p->make != NULL;
}

[[nodiscard]] static struct partition *begin_partition(struct stage *s, struct densify *d, struct key key,
                                                       const bson_t *like, const bson_value_t *value,
                                                       struct error *err) {
  struct arena *a = arena_new();
  struct partition *p = arena_zalloc(a, sizeof *p);
  p->arena = a;
  p->key = (struct key){arena_memdup(a, key.data ? key.data : (const uint8_t *)"", key.len), key.len};
  p->next = !value_is_missing(&d->lower) ? d->lower : d->of_partition ? *value : d->least;
  if (one_by_one(d)) {
    d->finishing = d->first; // the previous partition has no further documents
    d->first = NULL;
    map_free(d->open, NULL);
    d->open = map_new();
  }
  p->after = d->first;
  d->first = p;
  map_put(d->open, key.data, key.len, p);
  p->bytes = 2 * key.len + 2048; // an estimate
  d->bytes += p->bytes;
  return prepare_documents(s, d, p, like, err) ? p : NULL;
}

[[nodiscard]] static struct partition *partition_of(struct stage *s, struct densify *d, const bson_t *doc,
                                                    const bson_value_t *value, struct error *err) {
  struct buf key __attribute__((cleanup(buf_cleanup))) = {0};
  for (size_t i = 0; i < d->n_by; i++) {
    bson_value_t v;
    if (!budget_check(pipeline_budget(s->pipeline), err)) return NULL;
    if (!path_get(doc, d->by[i], &v)) v = value_missing();
    key_append_by(pipeline_collation(s->pipeline), &key, &v, false);
  }
  buf_add_byte(&key, 0); // keeps the key from being empty
  struct partition *p = map_get(d->open, key.data, key.len);
  return p ? p : begin_partition(s, d, (struct key){key.data, key.len}, doc, value, err);
}

[[nodiscard]] static bool check_value(const struct densify *d, const bson_value_t *v, struct error *err) {
  if (!value_is_number(v) && !is_date(v)) {
    return error_set(err, 5733201, "Densify field type must be numeric or a date");
  }
  if (value_is_number(v) && d->unit) {
    return error_set(err, 6053600, "Encountered numeric densify value in collection when step has a date unit.");
  }
  return value_is_number(v) || d->unit ||
         error_set(err, 6053600, "Encountered date densify value in collection when step does not have a date unit.");
}

// Reads the next input document. If it lacks the field, it is returned at once in *doc. Otherwise it is kept in
// d->held.
[[nodiscard]] static bool take_in(struct stage *s, struct densify *d, const bson_t **doc, struct error *err) {
  bson_value_t v;
  if (!stage_pull(s, doc, err)) return false;
  if (!*doc) {
    d->ended = true;
    d->finishing = d->first;
    d->first = NULL;
    return true;
  }
  if (!path_get(*doc, d->field, &v) || value_is_nullish(&v)) return true;
  if (!check_value(d, &v, err)) return false;
  if (value_is_missing(&d->least)) d->least = v;
  d->greatest = v;
  d->held_in = partition_of(s, d, *doc, &v, err);
  if (!d->held_in) return false;
  if (d->bytes > PIPELINE_STAGE_MAX_BYTES) return stage_memory_exceeded(s, err);
  arena_reset(d->held_arena);
  d->held = doc_copy(d->held_arena, *doc);
  d->value = v;
  *doc = NULL;
  return true;
}

// Generates the document for the partition's next value.
[[nodiscard]] static bool generate(struct stage *s, struct densify *d, struct partition *p, const bson_t **doc,
                                   struct error *err) {
  bson_t *from = arena_bson(s->scratch);
  if (++d->generated > MAX_GENERATED) {
    return error_set(err, 5897900,
                     "Generated %d documents in $densify, which is over the limit of %d. Use a larger step or narrower "
                     "bounds",
                     MAX_GENERATED + 1, MAX_GENERATED);
  }
  doc_append_value(from, "v", &p->next);
  metadata_forget(pipeline_metadata(s->pipeline));
  return transform_apply(p->make, s->scratch, from, doc, err) && advance(d, p, &p->next, s->scratch, err);
}

static bool below(const bson_value_t *v, const bson_value_t *bound) {
  return value_is_missing(bound) || value_compare(v, bound) < 0;
}

[[nodiscard]] static bool next_densify(struct stage *s, const bson_t **doc, struct error *err) {
  struct densify *d = s->state;
  static const uint8_t empty[] = {5, 0, 0, 0, 0};
  *doc = NULL;
  for (;;) {
    if (!budget_spend(pipeline_budget(s->pipeline), 1, err)) return false;
    arena_reset(s->scratch);
    struct partition *p = d->finishing;
    if (p) {
      bool more = value_is_missing(&d->upper) ? !d->of_partition && value_compare(&p->next, &d->greatest) <= 0
                                              : below(&p->next, &d->upper);
      if (more) return generate(s, d, p, doc, err);
      d->finishing = p->after;
      d->bytes -= p->bytes;
      arena_free(p->arena);
      continue;
    }
    if (d->held) {
      p = d->held_in;
      int order = value_compare(&p->next, &d->value);
      if (order < 0 && below(&p->next, &d->upper)) return generate(s, d, p, doc, err);
      if (order == 0 && !advance(d, p, &d->value, s->scratch, err)) return false;
      stage_recall_metadata(s);
      *doc = d->held;
      d->held = NULL;
      return true;
    }
    if (d->ended) return true;
    if (!d->n_by && !value_is_missing(&d->lower) && !d->first) { // explicit bounds are filled even without any input
      const bson_t *nothing = DOC_VIEW(empty, sizeof empty);
      if (!partition_of(s, d, nothing, &d->lower, err)) return false;
    }
    if (!take_in(s, d, doc, err)) return false;
    if (*doc) return true;
  }
}

const struct stage_type STAGES_DENSIFY[] = {
    {"$densify", .parse = parse_densify},
    {"$_internalDensify", parse_filling, next_densify, .placement = PLACE_MERGER, .on_router = true},
    {NULL},
};
