// Reads an expression into a tree of terms, and then writes the terms that restrict a field as a filter.
#include "common/query/match/implied.h"

#include <string.h>

#include "common/bson/doc_array.h"
#include "common/query/values.h"

struct term {
  enum term_kind { TERM_UNKNOWN, TERM_TRUE, TERM_FALSE, TERM_COMPARISON, TERM_AND, TERM_OR } kind;
  bool restricts; // the term implies a condition
  const char *path, *comparison;
  bson_value_t value;
  struct term *first, *next; // the operands of $and or $or that imply a condition
};

struct derivation {
  struct arena *arena;
  const struct implied_options *options;
  size_t written; // bytes of comparisons
  struct error *err;
};

static const struct comparison {
  const char *name, *mirrored;
} COMPARISONS[] = {{"$eq", "$eq"}, {"$lt", "$gt"}, {"$lte", "$gte"}, {"$gt", "$lt"}, {"$gte", "$lte"}, {NULL}};

static const struct comparison *comparison_named(const char *name) {
  const struct comparison *c = COMPARISONS;
  while (c->name && strcmp(c->name, name) != 0) c++;
  return c->name ? c : NULL;
}

bool implied_uses_operator(const char *name) {
  return comparison_named(name) != NULL;
}

// Returns "a.b" for "$a.b" and "$$ROOT.a.b", "" for the whole document, and NULL for any other expression.
static const char *path_of(const bson_value_t *v) {
  if (!value_is_string(v) || v->value.v_utf8.str[0] != '$') return NULL;
  const char *text = v->value.v_utf8.str;
  if (text[1] != '$') return text + 1;
  size_t n = strcspn(text, ".");
  bson_value_t variable = value_strn(text, n);
  if (!value_equals_text(&variable, "$$ROOT") && !value_equals_text(&variable, "$$CURRENT")) return NULL;
  return text + n + (text[n] == '.');
}

bool implied_reads_document(const bson_value_t *expression) {
  if (!value_is_doc(expression) && !value_is_array(expression)) return path_of(expression) != NULL;
  for (bson_iter_t it = value_elements(expression); bson_iter_next(&it);) {
    bool literal = !strcmp(bson_iter_key(&it), "$literal") || !strcmp(bson_iter_key(&it), "$const");
    if (!literal && implied_reads_document(bson_iter_value(&it))) return true;
  }
  return false;
}

// --- reading ---

static bool read_term(struct derivation *d, const bson_value_t *expression, struct term *out);

static bool read_comparison(struct derivation *d, const char *name, const char *path, const bson_value_t *operand,
                            struct term *out) {
  bson_value_t v;
  if (!*path || *path == '$') return true;
  if (!d->options->constant(d->options->ctx, operand, &v)) return false;
  // A path that leads through an array yields a new array, which is not a key of any index.
  if (value_is_array(&v) || value_is_missing(&v) || v.value_type == BSON_TYPE_UNDEFINED) return true;
  if (v.value_type == BSON_TYPE_REGEX && strcmp(name, "$eq") != 0) return true;
  // A missing field is less than null, but its key is null.
  if (v.value_type == BSON_TYPE_NULL && !strcmp(name, "$lt")) name = "$lte";
  *out = (struct term){.kind = TERM_COMPARISON, .restricts = true, .path = path, .comparison = name, .value = v};
  return true;
}

// MongoDB's router sends a constant $expr to all shards.
static struct term constant_term(const struct derivation *d, bool truth) {
  return (struct term){.kind = truth ? TERM_TRUE : TERM_FALSE, .restricts = !truth && !d->options->for_targeting};
}

static bool is_same_document(const bson_value_t *x, const bson_value_t *y) {
  return value_is_doc(x) && value_is_doc(y) && x->value.v_doc.data_len == y->value.v_doc.data_len &&
         !memcmp(x->value.v_doc.data, y->value.v_doc.data, x->value.v_doc.data_len);
}

static bool read_list(struct derivation *d, enum term_kind kind, const bson_value_t *operands, struct term *out) {
  if (!value_is_array(operands)) return read_term(d, operands, out);
  struct term list = {.kind = kind}, **end = &list.first, last = {0}, operand;
  bson_value_t previous = value_missing();
  size_t varying = 0, constants = 0;
  for (bson_iter_t it = value_elements(operands); bson_iter_next(&it);) {
    // The shape of a long list repeats one operand.
    if (varying > 1 && is_same_document(&previous, bson_iter_value(&it))) continue;
    previous = *bson_iter_value(&it);
    if (!read_term(d, &previous, &operand)) return false;
    if (operand.kind == (kind == TERM_AND ? TERM_TRUE : TERM_FALSE)) {
      constants++;
      continue;
    }
    if (operand.kind == TERM_FALSE) *out = operand;
    if (operand.kind == TERM_FALSE || (kind == TERM_OR && !operand.restricts)) return true;
    varying++;
    last = operand;
    if (!operand.restricts) continue;
    *end = arena_memdup(d->arena, &operand, sizeof operand);
    end = &(*end)->next;
    list.restricts = true;
  }
  // If a single operand remains beside constants, MongoDB converts it to a boolean, which hides it from the router.
  if (d->options->for_targeting && constants && varying == 1 && last.kind != kind) return true;
  *out = !varying ? constant_term(d, kind == TERM_AND) : varying == 1 ? last : list;
  return true;
}

