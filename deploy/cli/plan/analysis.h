// Reads all inputs and fills a plan.
#ifndef SHARDLET_LAUNCHER_PLAN_ANALYSIS_H
#define SHARDLET_LAUNCHER_PLAN_ANALYSIS_H

#include "deploy/cli/plan/plan.h"

// The caller sets the plan's arena and settings. The lists of paths end with NULL. After a failure, the plan is
// incomplete and must not be reported.
[[nodiscard]] bool plan_analyze(struct plan *p, const char *const *dumps, const char *const *query_files,
                                struct error *err);

#endif
