// See lookup_index.h.
#include "common/query/pipeline/stages/lookup_index.h"

#include "common/base/fast_hash.h"
#include "common/query/pipeline/rewrite/internal.h"
#include "common/query/pipeline/stages/foreign.h"
#include "common/query/variables.h"

struct entry {
  uint32_t hash, position;
};
static_assert(sizeof(struct entry) == LOOKUP_INDEX_BYTES, "the cache counts the size of the index");

struct lookup_index {
  const bson_t *filter;
  bson_value_t sought;   // the expression of the variables
  bool seeks_elements;   // its value is the array of an $in
  struct entry *entries; // ordered by hash, and then by position
  size_t n;
};

// --- finding the comparison ---

struct search {
  struct arena *arena;
  struct variables *constants;
  struct lookup_index *index;
  const struct expression *key; // NULL until the comparison is found
};

static const struct expression *parse(struct arena *a, const bson_value_t *spec, struct variables *vars) {
  struct error ignored = {0};
  return expression_parse(a, spec, vars, &ignored);
}

static bool take_operands(struct search *s, const bson_value_t *key, const bson_value_t *sought) {
  struct dependencies reads = {.arena = s->arena};
  depend_on_expression(&reads, sought);
  if (reads.n || reads.whole || parse(s->arena, sought, s->constants)) return false;
  s->key = parse(s->arena, key, s->constants);
  s->index->sought = *sought;
  return s->key != NULL;
}

static bool is_leaf(const bson_value_t *v) {
  return !value_is_doc(v) && !value_is_array(v);
}

// These two functions return false if the search must end. It ends at a condition that can fail, because the index would
// hide the errors of that condition.
static bool search_expression(struct search *s, const bson_value_t *spec) {
  static const char *const comparisons[] = {"$eq", "$ne", "$lt", "$lte", "$gt", "$gte"};
  bson_value_t operands = value_missing();
  bson_iter_t it;
  const char *name = spec_operator(spec, &operands);
  if (!value_is_array(&operands) || !budget_check(s->constants->budget, NULL)) return is_leaf(spec);
  if (!strcmp(name, "$and")) {
    for (spec_open(&operands, &it); bson_iter_next(&it);) {
      if (!search_expression(s, bson_iter_value(&it))) return false;
    }
    return true;
  }
  bson_value_t pair[2] = {0};
  spec_open(&operands, &it);
  for (size_t i = 0; i < 2 && bson_iter_next(&it); i++) pair[i] = *bson_iter_value(&it);
  s->index->seeks_elements = !strcmp(name, "$in");
  if ((s->index->seeks_elements || !strcmp(name, "$eq")) && take_operands(s, &pair[0], &pair[1])) return false;
  if (!strcmp(name, "$eq") && take_operands(s, &pair[1], &pair[0])) return false;
  for (size_t i = 0; i < sizeof comparisons / sizeof *comparisons; i++) {
    if (!strcmp(name, comparisons[i])) return is_leaf(&pair[0]) && is_leaf(&pair[1]);
  }
  return false;
}

static bool search_filter(struct search *s, const bson_value_t *filter) {
  bson_iter_t it, part;
  for (spec_open(filter, &it); bson_iter_next(&it);) {
    const char *name = bson_iter_key(&it);
    if (!strcmp(name, "$and")) {
      for (spec_open(bson_iter_value(&it), &part); bson_iter_next(&part);) {
        if (!search_filter(s, bson_iter_value(&part))) return false;
      }
    } else if (name[0] == '$' && (strcmp(name, "$expr") != 0 || !search_expression(s, bson_iter_value(&it)))) {
      return false;
    }
  }
  return true;
}

static const bson_t *filter_of(struct arena *a, const bson_value_t *spec) {
  return arena_bson_view(a, spec->value.v_doc.data, spec->value.v_doc.data_len);
}

// --- the entries ---

static uint32_t hash_of(const struct variables *vars, const bson_value_t *v, struct buf *key) {
  buf_clear(key);
  if (!value_is_nullish(v)) key_append_by(vars->collation, key, v, false);
  return fnv1a_32(key->data, key->len);
}

