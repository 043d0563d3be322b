// The values that one condition admits.
#include "common/query/match/bounds_leaf.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "common/bson/hash.h"
#include "common/query/type_names.h"
#include "common/query/values.h"

static const uint8_t EMPTY_DOCUMENT[] = {5, 0, 0, 0, 0};

static bson_value_t empty_document(bson_type_t type) {
  return value_raw(type, EMPTY_DOCUMENT, sizeof EMPTY_DOCUMENT);
}

static bson_value_t oid_of(uint8_t byte) {
  bson_value_t v = {.value_type = BSON_TYPE_OID};
  memset(v.value.v_oid.bytes, byte, sizeof v.value.v_oid.bytes);
  return v;
}

static bson_value_t timestamp_of(uint32_t n) {
  bson_value_t v = {.value_type = BSON_TYPE_TIMESTAMP};
  v.value.v_timestamp.timestamp = n;
  v.value.v_timestamp.increment = n;
  return v;
}

// Sets *out to all values, except NaN, that are comparable with a value of this type. Returns false if there is no such
// interval for the type.
static bool type_range(bson_type_t type, struct interval *out) {
  bson_value_t binary = {.value_type = BSON_TYPE_BINARY};
  switch (type) {
  case BSON_TYPE_INT32:
  case BSON_TYPE_INT64:
  case BSON_TYPE_DOUBLE:
  case BSON_TYPE_DECIMAL128: *out = interval_of(value_real(-INFINITY), true, value_real(INFINITY), true); return true;
  case BSON_TYPE_UTF8:
  case BSON_TYPE_SYMBOL:
    *out = interval_of(value_str(""), true, empty_document(BSON_TYPE_DOCUMENT), false);
    return true;
  case BSON_TYPE_DOCUMENT:
    *out = interval_of(empty_document(BSON_TYPE_DOCUMENT), true, empty_document(BSON_TYPE_ARRAY), false);
    return true;
  case BSON_TYPE_BINARY: *out = interval_of(binary, true, oid_of(0), false); return true;
  case BSON_TYPE_OID: *out = interval_of(oid_of(0), true, oid_of(0xff), true); return true;
  case BSON_TYPE_BOOL: *out = interval_of(value_bool(false), true, value_bool(true), true); return true;
  case BSON_TYPE_DATE_TIME: *out = interval_of(value_date(INT64_MIN), true, value_date(INT64_MAX), true); return true;
  case BSON_TYPE_TIMESTAMP: *out = interval_of(timestamp_of(0), true, timestamp_of(UINT32_MAX), true); return true;
  case BSON_TYPE_NULL:
  case BSON_TYPE_UNDEFINED:
  case BSON_TYPE_MINKEY:
  case BSON_TYPE_MAXKEY: *out = interval_point((bson_value_t){.value_type = type}); return true;
  default: return false;
  }
}

static bool is_nan(const bson_value_t *v) {
  return value_is_number(v) && isnan(value_double(v));
}

static struct interval_set one(struct arena *a, struct interval i) {
  return intervals_from(a, &i, 1);
}

// Returns the keys for {a: v}. If `v` is an array, a matching document has the key of its first element, or has `v`
// itself as an element.
static struct interval_set equal_to(const struct leaf_field *b, const bson_value_t *v, bool *exact) {
  struct arena *a = b->arena;
  *exact = v->value_type != BSON_TYPE_ARRAY && (v->value_type != BSON_TYPE_NULL || b->null_is_exact);
  if (v->value_type != BSON_TYPE_ARRAY) return one(a, interval_point(*v));
  bson_iter_t it;
  struct interval two[2] = {interval_point(*v), interval_point((bson_value_t){.value_type = BSON_TYPE_UNDEFINED})};
  if (value_iter(v, &it) && bson_iter_next(&it)) two[1] = interval_point(*bson_iter_value(&it));
  return intervals_from(a, two, 2);
}

// $lt, $lte, $gt, $gte: the part of the operand's type below or above it.
static struct interval_set order_set(const struct leaf_field *b, const struct match_node *n, bool *exact) {
  struct arena *a = b->arena;
  const bson_value_t *v = &n->value;
  bool or_equal = n->kind == MATCH_LTE || n->kind == MATCH_GTE, less = n->kind == MATCH_LT || n->kind == MATCH_LTE;
  struct interval i;
  *exact = v->value_type != BSON_TYPE_NULL;
  if (b->of_expression || v->value_type == BSON_TYPE_MINKEY || v->value_type == BSON_TYPE_MAXKEY) {
    i = intervals_all(a).list[0]; // these compare with every type, also with an array as a whole
    *exact = !b->arrays;
    if (b->arrays) return intervals_all(a);
  } else if (!type_range(v->value_type, &i)) {
    *exact = false;
    return intervals_all(a);
  } else if (is_nan(v)) {
    i = interval_point(*v);
  }
  if (less) {
    i.high = *v;
    i.high_inclusive = or_equal;
  } else {
    i.low = *v;
    i.low_inclusive = or_equal;
  }
  return one(a, i);
}

