// Measures the spans of a finished tally, as calls.h describes it. No function yields.
#ifndef SHARDLET_CLI_WATCH_REPORT_CALLS_FIGURES_H
#define SHARDLET_CLI_WATCH_REPORT_CALLS_FIGURES_H

#include "deploy/cli/watch/report/calls_examples.h"

struct call_results call_tally_measure(struct arena *a, const struct call_tally *t, const struct call_stories *stories,
                                       const struct call_span *spans, size_t n);
struct call_series call_tally_series(struct arena *a, const struct call_tally *t, size_t application,
                                     size_t max_points);

#endif
