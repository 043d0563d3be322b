// Describes the subjects of findings, and counts their occurrences. No function here yields.
#ifndef SHARDLET_WORKLOAD_TESTING_OCCURRENCES_H
#define SHARDLET_WORKLOAD_TESTING_OCCURRENCES_H

#include "common/tools/tracker/tracker.h"

// These two set only the kind and the subject. A request is represented by one of its statements.
struct finding describe_statement(enum finding_kind kind, const struct statement *s, const bson_t *shape);
struct finding describe_request(const struct request *r, enum finding_kind kind);
void finding_count_from(struct tracker *t, const struct origin *origin, struct finding *f); // `f` may be NULL
void suspect_note(const struct request *r, const char *cause); // notes a request that may make a test fail
// Counts one occurrence with the request's appName and labels. `f` may be NULL.
void finding_count(const struct request *r, struct finding *f);
// Counts one occurrence unless the request is exempt. Returns the record or NULL.
struct finding *finding_note(const struct request *r, const struct finding *description);
// Works like finding_note() for a request that has failed, which is also a finding if a test file has sent it.
void finding_note_rejection(const struct request *r, const struct finding *description);
// Counts one occurrence only in the tally `optional`, unless the request is exempt. The request may have no command.
void finding_note_optional(const struct request *r, const struct origin *origin, const struct finding *description);
// Works like finding_count(), but with another origin than the request's own.
void finding_count_request(const struct request *r, const struct origin *origin, struct finding *f);

#endif
