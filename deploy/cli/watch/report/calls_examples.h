// Chooses the example calls of a span, and explains them. No function yields.
//
// The daemons' records of troubled requests tell what a single attempt has waited for. The sentence about the whole call is
// added after the run, when its outcome is known.
#ifndef SHARDLET_CLI_WATCH_REPORT_CALLS_EXAMPLES_H
#define SHARDLET_CLI_WATCH_REPORT_CALLS_EXAMPLES_H

#include "deploy/cli/watch/report/calls_tally.h"

enum { MAX_CALL_EXAMPLES = 5 };

// The explanations of attempts, up to 8 MB of them. They are freed with the arena.
struct call_stories *call_stories_new(struct arena *a);
// Adds an element of `requests` (request_list.h), which describes the attempt with this id.
void call_stories_add(struct call_stories *s, uint64_t id, const bson_t *request, bool on_router);

// A choice starts as zero.
struct example_choice {
  const struct call_cell *cells[MAX_CALL_EXAMPLES];
  int64_t ranks[MAX_CALL_EXAMPLES];
};

void example_choice_offer(struct example_choice *x, const struct call_stories *s, const struct call_cell *c);
// Sets the examples of *f.
void example_choice_finish(struct arena *a, struct example_choice *x, const struct call_stories *s,
                           const struct call_tally *t, struct call_figures *f);

#endif
