// See case_filter.h.
#include "tests/support/case_filter.h"

#include <fnmatch.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

static void mark_omitted(const struct CMUnitTest *cases, size_t n, const char *list, bool *omitted) {
  char *names = strdupa(list), *rest;
  for (char *name = strtok_r(names, "\n", &rest); name; name = strtok_r(NULL, "\n", &rest)) {
    size_t i = 0;
    while (i < n && strcmp(cases[i].name, name) != 0) i++;
    if (i == n) {
      print_error("ERROR: OMIT_CASES names the unknown case '%s'.\n", name);
      exit(2);
    }
    omitted[i] = true;
  }
}

size_t cases_select(const struct CMUnitTest *cases, size_t n, struct CMUnitTest *selected) {
  const char *pattern = getenv("CASE"), *list = getenv("OMIT_CASES");
  bool omitted[n];
  memset(omitted, 0, sizeof omitted);
  if (list) mark_omitted(cases, n, list, omitted);
  size_t count = 0;
  for (size_t i = 0; i < n; i++)
    if (!omitted[i] && (!pattern || !*pattern || fnmatch(pattern, cases[i].name, 0) == 0)) selected[count++] = cases[i];
  return count;
}