// Compares two numbers, or two entries by their hashes.
static int compare_numbers(const void *a, const void *b) {
  uint32_t x = *(const uint32_t *)a, y = *(const uint32_t *)b;
  return (x > y) - (x < y);
}

struct lookup_index *lookup_index_new(struct arena *a, const struct stage *match, struct variables *constants,
                                      const struct key *docs, size_t n) {
  if (!stage_is(match, "$match")) return NULL;
  struct lookup_index *x = arena_zalloc(a, sizeof *x);
  struct search s = {a, constants, x};
  bson_value_t filter = value_copy(a, &match->spec);
  x->filter = filter_of(a, &filter);
  if (stages_are_repeatable(x->filter)) (void)search_filter(&s, &filter);
  if (!s.key) return NULL;
  struct buf key __attribute__((cleanup(buf_cleanup))) = {0};
  x->entries = arena_alloc(a, n * sizeof *x->entries);
  for (; x->n < n; x->n++) {
    bson_value_t v;
    arena_reset(match->scratch);
    const bson_t *doc = arena_bson_view(match->scratch, docs[x->n].data, docs[x->n].len);
    if (!budget_spend(constants->budget, 2, NULL) || !expression_eval(s.key, match->scratch, doc, &v, NULL))
      return NULL;
    x->entries[x->n] = (struct entry){hash_of(constants, &v, &key), (uint32_t)x->n};
  }
  return budget_sort(constants->budget, x->entries, n, sizeof *x->entries, compare_numbers, NULL) ? x : NULL;
}

// --- selecting ---

struct numbers {
  uint32_t *at;
  size_t n, capacity;
};

static bool add_number(const struct pipeline *p, struct numbers *list, uint32_t number) {
  list->at = arena_grow(p->arena, list->at, list->n, &list->capacity, sizeof number);
  list->at[list->n++] = number;
  return budget_spend(p->vars->budget, 1, NULL);
}

static bool sort_numbers(const struct pipeline *p, struct numbers *list) {
  return list->n < 2 || budget_sort(p->vars->budget, list->at, list->n, sizeof *list->at, compare_numbers, NULL);
}

static bool sought_hashes(const struct lookup_index *x, const struct pipeline *p, struct numbers *out) {
  struct buf key __attribute__((cleanup(buf_cleanup))) = {0};
  const struct expression *e = parse(p->arena, &x->sought, p->vars);
  bson_value_t v;
  if (!e || !expression_eval(e, p->arena, arena_bson(p->arena), &v, NULL)) return false;
  if (!x->seeks_elements) return add_number(p, out, hash_of(p->vars, &v, &key));
  if (!value_is_array(&v)) return false;
  for (bson_iter_t it = value_elements(&v); bson_iter_next(&it);) {
    if (!add_number(p, out, hash_of(p->vars, bson_iter_value(&it), &key))) return false;
  }
  return sort_numbers(p, out);
}

static size_t first_entry(const struct lookup_index *x, uint32_t hash) {
  size_t low = 0;
  for (size_t high = x->n; low < high;) {
    size_t middle = low + (high - low) / 2;
    if (x->entries[middle].hash < hash)
      low = middle + 1;
    else
      high = middle;
  }
  return low;
}

void lookup_index_select(const struct lookup_index *x, const struct stage *match, struct candidates *out) {
  const struct pipeline *p = match->pipeline;
  struct numbers hashes = {0}, positions = {0};
  if (!stage_is(match, "$match") || !doc_equal_bytes(filter_of(p->arena, &match->spec), x->filter) ||
      !sought_hashes(x, p, &hashes))
    return;
  for (size_t i = 0; i < hashes.n; i++) {
    if (!budget_check(p->vars->budget, NULL)) return;
    if (i && hashes.at[i] == hashes.at[i - 1]) continue;
    for (size_t k = first_entry(x, hashes.at[i]); k < x->n && x->entries[k].hash == hashes.at[i]; k++) {
      if (!add_number(p, &positions, x->entries[k].position)) return;
    }
  }
  if (sort_numbers(p, &positions)) *out = (struct candidates){positions.at, positions.n};
}
