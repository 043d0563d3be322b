// Puts the progress and the verdict of `shardlet test --outage` into words. These functions are pure. Each returns whole
// lines, which are allocated from `a`.
#ifndef SHARDLET_CLI_TEST_OUTAGE_SENTENCES_H
#define SHARDLET_CLI_TEST_OUTAGE_SENTENCES_H

#include "deploy/cli/test/outage/verdict.h"

// Announces a step that does not end the run. Returns "" if the step needs no announcement.
const char *outage_progress_text(struct arena *a, const struct outage_history *h, const struct outage_decision *d);
// Explains a step that ends the run. `check_failure` describes the last failed check, and may be NULL.
const char *outage_verdict_text(struct arena *a, const struct outage_history *h, const struct outage_decision *d,
                                const char *check_failure);

#endif
