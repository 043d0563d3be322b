// The evaluation of a command's `let` in a place where other commands may run.
#ifndef SHARDLET_QUERY_EXPRESSION_LET_H
#define SHARDLET_QUERY_EXPRESSION_LET_H

#include "common/base/budget.h"

// Like let_evaluate(), but yields if `outer` does. The time of other commands does not count towards the limit.
[[nodiscard]] bool let_evaluate_within(struct arena *a, const bson_t *let, struct budget *outer, const bson_t **values,
                                       struct error *err);

#endif
