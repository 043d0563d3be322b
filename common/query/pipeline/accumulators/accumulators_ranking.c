// Accumulators that keep several values, or that select a value by their own order: $top, $topN, $bottom, $bottomN,
// $firstN, $lastN, $minN and $maxN. This file also has $median and $percentile.
#include <string.h>

#include "common/bson/doc_array.h"
#include "common/query/pipeline/accumulators/accumulators.h"
#include "common/query/pipeline/accumulators/quantiles.h"
#include "common/query/pipeline/accumulators/ranking.h"
#include "common/query/type_names.h"
#include "common/query/variables.h"

// --- shared code ---

static struct budget *budget_of(const struct accumulator *a) {
  return a->call ? a->call->budget : NULL;
}

[[nodiscard]] static bool merge_ranking(struct accumulator *a, const bson_value_t *partial, struct error *err) {
  bool ok = ranking_merge(a->ranking, budget_of(a), partial);
  a->bytes = ranking_bytes(a->ranking);
  return ok || error_set(err, ERR_InternalError, "a partial result of %s has not the expected form", a->type->name);
}

static void partial_ranking(struct accumulator *a, struct arena *scratch, bson_value_t *out) {
  bson_t *list = arena_bson(scratch);
  ranking_save(a->ranking, budget_of(a), list);
  *out = value_array(list);
}

static void result_ranking(struct accumulator *a, struct arena *scratch, bson_value_t *out) {
  bson_t *list = arena_bson(scratch);
  ranking_values(a->ranking, budget_of(a), list);
  *out = value_array(list);
}

static void result_single(struct accumulator *a, struct arena *scratch, bson_value_t *out) {
  result_ranking(a, scratch, out);
  bson_iter_t it = value_elements(out);
  *out = bson_iter_next(&it) ? *bson_iter_value(&it) : value_null();
}

static void keep_first(struct accumulator *a, int64_t n) {
  a->ranking = ranking_new(a->arena, (size_t)n, KEEP_FIRST, NULL);
}

static void keep_last(struct accumulator *a, int64_t n) {
  a->ranking = ranking_new(a->arena, (size_t)n, KEEP_LAST, NULL);
}

static void keep_latest(struct accumulator *a, int64_t n) {
  a->ranking = ranking_new(a->arena, (size_t)n, KEEP_LATEST, NULL);
}

static bool add_ranked(struct accumulator *a, struct buf *key, const bson_value_t *v) {
  bson_value_t null = value_null();
  ranking_add(a->ranking, (struct key){key->data, key->len}, value_is_missing(v) ? &null : v);
  a->bytes = ranking_bytes(a->ranking);
  return true;
}

// --- $top, $bottom: by the document's sort key ---

[[nodiscard]] static bool add_sorted(struct accumulator *a, const bson_value_t *v, struct error *err) {
  struct buf key __attribute__((cleanup(buf_cleanup))) = {0};
  struct error why;
  // MongoDB accepts an ambiguous path here.
  if (!sort_key_append_checked(a->call->sort, a->doc, &key, &why) && why.code != SORT_AMBIGUOUS_PATH)
    return error_set(err, why.code, "%s", why.message);
  return add_ranked(a, &key, v);
}

// --- $firstN, $lastN: in input order ---

[[nodiscard]] static bool add_arrival(struct accumulator *a, const bson_value_t *v, struct error *err) {
  struct buf none = {0};
  return add_ranked(a, &none, v);
}

// --- $minN, $maxN: by value ---

static void keep_least(struct accumulator *a, int64_t n) {
  a->ranking = ranking_new(a->arena, (size_t)n, KEEP_LEAST, a->collation);
}

static void keep_greatest(struct accumulator *a, int64_t n) {
  a->ranking = ranking_new(a->arena, (size_t)n, KEEP_GREATEST, a->collation);
}

[[nodiscard]] static bool add_value(struct accumulator *a, const bson_value_t *v, struct error *err) {
  return value_is_nullish(v) || add_arrival(a, v, err);
}

// --- $median, $percentile ---

static void begin_quantiles(struct accumulator *a, int64_t n) {
  a->quantiles = quantiles_new(a->arena);
}

[[nodiscard]] static bool add_quantile(struct accumulator *a, const bson_value_t *v, struct error *err) {
  if (value_is_number(v)) quantiles_add(a->quantiles, value_double(v));
  a->bytes = quantiles_bytes(a->quantiles);
  return true;
}

