#include "common/workload/name_families.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/map.h"
#include "common/workload/generated_names.h"
#include "common/workload/key_traits.h"

enum {
  SAMPLES = 8,
  MAX_ADOPTING = 100, // only so many of the largest families adopt other names, which bounds the time
  MIN_LITERAL = 3,
};

// The distinct names that have the same result of name_with_wildcards().
struct kin {
  const char *pattern;
  const char *samples[SAMPLES];
  size_t n;
};

// A pattern such as "*" or "c*" matches most collections, so it needs more evidence than one unusual name.
// Names as short as c1 are more often typed than generated.
static bool is_credible(const struct kin *k) {
  size_t literal = 0;
  for (const char *c = k->pattern; *c != '\0'; c++) literal += isalnum((unsigned char)*c) || (unsigned char)*c > '~';
  if (strcmp(k->pattern, k->samples[0]) == 0 || strlen(k->samples[0]) <= MIN_LITERAL) return false;
  return literal >= MIN_LITERAL || k->n > 2 || (k->n == 2 && strlen(k->samples[0]) == strlen(k->samples[1]));
}

static int largest_first(const void *left, const void *right) {
  const struct kin *x = *(struct kin *const *)left, *y = *(struct kin *const *)right;
  return x->n != y->n ? (x->n > y->n ? -1 : 1) : strcmp(x->pattern, y->pattern);
}

// A family adopts a name whose random id looks like a word, in whole or in part.
static bool adopts(const struct kin *k, const struct kin *current, const char *name) {
  if (k == current || !namespace_matches(k->pattern, current->pattern)) return false;
  for (size_t i = 0; i < k->n && i < SAMPLES; i++) {
    if (names_are_variants(k->samples[i], name)) return true;
  }
  return false;
}

const char **family_patterns(struct arena *a, const char *const *names, size_t n) {
  struct map *by_pattern = map_new(), *by_name = map_new();
  struct kin **all = arena_zalloc(a, n * sizeof(struct kin *));
  size_t n_kins = 0, n_credible = 0;
  for (size_t i = 0; i < n; i++) {
    if (map_gets(by_name, names[i]) != NULL) continue;
    const char *pattern = name_with_wildcards(a, names[i]);
    struct kin *k = map_gets(by_pattern, pattern);
    if (k == NULL) {
      k = all[n_kins++] = arena_memdup(a, &(struct kin){.pattern = pattern}, sizeof *k);
      map_puts(by_pattern, pattern, k);
    }
    if (k->n < SAMPLES) k->samples[k->n] = names[i];
    k->n++;
    map_puts(by_name, names[i], k);
  }
  for (size_t i = 0; i < n_kins; i++) {
    if (is_credible(all[i])) all[n_credible++] = all[i];
  }
  if (n_credible > 1) qsort(all, n_credible, sizeof(struct kin *), largest_first);
  const char **patterns = arena_zalloc(a, n * sizeof *patterns);
  for (size_t i = 0; i < n; i++) {
    const struct kin *k = map_gets(by_name, names[i]);
    for (size_t j = 0; j < n_credible && j < MAX_ADOPTING; j++) {
      if (adopts(all[j], k, names[i])) k = all[j];
    }
    if (is_credible(k)) patterns[i] = k->pattern;
  }
  map_free(by_pattern, NULL);
  map_free(by_name, NULL);
  return patterns;
}
