// Joins the rows of a run with the applications' figures, and judges them. No function yields.
#ifndef SHARDLET_CLI_WATCH_REPORT_REPORT_H
#define SHARDLET_CLI_WATCH_REPORT_REPORT_H

#include "deploy/cli/watch/report/limits.h"
#include "deploy/cli/watch/report/rows.h"

#define INCOMPLETE_TEXT "The evidence is incomplete: " // precedes the sentences about gaps

struct report_input {
  const struct run_record *record;
  struct rows rows;
  struct call_results calls; // for the rows in their order
  struct limits limits;
  const bson_t *earlier; // from comparison_read()
  const char *failure;   // a sentence about a failed command or a lost write, or NULL
};

// Returns a GameDayReport (deploy/npm/formats.d.ts) in the record's arena, without the results of the command and of the
// writer. Sets *keeps_limits to false if --limit requires the exit code 1.
bson_t *report_build(const struct report_input *in, bool *keeps_limits);

#endif
