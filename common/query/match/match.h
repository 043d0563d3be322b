// Query filters. A filter is parsed once and then matched against many documents. Parsing and matching may yield only
// through the work budget in the options.
#ifndef SHARDLET_QUERY_MATCH_H
#define SHARDLET_QUERY_MATCH_H

#include <bson/bson.h>

#include "common/base/arena.h"
#include "common/base/budget.h"
#include "common/base/error.h"

struct collation;
struct metadata;
struct match; // an immutable tree that lives in the arena into which it was parsed

// The context of a filter, including the variables of $expr. A zeroed struct is valid.
struct match_options {
  const bson_t *let;         // the values of the variables, from let_evaluate(); may be NULL
  int64_t now_ms;            // $$NOW; 0 = the time of parsing
  bool no_expr;              // rejects $expr with QueryFeatureNotAllowed (224), if the input is not a whole document
  bool names_only;           // the filter is only validated, and the values in `let` are placeholders
  struct metadata *metadata; // the values of $meta for the query's projection; may be NULL
  const struct collation *collation; // see common/bson/collation.h; NULL = simple
  // The work budget for parsing and matching, shared by everything that is parsed with these options. NULL means no
  // limit.
  struct budget *budget;
};

// Parses a filter. The result does not point into `filter`. Errors are MongoDB's, such as BadValue for an unknown
// operator. If shardlet lacks an operator that MongoDB has, the error names it.
[[nodiscard]] struct match *match_parse(struct arena *a, const bson_t *filter, const struct match_options *o,
                                        struct error *err);
// Like match_parse(), but rejects $where with BadValue. Use it for filters that are not the query of a read or write.
[[nodiscard]] struct match *match_parse_without_where(struct arena *a, const bson_t *filter,
                                                      const struct match_options *o, struct error *err);

bool match_runs_scripts(const struct match *m); // Returns true if the filter contains $where or $function.
bool match_always_true(const struct match *m);
struct budget *match_budget(const struct match *m); // Returns the budget of the filter's options.

// Returns true if the document matches. Only $expr allocates memory. Two threads must not use one filter at the same
// time.
bool match_doc(const struct match *m, const bson_t *doc);

// Like match_doc(). Sets *position to the index of the matching array element for the positional operator $, or to -1.
bool match_doc_position(const struct match *m, const bson_t *doc, int *position);

// Returns false and sets err if an evaluation has failed. A failed evaluation counts as no match and stores its first
// error, so call this function after a scan. Examples are a division by zero in $expr, an exhausted budget, and a
// regular expression that exceeds PCRE2's limits. An evaluation that the budget has stopped may be repeated.
[[nodiscard]] bool match_ok(const struct match *m, struct error *err);

// Returns true if the filter contains $expr at any depth.
bool match_has_expr(const struct match *m);

// match_near() returns the filter's $near, which also determines the order of the results, or NULL. The filter owns it.
struct near;
const struct near *match_near(const struct match *m);

// match_text() returns the filter's $text, or NULL. The caller must bind it to an index with text_query_bind(). *in_or
// is set if a document can match without it.
struct text_query;
struct text_query *match_text(const struct match *m, bool *in_or);

// Computes the metadata of a matching document, for the options.metadata with which the filter was parsed. It omits
// values that the query does not use. The values live in `a` or in the document.
void match_tell(const struct match *m, struct arena *a, const bson_t *doc, struct metadata *out);

// Matches a single value, for arrayFilters such as {"x.y": {$gt: 1}} or a condition on one value. The first component
// of every path refers to the value, whatever its name is.
bool match_value(const struct match *m, const bson_value_t *v);

bool match_is_or(const struct match *m); // Returns true if the filter consists only of an $or.

// Finds the value of an equality condition on a dotted path, at the top level or under $and. $in, regular expressions
// and $exists do not count. Upserts and shard key targeting use it.
bool match_equality(const struct match *m, const char *path, bson_value_t *out);
// Calls fn for each such equality. An upsert builds its new document from them.
void match_each_equality(const struct match *m, bool (*fn)(void *ctx, const char *path, const bson_value_t *v),
                         void *ctx);

// Checks that a partial index can use the filter. It may contain equalities, comparisons, $in, $type and $exists: true,
// under $and and $or. Fails with CannotCreateIndex, or with QueryFeatureNotAllowed for $expr.
[[nodiscard]] bool match_fits_index(const struct match *m, struct error *err);

// Appends the filter in MongoDB's normal form, for parsedQuery in explain.
void match_describe(const struct match *m, bson_t *out);

#endif