[[nodiscard]] static bool merge_quantiles(struct accumulator *a, const bson_value_t *partial, struct error *err) {
  bool ok = quantiles_merge(a->quantiles, partial);
  a->bytes = quantiles_bytes(a->quantiles);
  return ok || error_set(err, ERR_InternalError, "a partial result of %s has not the expected form", a->type->name);
}

static void partial_quantiles(struct accumulator *a, struct arena *scratch, bson_value_t *out) {
  bson_t *list = arena_bson(scratch);
  quantiles_save(a->quantiles, list);
  *out = value_array(list);
}

static bson_value_t quantile(const struct accumulator *a, double p) {
  return quantiles_any(a->quantiles) ? value_real(quantiles_at(a->quantiles, p)) : value_null();
}

static void result_median(struct accumulator *a, struct arena *scratch, bson_value_t *out) {
  *out = quantile(a, 0.5);
}

static void result_percentile(struct accumulator *a, struct arena *scratch, bson_value_t *out) {
  struct bson_array list = {.bson = arena_bson(scratch)};
  for (size_t i = 0; i < a->call->n_quantiles && budget_check(budget_of(a), NULL); i++) {
    bson_value_t v = quantile(a, a->call->quantiles[i]);
    bson_array_add_value(&list, v);
  }
  *out = value_array(list.bson);
}

// --- arguments ---

struct argument {
  const char *name;
  int32_t missing; // the error code if the argument is absent, or 0 if it is optional
  bson_value_t v;
};

// Parses {name: value, ...} into `args`, whose last entry has no name.
static bool read_arguments(struct accumulator_parser *p, const bson_value_t *arg, int32_t no_object, int32_t unknown,
                           struct argument *args) {
  if (!value_is_doc(arg)) {
    return error_set(p->err, no_object, "specification must be an object; found %s: %s", p->name,
                     value_text(p->arena, arg));
  }
  for (bson_iter_t it = value_elements(arg); bson_iter_next(&it);) {
    struct argument *a = args;
    while (a->name && strcmp(a->name, bson_iter_key(&it)) != 0) a++;
    if (!a->name) return error_set(p->err, unknown, "Unknown argument to %s '%s'", p->name, bson_iter_key(&it));
    a->v = *bson_iter_value(&it);
  }
  for (const struct argument *a = args; a->name; a++) {
    if (a->missing && value_is_missing(&a->v)) return error_set(p->err, a->missing, "Missing value for '%s'", a->name);
  }
  return true;
}

static bool parse_n(struct accumulator_parser *p, const bson_value_t *n, struct accumulator_call *out) {
  bson_value_t constant;
  int64_t number;
  out->n = expression_parse(p->arena, n, p->vars, p->err);
  if (!out->n) return false;
  if (!expression_is_constant(out->n, &constant)) return true;
  return (value_is_integral(&constant, &number) && number > 0) ||
         error_set(p->err, 7548606, "parameter 'n' must be coercible to a positive 64-bit integer");
}

static bool parse_input(struct accumulator_parser *p, const bson_value_t *v, struct accumulator_call *out) {
  out->input = expression_parse(p->arena, v, p->vars, p->err);
  return out->input != NULL;
}

static bool parse_sorted(struct accumulator_parser *p, const bson_value_t *arg, struct accumulator_call *out) {
  bool several = p->name[strlen(p->name) - 1] == 'N';
  struct argument args[] = {{"output", 5788004}, {"sortBy", 5788005}, {several ? "n" : NULL, 5788003}, {NULL}};
  if (!read_arguments(p, arg, 5788001, 5788002, args)) return false;
  const bson_value_t *by = &args[1].v;
  if (!value_is_doc(by)) {
    return error_set(p->err, 10065, "invalid parameter: expected an object (sortBy)");
  }
  const bson_t *pattern = VALUE_DOC(by);
  out->sort = sort_parse(p->arena, pattern, p->err);
  if (!out->sort || !sort_describe_by(out->sort, p->vars->metadata, p->err)) return false;
  sort_collate(out->sort, out->collation);
  return (!several || parse_n(p, &args[2].v, out)) && parse_input(p, &args[0].v, out);
}

