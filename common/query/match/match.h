// The query language's filters: parse once, match many documents.
#ifndef SHARDLET_QUERY_MATCH_H
#define SHARDLET_QUERY_MATCH_H

#include <bson/bson.h>
#include <stdbool.h>

#include "common/base/arena.h"
#include "common/base/budget.h"
#include "common/base/error.h"

struct collation;
struct metadata;
struct match; // an immutable tree; belongs to the arena it was parsed into

// What $expr and `let` may refer to, and where a filter is used. All zero is fine.
struct match_options {
  const bson_t *let;                 // values of variables ($$name; let_evaluate()), may be NULL
  int64_t now_ms;                    // $$NOW; 0 = the time of parsing
  bool no_expr;                      // $expr is refused (224): the filter is not of a whole document
  bool names_only;                   // the filter is only checked: the values in `let` stand for others
  struct metadata *metadata;         // for projections of the query: what $meta gives; NULL = nothing
  const struct collation *collation; // of strings (common/bson/collation.h); NULL = simple
  struct budget
      *budget; // what parsing and matching spend from, and whatever else is parsed with these options; NULL: no limit
};

// err as MongoDB's: BadValue "unknown operator: $foo", FailedToParse... An operator that MongoDB has and this project
// has not is refused by name. The tree borrows from nothing: `filter` may go away.
struct match *match_parse(struct arena *a, const bson_t *filter, const struct match_options *o, struct error *err);
// For filters that are not the query of a read or write: $where is BadValue.
struct match *match_parse_without_where(struct arena *a, const bson_t *filter, const struct match_options *o,
                                        struct error *err);

bool match_runs_scripts(const struct match *m); // $where, $function
bool match_always_true(const struct match *m);
struct budget *match_budget(const struct match *m); // of its options

// Matching allocates nothing, but for $expr. One match must not be used by two threads at once.
bool match_doc(const struct match *m, const bson_t *doc);

// As match_doc; `position` receives the index of the array element that matched (for the positional `$`), -1 = none.
bool match_doc_position(const struct match *m, const bson_t *doc, int *position);

// An evaluation can fail ($expr dividing by zero, a budget that is at its end). Matching then says false and remembers
// the first failure; whoever ran a scan asks afterwards. false: there was one, err is set. A regular expression that
// cannot be decided within PCRE2's limits is such a failure. What the budget ended may be tried again.
bool match_ok(const struct match *m, struct error *err);

// Whether $expr is anywhere in it.
bool match_has_expr(const struct match *m);

// The filter's $near, which also says the order of what is found; NULL = none. It belongs to the match.
struct near;
const struct near *match_near(const struct match *m);

// Its $text, which has to be told of an index first (text_query_bind()); NULL = none. in_or: others may match without.
struct text_query;
struct text_query *match_text(const struct match *m, bool *in_or);

// Fills options.metadata, which the filter was parsed with, for a document that matches; what nobody asks for is left
// out. The values live in `a` or in the document.
void match_tell(const struct match *m, struct arena *a, const bson_t *doc, struct metadata *out);

// An array filter ({"x.y": {$gt: 1}} for arrayFilters) or a condition over one value: the first component of every
// path stands for the value, whatever it is called.
bool match_value(const struct match *m, const bson_value_t *v);

// The alternatives of its $or (at the top level or under $and), each as a filter that says all else, too: what matches
// the filter matches one of them. NULL: there is no $or. They live as long as `a` and the filter.
// NULL also for more than `most`. Behind these *n come the same alternatives alone.
struct match **match_alternatives(struct arena *a, const struct match *m, size_t most, size_t *n);
bool match_is_or(const struct match *m); // it says nothing else

// The value that the filter fixes a dotted path to by equality at the top level or under $and; not from $in, regex,
// null tests with $exists. Used by upserts and to target by shard key.
bool match_equality(const struct match *m, const char *path, bson_value_t *out);
// Every such pair, for building the document that an upsert inserts.
void match_each_equality(const struct match *m, bool (*fn)(void *ctx, const char *path, const bson_value_t *v),
                         void *ctx);

// Whether it can be a partial index's: equalities, comparisons, $in, $type, $exists: true under $and and $or. err
// CannotCreateIndex, QueryFeatureNotAllowed ($expr).
bool match_fits_index(const struct match *m, struct error *err);

// The filter in MongoDB's normal form, as explain's parsedQuery.
void match_describe(const struct match *m, bson_t *out);

#endif
