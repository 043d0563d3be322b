// Words the warnings that accompany a verdict: the risks of a key, and the weaknesses of the evidence.
#ifndef SHARDLET_CLI_PLAN_WARNINGS_H
#define SHARDLET_CLI_PLAN_WARNINGS_H

#include "deploy/cli/plan/plan.h"

enum { FEW_QUERIES = 100, MAX_WARNINGS = 16 };

struct warnings { // The texts are allocated from the arena and are not escaped.
  struct {
    const char *label, *text; // a few words for the summary, and full sentences
  } all[MAX_WARNINGS];
  size_t n;
};

// Returns the warnings about the verdict, which must be decided.
struct warnings warnings_of_verdict(struct arena *a, const struct plan *p, const struct collection_plan *c);
// Returns the warnings for a user who applies one of the candidates.
struct warnings warnings_of_key(struct arena *a, const struct plan *p, const struct collection_plan *c,
                                const struct candidate *key);

#endif
