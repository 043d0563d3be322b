// Prints the claims as the lines of `shardlet watch`. No function yields.
#ifndef SHARDLET_CLI_WATCH_CLAIM_LINES_H
#define SHARDLET_CLI_WATCH_CLAIM_LINES_H

#include "common/tools/observer/claim_log.h"
#include "deploy/cli/watch/output.h"
#include "deploy/cli/watch/report/record.h"

struct claim_lines {
  const struct evidence *evidence;
  struct claim_log *log;
  const struct output *out;
  int64_t began_ms; // the wall time at which `watch` began, because earlier events get no line
  bool has_overview;
  struct run_record *record; // also receives each claim, and may be NULL
};

// Prints the overview of the cluster once, and then the claims that are due. `now_ms` is as in claim_log_take().
void claim_lines_print(struct claim_lines *l, int64_t now_ms);

#endif
