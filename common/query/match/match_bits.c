// $bitsAllSet, $bitsAllClear, $bitsAnySet, $bitsAnyClear.
#include "common/query/match/match_internal.h"

#include <math.h>
#include <string.h>

#include "common/query/values.h"

static int compare_positions(const void *a, const void *b) {
  uint32_t x = *(const uint32_t *)a, y = *(const uint32_t *)b;
  return x < y ? -1 : x > y;
}

static bool positions_of_array(struct match_parser *p, const bson_value_t *arg, struct bits_test *out) {
  size_t entries = value_count(arg);
  out->positions = arena_alloc(p->arena, entries * sizeof *out->positions);
  for (bson_iter_t it = value_elements(arg); bson_iter_next(&it);) {
    const bson_value_t *v = bson_iter_value(&it);
    int64_t n;
    if (!value_is_number(v) || !value_is_integral(v, &n)) {
      return error_set(p->err, ERR_BadValue, "bit positions must be an integer but got: %s", value_text(p->arena, v));
    }
    if (n < 0) {
      return error_set(p->err, ERR_BadValue, "bit positions must be >= 0 but got: %s", value_text(p->arena, v));
    }
    if (n > INT32_MAX) {
      return error_set(p->err, ERR_BadValue, "bit positions cannot be represented as a 32-bit signed integer: %s",
                       value_text(p->arena, v));
    }
    out->positions[out->n++] = (uint32_t)n;
    if (!budget_check(p->runtime->budget, p->err)) return false;
  }
  return budget_sort(p->runtime->budget, out->positions, out->n, sizeof *out->positions, compare_positions, p->err);
}

static bool mask_of_number(struct match_parser *p, const struct match_operator *op, const bson_value_t *arg,
                           struct bits_test *out) {
  int64_t n;
  if (!value_is_integral(arg, &n)) {
    return error_set(p->err, ERR_FailedToParse, "Expected an integer: %s: %s", op->name, value_text(p->arena, arg));
  }
  if (n < 0) {
    return error_set(p->err, ERR_FailedToParse, "Expected a non-negative number in: %s: %s", op->name,
                     value_text(p->arena, arg));
  }
  uint8_t *bytes = arena_alloc(p->arena, sizeof n);
  for (size_t i = 0; i < sizeof n; i++) bytes[i] = (uint8_t)((uint64_t)n >> (8 * i));
  out->mask = bytes;
  out->mask_len = sizeof n;
  return true;
}

bool match_parse_bits(const struct match_leaf *l) {
  struct match_parser *p = l->p;
  const struct match_operator *op = l->op;
  const bson_value_t *arg = l->arg;
  struct match_node *n = match_node_new(p, MATCH_BITS, op->name, l->path);
  n->value = *arg;
  n->test = match_test_bits;
  bool any = strncmp(op->name, "$bitsAny", 8) == 0, set = strcmp(op->name + 8, "Set") == 0;
  n->bits.mode = any ? (set ? BITS_ANY_SET : BITS_ANY_CLEAR) : (set ? BITS_ALL_SET : BITS_ALL_CLEAR);
  if (value_is_array(arg)) {
    if (!positions_of_array(p, arg, &n->bits)) return false;
  } else if (value_is_number(arg)) {
    if (!mask_of_number(p, op, arg, &n->bits)) return false;
  } else if (arg->value_type == BSON_TYPE_BINARY) {
    n->bits.mask = arg->value.v_binary.data;
    n->bits.mask_len = arg->value.v_binary.data_len;
  } else {
    return error_set(p->err, ERR_BadValue, "%s takes an Array, a number, or a BinData but received: %s: %s", l->path,
                     op->name, value_text(p->arena, arg));
  }

  match_node_add(p, l->to, n);
  return true;
}

// Returns bit i of a number in two's complement, with sign extension. The bits beyond the end of binary data are zero.
static bool bit_of_number(int64_t v, uint32_t i) {
  return i < 63 ? v >> i & 1 : v < 0;
}

static bool bit_of_bytes(const uint8_t *data, size_t len, uint32_t i) {
  return i / 8 < len && data[i / 8] >> (i % 8) & 1;
}

static uint8_t byte_of_number(int64_t v, size_t i) {
  return (uint8_t)(v >> (i < sizeof v ? 8 * i : 63));
}

bool match_test_bits(const struct match_node *n, const bson_value_t *v) {
  int64_t number = 0;
  bool binary = v && v->value_type == BSON_TYPE_BINARY;
  // A number can match only if its value is an integer that fits in 64 bits.
  if (!v || (!binary && (!value_is_number(v) || !value_is_integral(v, &number)))) return false;
  bool want = n->bits.mode == BITS_ALL_SET || n->bits.mode == BITS_ANY_SET;
  bool all = n->bits.mode == BITS_ALL_SET || n->bits.mode == BITS_ALL_CLEAR;
  for (size_t i = 0; i < n->bits.n; i++) {
    uint32_t at = n->bits.positions[i];
    bool bit =
        binary ? bit_of_bytes(v->value.v_binary.data, v->value.v_binary.data_len, at) : bit_of_number(number, at);
    if ((bit == want) != all) return !all;
  }
  for (size_t i = 0; i < n->bits.mask_len; i++) {
    uint8_t byte = !binary ? byte_of_number(number, i) : i < v->value.v_binary.data_len ? v->value.v_binary.data[i] : 0;
    // The bits that decide are those that differ from the wanted state for "all", and those that have it for "any".
    if ((want == all ? ~byte : byte) & n->bits.mask[i]) return !all;
  }
  return all;
}
