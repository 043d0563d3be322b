// Writes JUnit XML with one suite. It escapes all texts, and no function yields.
#ifndef SHARDLET_CLI_JUNIT_H
#define SHARDLET_CLI_JUNIT_H

#include "common/base/arena.h"
#include "common/base/buf.h"

struct junit_suite {
  struct arena *arena;
  const char *name;
  // internal:
  struct buf cases;
  size_t tests, failures, skipped;
};

struct junit_case {
  const char *group, *name; // the class name is "shardlet." and the group
  const char *failure_type; // NULL unless it has failed
  bool is_skipped;
  const char *message; // the reason of a failed or skipped case
  const char *output;  // the details, or NULL
};

void junit_add_case(struct junit_suite *s, const struct junit_case *c);
// Appends the whole document, and frees the cases. `output` has the lines of the suite's own output, and ends with NULL.
void junit_finish(struct junit_suite *s, const char *const *output, struct buf *out);

#endif
