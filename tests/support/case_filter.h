// Selects the cases of a cmocka program. CASE is a pattern for the cases to run, and may contain * and ?. OMIT_CASES
// lists the exact names of cases to omit, one on each line.
#ifndef SHARDLET_TESTS_CASE_FILTER_H
#define SHARDLET_TESTS_CASE_FILTER_H

#include "tests/support/assertions.h"

// Copies the selected cases to `selected`, which has space for n cases, and returns their number. Exits with code 2 if
// OMIT_CASES names an unknown case. A program must therefore have all its cases in one group.
size_t cases_select(const struct CMUnitTest *cases, size_t n, struct CMUnitTest *selected);

#endif
