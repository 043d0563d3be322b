// Evaluates the filter of a partial index if it contains a regular expression or more than 16 conditions.
//
// Such a filter can take minutes for one document, but its verdict is needed in steps that cannot yield, such as applying
// a log entry. Code that may yield therefore decides the document ahead of such a step, and the process remembers the
// verdict. The step evaluates the filter itself only if it finds no verdict, so the cache affects no result. Verdicts that
// take only microseconds are not cached.
//
// Only the event loop's thread may call these functions. They do not yield unless their contract says so.
//
// The cache's key is a digest of the filter and of the fields that it names. For a write on the primary, unique_check()
// returns STEP_LONG, and the batch evaluates the filter. Before an entry is applied, lookahead_entries() does so. For
// an MVCC view, view_work() does. Index builds, migrations, reshardings and validate evaluate it in their own fibers.
//
// Removing a document's rows needs no verdict, because the store erases the keys that the document would have without
// the filter. If those keys are large, the store first tries the filter for a millisecond.
#ifndef SHARDLET_QUERY_REGEX_FILTER_H
#define SHARDLET_QUERY_REGEX_FILTER_H

#include "common/query/match/match.h"

struct regex_filter;

// Returns NULL if `m`, which is the parsed filter of the index specification, is not such a filter. The result lives in
// `a`, and `spec` and `m` must live as long.
const struct regex_filter *regex_filter_new(struct arena *a, const bson_t *spec, const struct match *m);
bool regex_filters_exist(void); // Returns true if the process has any such filter.

// Sets *matches. Fails with CannotBuildIndexKeys, and sets *matches to false, if a search exceeds PCRE2's limits. If the
// document is not decided, the call takes unlimited time, during which it pauses (common/base/breath.h).
[[nodiscard]] bool regex_filter_test(const struct regex_filter *f, const bson_t *doc, bool *matches, struct error *err);
// Returns true if two versions of a document are equal in all fields that the filter names.
bool regex_filter_untouched(const struct regex_filter *f, const bson_t *before, const bson_t *after);

// --- Deciding ahead. In these functions, `f` may be NULL, and every document is then decided. ---

// Returns true if regex_filter_test() will return at once. Evaluates the filter for about a millisecond at most.
bool regex_filter_is_decided(const struct regex_filter *f, const bson_t *doc);

// Secondaries repeat each evaluation before they apply the entry, so a new document or a new index has a time limit.
enum filter_limit { FILTER_UNLIMITED, FILTER_LIMITED };

// Returns NULL if the document is decided. Otherwise returns a job in `a` that has copies of the filter and the document.
struct filter_job *filter_job_new(struct arena *a, const struct regex_filter *f, const bson_t *doc,
                                  enum filter_limit limit);
// Fails with CannotBuildIndexKeys if the job is limited, and an equal job has recently exceeded the limit.
[[nodiscard]] bool filter_job_check(const struct filter_job *job, struct error *err);
// Decides the job's document, and may yield through `b`. Fails with the budget's error or as filter_job_check() does.
[[nodiscard]] bool filter_job_run(struct filter_job *job, struct budget *b, struct error *err);
// Creates and runs a job if necessary, and then lets `b` yield. Uses neither `f` nor `doc` after the first yield.
[[nodiscard]] bool regex_filter_decide(const struct regex_filter *f, const bson_t *doc, enum filter_limit limit,
                                       struct budget *b, struct error *err);

// The cache keeps at least the 65,536 most recently used verdicts. It discards none while `keep` is true.
void regex_filter_keep_verdicts(bool keep);

#endif
