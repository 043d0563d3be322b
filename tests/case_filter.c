// Linked into every cmocka program. If the environment variable CASE is set, the program runs only the cases whose
// names match it. The pattern may contain * and ?.
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>

#include <cmocka.h>

__attribute__((constructor)) static void select_cases(void) {
  const char *pattern = getenv("CASE");
  if (pattern && *pattern) cmocka_set_test_filter(pattern);
}
