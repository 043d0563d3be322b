// Searches and sorts short lists of strings. No function yields.
#ifndef SHARDLET_BASE_STRING_LIST_H
#define SHARDLET_BASE_STRING_LIST_H

#include <string.h>

// Returns whether `list`, which ends with NULL, contains `s`. A list that is NULL is empty.
static inline bool string_in_list(const char *s, const char *const *list) {
  for (; list && *list; list++)
    if (!strcmp(s, *list)) return true;
  return false;
}

// Returns whether `s` equals one of the other arguments.
#define STRING_IS_ONE_OF(s, ...) string_in_list(s, (const char *const[]){__VA_ARGS__, NULL})

// Compares two elements of an array of strings, for qsort() and bsearch().
static inline int string_list_compare(const void *a, const void *b) {
  return strcmp(*(const char *const *)a, *(const char *const *)b);
}

#endif
