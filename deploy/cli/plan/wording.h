// The texts that the explanations and the reports share. The results are allocated from the arena and are not escaped.
#ifndef SHARDLET_LAUNCHER_PLAN_WORDING_H
#define SHARDLET_LAUNCHER_PLAN_WORDING_H

#include "deploy/cli/plan/plan.h"

const char *size_text(struct arena *a, double bytes);    // "41 GB", in powers of 1,024 like the chunk size
const char *percent_text(struct arena *a, double share); // "26%", or "-" for NAN
const char *queries_text(struct arena *a, int64_t n);    // "12,400 queries"
const char *measure_name(enum measure m);                // "inserts"
const char *collection_facts(struct arena *a, const struct collection_plan *c); // "41 GB, 380 documents, 12 queries"
// Returns sentences about the assumed growth and the largest values, or "" if the options ask for neither.
const char *value_remarks(struct arena *a, const struct plan *p, const struct candidate *c);
// Returns the explanations of a candidate's problems as one paragraph, followed by value_remarks().
const char *candidate_remarks(struct arena *a, const struct plan *p, const struct candidate *c);
const char *value_label(struct arena *a, const struct value_size *v); // v->value must not be NULL.
// Returns whether a candidate is shown at first sight: one of the best, one that the user or the verdict names, or
// the best key without its suffix.
bool is_prominent(const struct collection_plan *c, size_t position);
// Returns whether the short reports show the candidates of a collection.
bool is_worth_comparing(const struct collection_plan *c);

bool is_empty_collection(const struct collection_plan *c); // It has no documents, and the user has named no key.
bool lacks_fair_sample(const struct collection_plan *c);   // Returns whether biased queries have prevented a verdict.

enum { MAX_FEATURED = 4 };
// Finds the keys that the verdict is about, and returns their number.
size_t featured_keys(const struct collection_plan *c, const struct candidate *out[MAX_FEATURED]);
const char *verdict_text(struct arena *a, const struct collection_plan *c);      // "Recommended key: {a: 1}."
const char *verdict_paragraph(struct arena *a, const struct collection_plan *c); // adds the reason and the warning
const char *reason_with_remedy(struct arena *a, const struct collection_plan *c);
const char *mix_text(struct arena *a, const struct collection_plan *c); // Describes the logged operations.
// Returns a key's place in the verdict, such as "Recommended. Current key.", or "".
const char *status_text(struct arena *a, const struct collection_plan *c, const struct candidate *x);
const char *small_percent_text(struct arena *a, double share);              // "26%" or "<1%"
const char *effect_text(enum effect e);                                     // "every shard"
const char *affected_text(struct arena *a, const struct affected_shape *s); // "find {tenant: ?}"
// Returns the blocked key if the reports must add it to the candidates, and otherwise NULL.
const struct candidate *separate_blocked_key(const struct collection_plan *c);

// Appends a sentence to *text, which may be NULL.
__attribute__((format(printf, 3, 4))) void add_sentence(struct arena *a, const char **text, const char *format, ...);
__attribute__((format(printf, 2, 3))) void plan_note(struct plan *p, const char *format, ...);

#endif
