// Evaluates a part of the body of $map, $filter or $reduce only once if it does not depend on the loop. See README.md.
#ifndef SHARDLET_QUERY_LOOP_INVARIANTS_H
#define SHARDLET_QUERY_LOOP_INVARIANTS_H

#include "common/query/expression/expression_internal.h"

// Rewrites a completely parsed expression, whose variables have the slots from `first_slot` on. Results and errors remain
// the same. Fails and yields only through the parser's budget.
[[nodiscard]] bool expr_keep_invariants(struct expr_parser *p, struct expression *root, size_t first_slot);

#endif
