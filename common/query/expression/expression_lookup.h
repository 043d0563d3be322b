// Evaluates a long $or of equalities by binary search. Prisma sends each list of values in this form. Without the
// search, each of the N documents that a list of N values finds would cost N comparisons.
#ifndef SHARDLET_QUERY_EXPRESSION_LOOKUP_H
#define SHARDLET_QUERY_EXPRESSION_LOOKUP_H

#include "common/query/expression/expression_internal.h"

// Replaces the evaluation function of a parsed $or if a search is worthwhile. Results and errors remain the same.
// Fails and yields only through the parser's budget.
[[nodiscard]] bool expr_prepare_lookup(struct expr_parser *p, struct expression *e);

#endif
