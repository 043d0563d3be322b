// Keeps the stages of a pipeline from holding or copying fields that they do not use. README.md has the rules.
#ifndef SHARDLET_QUERY_NARROWING_H
#define SHARDLET_QUERY_NARROWING_H

#include "common/query/pipeline/pipeline_internal.h"

// Fills in `narrow` and `fields` of each stage. `reads_stored` means that the source returns stored documents. May yield
// through the work budget.
[[nodiscard]] bool narrowing_plan(struct pipeline *p, bool reads_stored, struct error *err);

// These functions return `doc` itself or a document in the stage's scratch arena. They do not yield.
//
// Returns the part of a pulled document that the stage works on.
const bson_t *narrowing_input(struct stage *s, const bson_t *doc);
// Returns the part of a pulled document that a projection or a window stage must pass on.
const bson_t *narrowing_passed_on(struct stage *s, const bson_t *doc);
// Adds the hidden fields to a result if the stage is the last one of a run.
const bson_t *narrowing_restore(struct stage *s, const bson_t *doc);

#endif