static bool parse_several(struct accumulator_parser *p, const bson_value_t *arg, struct accumulator_call *out) {
  struct argument args[] = {{"n", 5787906}, {"input", 5787907}, {NULL}};
  bool by_arrival = p->name[1] == 'f' || p->name[1] == 'l';
  return read_arguments(p, arg, by_arrival ? 5787801 : 5787900, 5787901, args) && parse_n(p, &args[0].v, out) &&
         parse_input(p, &args[1].v, out);
}

[[nodiscard]] static bool bad_quantile(int32_t code, const bson_value_t *found, struct arena *a, struct error *err) {
  return error_set(err, code, "The $percentile 'p' field must be an array of numbers from [0.0, 1.0], but found: %s",
                   value_text(a, found));
}

bool accumulator_check_quantiles(const bson_value_t *v, struct arena *a, struct accumulator_call *out,
                                 struct error *err) {
  size_t n = 0;
  if (!value_is_array(v) || v->value.v_doc.data_len <= 5) {
    return bad_quantile(7750301, v, a, err);
  }
  for (bson_iter_t it = value_elements(v); bson_iter_next(&it);) n++;
  double *list = arena_alloc(a, n * sizeof *list);
  out->quantiles = list;
  out->n_quantiles = n;
  for (bson_iter_t it = value_elements(v); bson_iter_next(&it); list++) {
    const bson_value_t *p = bson_iter_value(&it);
    if (!value_is_number(p)) return bad_quantile(7750302, p, a, err);
    *list = value_double(p);
    if (!(*list >= 0 && *list <= 1)) return bad_quantile(7750303, p, a, err);
  }
  return true;
}

bool accumulator_check_method(const char *name, const bson_value_t *v, struct error *err) {
  if (!value_is_string(v)) {
    return error_set(err, ERR_TypeMismatch, "BSON field '%s.method' is the wrong type '%s', expected type 'string'",
                     name, type_name(v->value_type));
  }
  return value_equals_text(v, "approximate") ||
         error_set(err, ERR_BadValue, "Currently only 'approximate' can be used as percentile 'method'.");
}

static bool parse_quantiles(struct accumulator_parser *p, const bson_value_t *arg, struct accumulator_call *out) {
  bool listed = strcmp(p->name, "$percentile") == 0;
  struct argument args[] = {{"input", 40414}, {"method", 40414}, {listed ? "p" : NULL, 40414}, {NULL}};
  if (!read_arguments(p, arg, listed ? 7429703 : 7436100, 40415, args) ||
      !accumulator_check_method(p->name, &args[1].v, p->err))
    return false;
  if (listed) {
    bson_value_t list;
    const struct expression *e = expression_parse(p->arena, &args[2].v, p->vars, p->err);
    if (!e) return false;
    if (!expression_is_constant(e, &list)) {
      return error_set(p->err, 7750300,
                       "The $percentile 'p' field must be an array of constant values, but found value: %s.",
                       value_text(p->arena, &args[2].v));
    }
    if (!accumulator_check_quantiles(&list, p->arena, out, p->err)) return false;
  }
  return parse_input(p, &args[0].v, out);
}

const struct accumulator_type ACCUMULATORS_RANKING[] = {
    {"$top", add_sorted, merge_ranking, result_single, partial_ranking, parse_sorted, keep_first, "output"},
    {"$topN", add_sorted, merge_ranking, result_ranking, partial_ranking, parse_sorted, keep_first, "output"},
    {"$bottom", add_sorted, merge_ranking, result_single, partial_ranking, parse_sorted, keep_last, "output"},
    {"$bottomN", add_sorted, merge_ranking, result_ranking, partial_ranking, parse_sorted, keep_last, "output"},
    {"$firstN", add_arrival, merge_ranking, result_ranking, partial_ranking, parse_several, keep_first, "input"},
    {"$lastN", add_arrival, merge_ranking, result_ranking, partial_ranking, parse_several, keep_latest, "input"},
    {"$minN", add_value, merge_ranking, result_ranking, partial_ranking, parse_several, keep_least, "input"},
    {"$maxN", add_value, merge_ranking, result_ranking, partial_ranking, parse_several, keep_greatest, "input"},
    {"$median", add_quantile, merge_quantiles, result_median, partial_quantiles, parse_quantiles, begin_quantiles,
     "input"},
    {"$percentile", add_quantile, merge_quantiles, result_percentile, partial_quantiles, parse_quantiles,
     begin_quantiles, "input"},
    {NULL},
};
