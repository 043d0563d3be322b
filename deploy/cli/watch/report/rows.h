// Makes the rows of a game day: one for each fault command, and one for each failure that no command has caused.
//
// A command has a *part* for each subject that it changes (subject_of()). A claim belongs to a row only if it is about the
// subject of one of its parts, and the command can have that effect. An election belongs to a row only if the row's process
// was the former primary. All other claims belong to no row.
#ifndef SHARDLET_CLI_WATCH_REPORT_ROWS_H
#define SHARDLET_CLI_WATCH_REPORT_ROWS_H

#include "deploy/cli/watch/report/record.h"

struct row {
  const struct kept_command *command; // NULL if no command has caused it
  const char *kind, *lane, *fault;    // as in the type Incident of deploy/npm/formats.d.ts
  int64_t start_ms, end_ms;
  bool has_ended; // Otherwise `end_ms` is a lower bound.
};

struct rows {
  struct row **all; // in the order of their start
  size_t n;
  struct row **owners; // for each claim of the record, its row or NULL
};

// The record must be finished, and the result is in its arena. Does not yield.
struct rows rows_build(const struct run_record *r);

#endif
