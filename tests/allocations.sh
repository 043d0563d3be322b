#!/usr/bin/env bash
# Finds heap allocations whose result is not tested. Use object_new(), string_new() or array_grow(), which never return NULL.
# Code that calls the C library directly must assign the result to a variable and test it within the next three lines,
# or say "may be NULL" in a comment on the same line.
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck disable=SC2016
git ls-files -z '*.c' '*.h' '*.cc' ':!tests' | xargs -0 awk '
  function report(key) { print where[key] ": the result of this allocation is not tested"; wrong = 1; delete name[key] }
  {
    code = $0
    sub(/\/\/.*/, "", code)
    for (key in name) {
      if (name[key] != "" && code ~ "(if \\(|\\|\\| |&& )!?[A-Za-z0-9_.>-]*" name[key] "[^A-Za-z0-9_]") delete name[key]
      else if (NR - key >= 3 || FNR == 1) report(key)
    }
    if (/\/\/ may be NULL/ || !match(code, /[^A-Za-z0-9_](malloc|calloc|realloc|reallocarray|strdup|strndup|aligned_alloc)\(/)) next
    target = substr(code, 1, RSTART)
    if (!sub(/ = .*/, "", target)) target = ""
    sub(/.*[^A-Za-z0-9_]/, "", target)
    name[NR] = target
    where[NR] = FILENAME ":" FNR
  }
  END { for (key in name) report(key); exit wrong }'
