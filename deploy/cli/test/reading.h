// Reads the parts of the router's reply for report_read(). Everything is allocated from the report's arena.
#ifndef SHARDLET_LAUNCHER_READING_H
#define SHARDLET_LAUNCHER_READING_H

#include "common/base/arena_map.h"
#include "common/workload/fault_kinds.h"
#include "deploy/cli/test/report.h"

struct sentences {
  const char **all;
  size_t n, cap;
};

// reading.c
void sentences_add(struct arena *a, struct sentences *s, const char *text);
void sentences_add_array(struct arena *a, struct sentences *s, const bson_t *doc, const char *name);
const char **sentences_finish(struct arena *a, struct sentences *s); // Returns a list that ends with NULL.
const char *joined_strings(struct arena *a, const bson_t *doc, const char *name, size_t limit);
// Returns a shape or a key in the notation of mongosh: {customerId: ?}, {_id: "hashed"}.
const char *shape_text(struct arena *a, const bson_t *shape);
const char *operation_text(struct arena *a, const bson_t *doc);          // Returns its method, shape and sort.
void sites_add(struct arena *a, struct sites *sites, const bson_t *doc); // Adds the array `sites` of a document.
const char *position_text(struct arena *a, const bson_t *position); // Returns FILE:LINE for {file, line}, or only FILE.
// Returns the most frequent entry of `stacks` that starts at the document's first site, or an empty document.
const bson_t *main_stack(struct arena *a, const bson_t *doc);
// Returns what that stack adds to the site, such as "called from a.js:1 < b.js:2", or "".
const char *callers_text(struct arena *a, const bson_t *doc);
// Returns the same text, followed by the other direct callers of that line.
const char *all_callers_text(struct arena *a, const bson_t *doc);

void read_collections(struct report *r); // report_collections.c
void read_findings(struct report *r);    // report_findings.c; needs the collections
void read_omissions(struct report *r);   // report_omissions.c; needs the findings
bool finding_is_unhandled(const struct finding *f);

// report_faults.c; these functions need the collections

// The effect of a fault on the application, as far as a daemon has seen it.
enum fault_effect {
  EFFECT_ERROR,      // the request failed, and no retry arrived
  EFFECT_REPETITION, // a transaction ran again
  EFFECT_UNKNOWN,    // the request failed, and the daemons have not seen the outcome
  EFFECT_NONE,       // the driver or the router has absorbed the fault
};
enum fault_effect effect_of_fault(const bson_t *event);
void read_chaos(struct report *r);
int64_t faults_counted(const struct report *r, unsigned kinds); // Returns the number of the faults of a set of kinds.
// The next functions describe the request of an event, a suspect or a finding.
const char *namespace_text(const struct report *r, const bson_t *doc); // Returns a pattern for generated names.
const char *request_label(struct arena *a, const bson_t *doc);         // Returns NULL if it has none.
const bson_t *statement_of(struct arena *a, const bson_t *doc);        // Returns a commit's first statement.
// Returns a text such as "shop.js:9, shop.orders insert (called from shop.test.js:4)".
const char *request_text(const struct report *r, const bson_t *doc);

// report_causes.c
void read_causes(struct report *r); // Needs the findings.
// Returns the note about the application's counts without a filter, or NULL. Needs the causes.
const char *count_note(const struct report *r);

#endif