// Sets two intervals. The first has the strings that begin with the pattern's literal prefix, or else all strings. The
// second is the regex itself, stored as a value. Under a collation the prefix cannot be used, because a key does not
// begin as its string does.
static void regex_intervals(const struct leaf_field *b, const bson_value_t *re, struct interval out[2], bool *exact) {
  struct arena *a = b->arena;
  size_t len;
  const char *pattern = re->value.v_regex.regex;
  const char *prefix = regex_prefix(a, pattern, strlen(pattern), re->value.v_regex.options, &len, exact);
  out[1] = interval_point(*re);
  type_range(BSON_TYPE_UTF8, &out[0]);
  *exact &= !b->collated;
  if (len == 0 || b->collated) return;
  out[0].low = value_strn(prefix, len);
  // The interval ends at the prefix with its last byte incremented. That need not be valid UTF-8, because keys are
  // compared bytewise. The increment cannot overflow, because 0xFF never occurs in UTF-8.
  char *after = arena_strndup(a, prefix, len);
  after[len - 1] = (char)((unsigned char)after[len - 1] + 1);
  out[0].high = value_strn(after, len);
}

// Returns true if an equality with the value matches exactly one key, which is the value itself.
static bool is_own_key(const bson_value_t *v) {
  return v->value_type != BSON_TYPE_ARRAY && v->value_type != BSON_TYPE_NULL;
}

static struct interval_set in_set(const struct leaf_field *b, const struct match_node *n, bool *exact) {
  struct arena *a = b->arena;
  // The plain values are sorted already. They stay apart from the other intervals, which need a sort.
  struct interval *points = arena_alloc(a, n->n_in * sizeof *points);
  size_t n_points = 0, count = 0;
  for (size_t i = 0; i < n->n_in; i++) {
    if (is_own_key(&n->in[i])) points[n_points++] = interval_point(n->in[i]);
  }
  struct interval *list = arena_alloc(a, 2 * (n->n_in - n_points + n->n_regexes) * sizeof *list);
  *exact = true;
  for (size_t i = 0; i < n->n_in; i++) {
    bool one_exact;
    if (is_own_key(&n->in[i])) continue;
    struct interval_set s = equal_to(b, &n->in[i], &one_exact);
    for (size_t k = 0; k < s.n; k++) list[count++] = s.list[k];
    *exact &= one_exact;
  }
  for (size_t i = 0; i < n->n_regexes; i++) {
    bool one_exact;
    regex_intervals(b, &n->regex_values[i], list + count, &one_exact);
    count += 2;
    *exact &= one_exact;
  }
  struct interval_set parts[] = {intervals_in_place(points, n_points), intervals_in_place(list, count)};
  return count ? intervals_union(a, parts, 2) : parts[0];
}

static struct interval_set type_set(struct arena *a, const struct match_node *n) {
  struct interval list[32];
  size_t count = 0;
  for (int code = -1; code <= 127; code++) {
    bson_type_t type;
    if (!type_from_number(code, &type) || !(n->types & type_bit(type))) continue;
    if (!type_range(type, &list[count])) return intervals_all(a);
    if (type_bit(type) & type_bits_number()) list[count].low = value_real(NAN);
    count++;
  }
  return intervals_from(a, list, count);
}

struct interval_set bounds_of_leaf(const struct leaf_field *b, const struct match_node *n, bool *exact) {
  struct arena *a = b->arena;
  struct interval i[2];
  *exact = false;
  switch (n->kind) {
  case MATCH_EQ: return equal_to(b, &n->value, exact);
  case MATCH_LT:
  case MATCH_LTE:
  case MATCH_GT:
  case MATCH_GTE: return order_set(b, n, exact);
  case MATCH_IN: return in_set(b, n, exact);
  case MATCH_REGEX: regex_intervals(b, &n->regex_values[0], i, exact); return intervals_from(a, i, 2);
  case MATCH_TYPE: return type_set(a, n);
  case MATCH_MOD: type_range(BSON_TYPE_DOUBLE, &i[0]); return one(a, i[0]);
  default: return intervals_all(a);
  }
}

static int ascending(const void *a, const void *b) {
  int64_t x = *(const int64_t *)a, y = *(const int64_t *)b;
  return (x > y) - (x < y);
}

struct interval_set bounds_of_hashes(struct arena *a, const struct match_node *n) {
  enum {
    MOST_HASHED = 250000
  }; // planning cannot yield, and hashing and sorting cost about a microsecond for each value
  const bson_value_t *values = n->kind == MATCH_EQ ? &n->value : n->in;
  size_t count = n->kind == MATCH_EQ ? 1 : n->n_in;
  if ((n->kind != MATCH_EQ && n->kind != MATCH_IN) || n->n_regexes || count > MOST_HASHED) return intervals_all(a);
  int64_t *hashes = arena_alloc(a, count * sizeof *hashes);
  struct interval *list = arena_alloc(a, count * sizeof *list);
  for (size_t i = 0; i < count; i++) {
    if (values[i].value_type == BSON_TYPE_ARRAY) return intervals_all(a);
    hashes[i] = bson_hash64(&values[i], 0);
  }
  if (count > 1) qsort(hashes, count, sizeof *hashes, ascending);
  for (size_t i = 0; i < count; i++) list[i] = interval_point(value_int64(hashes[i]));
  return intervals_in_place(list, count);
}
