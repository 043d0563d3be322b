// The conditions on fields that an $expr implies. Index bounds, targeting and the classes of shapes all read an $expr
// through implied_filter(), and they then derive their bounds with bounds.h.
#ifndef SHARDLET_QUERY_IMPLIED_H
#define SHARDLET_QUERY_IMPLIED_H

#include "common/query/match/match.h"

struct implied_options {
  // Sets *out to the value of an operand, or to a missing value if it is not constant. Returns false after an error.
  bool (*constant)(void *ctx, const bson_value_t *operand, bson_value_t *out);
  void *ctx;
  bool for_targeting;    // omits the conditions that MongoDB's router overlooks
  struct budget *budget; // may be NULL
};

// Returns a filter in `a` that consists of $and, $or, $in, $alwaysFalse and comparisons of fields with constants. It is empty
// if the expression implies nothing. Its ranges must be read across types, as expressions compare, and they say nothing
// about a path that contains an array. Returns NULL if the callback or the budget fails, and yields only through them.
[[nodiscard]] const bson_t *implied_filter(struct arena *a, const bson_value_t *expression,
                                           const struct implied_options *o, struct error *err);

// Returns whether implied_filter() uses comparisons with this operator, such as "$lt".
bool implied_uses_operator(const char *name);
// Returns whether an expression mentions a field, $$ROOT or $$CURRENT.
bool implied_reads_document(const bson_value_t *expression);

// Works like match_parse(), for a filter whose bounds will be those of a shard key.
[[nodiscard]] struct match *match_parse_for_targeting(struct arena *a, const bson_t *filter,
                                                      const struct match_options *o, struct error *err);
// Returns true if $alwaysFalse or an empty list makes the whole filter false.
bool match_always_false(const struct match *m);

#endif