static bool read_pair(const bson_value_t *operands, bson_value_t pair[2]) {
  bson_iter_t it;
  size_t n = 0;
  if (!value_is_array(operands) || !value_iter(operands, &it)) return false;
  while (n < 2 && bson_iter_next(&it)) pair[n++] = *bson_iter_value(&it);
  return n == 2;
}

static bool read_term(struct derivation *d, const bson_value_t *expression, struct term *out) {
  bson_iter_t it;
  bson_value_t pair[2], constant;
  *out = (struct term){.kind = TERM_UNKNOWN};
  if (!budget_spend(d->options->budget, 2, d->err)) return false;
  if (value_is_doc(expression) && value_iter(expression, &it) && bson_iter_next(&it)) {
    const char *name = bson_iter_key(&it);
    if (!strcmp(name, "$and")) return read_list(d, TERM_AND, bson_iter_value(&it), out);
    if (!strcmp(name, "$or")) return read_list(d, TERM_OR, bson_iter_value(&it), out);
    const struct comparison *c = comparison_named(name);
    if (c && read_pair(bson_iter_value(&it), pair)) {
      const char *left = path_of(&pair[0]), *right = path_of(&pair[1]);
      if (left) return read_comparison(d, c->name, left, &pair[1], out);
      if (right) return read_comparison(d, c->mirrored, right, &pair[0], out);
    }
  }
  if (implied_reads_document(expression)) return true;
  if (!d->options->constant(d->options->ctx, expression, &constant)) return false;
  if (!value_is_missing(&constant)) *out = constant_term(d, !value_is_nullish(&constant) && value_truthy(&constant));
  return true;
}

// --- writing ---

static bool write_term(struct derivation *d, const struct term *t, bson_t *out);

static const struct term *unwrapped(const struct term *t) {
  while (t->first && !t->first->next) t = t->first;
  return t;
}

// Inside $in, a regular expression is a pattern, and a document could be taken for an operator.
static bool fits_in_list(const struct term *t) {
  return t->kind == TERM_COMPARISON && !strcmp(t->comparison, "$eq") && t->value.value_type != BSON_TYPE_REGEX &&
         !value_is_doc(&t->value);
}

static bool joins_next(const struct term *t) {
  const struct term *x = unwrapped(t), *y = t->next ? unwrapped(t->next) : NULL;
  return y && fits_in_list(x) && fits_in_list(y) && !strcmp(x->path, y->path);
}

// Writes consecutive equalities of an $or as one $in, whose parsed form is far smaller. Leaves *t at the last of them.
static bool write_in(struct derivation *d, const struct term **t, bson_t *out) {
  bool ok;
  bson_t *condition = DOC_BEGIN(out, unwrapped(*t)->path);
  struct bson_array values = BSON_ARRAY_BEGIN(condition, "$in");
  for (;; *t = (*t)->next) {
    bson_array_add_value(&values, unwrapped(*t)->value);
    ok = budget_spend(d->options->budget, 1, d->err);
    if (!ok || !joins_next(*t) || d->written + values.bson->len > DOC_MAX_BYTES) break;
  }
  d->written += values.bson->len;
  bson_array_end(condition, &values);
  bson_append_document_end(out, condition);
  return ok;
}

// Merges nested lists of the same kind, because the planner splits only one level of $or.
static bool write_operands(struct derivation *d, const struct term *list, struct bson_array *out) {
  bool ok = true;
  for (const struct term *t = list->first; ok && t; t = t->next) {
    if (unwrapped(t)->kind == list->kind) {
      ok = write_operands(d, unwrapped(t), out);
      continue;
    }
    bson_t *operand = BSON_ARRAY_BEGIN_DOC(out);
    bool joins = list->kind == TERM_OR && joins_next(t) && d->written <= DOC_MAX_BYTES;
    ok = joins ? write_in(d, &t, operand) : write_term(d, unwrapped(t), operand);
    bson_array_end_doc(out, operand);
  }
  return ok;
}

static bool write_term(struct derivation *d, const struct term *t, bson_t *out) {
  if (t->first) {
    struct bson_array operands = BSON_ARRAY_BEGIN(out, t->kind == TERM_AND ? "$and" : "$or");
    bool ok = write_operands(d, t, &operands);
    bson_array_end(out, &operands);
    return ok;
  }
  if (t->kind == TERM_FALSE) {
    BSON_APPEND_INT32(out, "$alwaysFalse", 1);
  } else if (d->written <= DOC_MAX_BYTES) { // many comparisons can repeat one large variable
    bson_t *condition = DOC_BEGIN(out, t->path);
    doc_append_value(condition, t->comparison, &t->value);
    d->written += condition->len;
    bson_append_document_end(out, condition);
  }
  return budget_spend(d->options->budget, 2, d->err);
}

const bson_t *implied_filter(struct arena *a, const bson_value_t *expression, const struct implied_options *o,
                             struct error *err) {
  struct derivation d = {.arena = a, .options = o, .err = err};
  struct term root;
  bson_t *filter = arena_bson(a);
  if (!read_term(&d, expression, &root)) return NULL;
  return !root.restricts || write_term(&d, unwrapped(&root), filter) ? filter : NULL;
}
