// Turns the JSON lines of several daemons into text, in the order of their times.
#ifndef SHARDLET_CLI_CLUSTER_LOG_LINES_H
#define SHARDLET_CLI_CLUSTER_LOG_LINES_H

#include <stddef.h>

enum { LOG_TAIL_BYTES = 64 * 1024 }; // `shardlet logs` starts with this much of each log

// It starts as zero. The owner frees `all`.
struct log_lines {
  struct log_line *all;
  size_t n, cap;
  int name_width; // the least width of the column of names, or 0 for the default
};

// Adds a line of `n` bytes, and may change it. Ignores a line that is not valid.
void log_lines_add(struct log_lines *to, const char *name, char *json, size_t n);
// Prints the lines, and empties the list.
void log_lines_print(struct log_lines *l);

#endif
