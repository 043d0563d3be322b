// See key_traits.h.
#include "common/workload/key_traits.h"

#include <ctype.h>
#include <math.h>
#include <string.h>

#include "common/bson/doc.h"
#include "common/workload/shape.h"

enum { MIN_STEPS = 20 };                         // new extremes that are needed to call a key monotonic
static const double MONOTONIC_COEFFICIENT = 0.7; // MongoDB's threshold

bool cardinality_is_low(int64_t distinct, int64_t samples) {
  return samples >= ENOUGH_SAMPLES && distinct > 0 && distinct <= FEW_VALUES;
}

// Welford's method avoids the cancellation that sums of squares would have with large record ids.
void correlation_add(struct correlation *c, double time, double weight) {
  if (weight <= 0) return;
  double rank = c->weight + weight / 2, rank_step = rank - c->mean_rank, time_step = time - c->mean_time;
  c->weight += weight;
  c->mean_rank += rank_step * (weight / c->weight);
  c->mean_time += time_step * (weight / c->weight);
  c->rank_squares += weight * rank_step * (rank - c->mean_rank);
  c->time_squares += weight * time_step * (time - c->mean_time);
  c->products += weight * rank_step * (time - c->mean_time);
}

double correlation_coefficient(const struct correlation *c) {
  return c->time_squares > 0 && c->rank_squares > 0 ? c->products / sqrt(c->rank_squares * c->time_squares) : NAN;
}

bool correlation_is_monotonic(double coefficient) {
  return fabs(coefficient) >= MONOTONIC_COEFFICIENT;
}

// Concurrent clients insert timestamps slightly out of order, so four fifths of the inserts are enough.
bool steps_are_monotonic(int64_t rises, int64_t falls, int64_t others) {
  int64_t steps = rises > falls ? rises : falls;
  return steps >= MIN_STEPS && 5 * steps >= 4 * (rises + falls + others);
}

bool key_is_mutable(int64_t changes, int64_t restricting) {
  return changes > 1 && 2 * changes > restricting;
}

bool key_allows_index(const struct shard_key *key, const bson_t *spec) {
  bson_t pattern;
  if (!doc_bool(spec, "unique", false) || !doc_doc(spec, "key", &pattern)) return true;
  bool is_by_id = !strcmp(doc_first_key(&pattern), "_id");
  return shard_key_allows_unique(key, &pattern) && (is_by_id || !is_collated(spec, NULL));
}

bool key_is_unique_by_index(const struct shard_key *key, const bson_t *spec) {
  bson_t pattern;
  if (!doc_doc(spec, "key", &pattern) || bson_count_keys(&pattern) != key->n || !shard_key_keeps_unique(key, &pattern))
    return false;
  if (doc_bool(spec, "sparse", false) || doc_has(spec, "partialFilterExpression")) return false;
  return doc_bool(spec, "unique", key->n == 1 && doc_has(&pattern, "_id"));
}

static void add_string(struct buf *out, const char *s) {
  buf_add_byte(out, '"');
  for (; *s; s++) {
    if ((unsigned char)*s < ' ')
      buf_printf(out, "\\u%04x", (unsigned)*s);
    else
      buf_printf(out, "%s%c", *s == '"' || *s == '\\' ? "\\" : "", *s);
  }
  buf_add_byte(out, '"');
}

static void add_property_name(struct buf *out, const char *name) {
  bool is_identifier = *name && !isdigit((unsigned char)*name);
  for (const char *c = name; *c; c++) is_identifier &= isalnum((unsigned char)*c) || *c == '_' || *c == '$';
  if (!strcmp(name, "__proto__")) // without the brackets, it would set the object's prototype
    buf_printf(out, "[\"%s\"]", name);
  else if (is_identifier)
    buf_printf(out, "%s", name);
  else
    add_string(out, name);
}

const char *pattern_text(struct arena *a, const bson_t *pattern) {
  struct buf text __attribute__((cleanup(buf_cleanup))) = {0};
  for (bson_iter_t it = doc_iter(pattern); bson_iter_next(&it);) {
    if (text.len > 0) buf_printf(&text, ", ");
    add_property_name(&text, bson_iter_key(&it));
    buf_printf(&text, ": ");
    if (BSON_ITER_HOLDS_UTF8(&it))
      add_string(&text, bson_iter_utf8(&it, NULL));
    else
      buf_printf(&text, "%d", iter_is_number(&it) && iter_i64(&it) < 0 ? -1 : 1);
  }
  return arena_printf(a, "{%s}", buf_str(&text));
}

bool namespace_matches(const char *pattern, const char *ns) {
  const char *star = NULL, *resume = NULL;
  while (*ns != '\0') {
    if (*pattern == '*') {
      star = ++pattern;
      resume = ns;
    } else if (*pattern == *ns) {
      pattern++;
      ns++;
    } else if (star != NULL) {
      pattern = star;
      ns = ++resume;
    } else {
      return false;
    }
  }
  return pattern[strspn(pattern, "*")] == '\0';
}
