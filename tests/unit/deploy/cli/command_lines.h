// Builds the command lines of `shardlet test`.
#ifndef SHARDLET_TESTS_UNIT_COMMAND_LINES_H
#define SHARDLET_TESTS_UNIT_COMMAND_LINES_H

#include "deploy/cli/command_line.h"
#include "tests/unit/tables.h"

// Parses options that are separated by spaces.
static inline struct command_line line_of(const char *options) {
  static const struct option_group *const groups[] = {&test_group,  &config_group, &help_group,     &cluster_group,
                                                      &rules_group, &report_group, &security_group, NULL};
  char **words = arena_zalloc(memory, MAX_ROWS * sizeof *words);
  struct command_line line;
  struct error err;
  int n = 0;
  for (char *rest = arena_strdup(memory, TEXT("test %s -- run", options)); rest;) words[n++] = strsep(&rest, " ");
  assert_true(command_line_read(memory, groups, n, words, &line, &err));
  return line;
}

#endif
