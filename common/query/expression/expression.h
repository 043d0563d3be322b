// Aggregation expressions, such as {$add: ["$a", 1]}. Each operator consists of a function and a table row. Parsing and
// evaluation may yield only through the work budget of the variables.
#ifndef SHARDLET_QUERY_EXPRESSION_H
#define SHARDLET_QUERY_EXPRESSION_H

#include <bson/bson.h>

#include "common/base/arena.h"
#include "common/base/budget.h"
#include "common/base/error.h"

struct collation;
struct expression;

// Evaluates a command's `let`, which is {name: expression, ...}. An expression may refer to earlier variables. A
// reference to a field fails with error 4890500. If `let` is NULL, *values is NULL.
[[nodiscard]] bool let_evaluate(struct arena *a, const bson_t *let, const bson_t **values, struct error *err);
// Appends a field `let` whose expressions give the values that let_evaluate() has returned.
void let_append_values(bson_t *body, const bson_t *values);

// The variables that expressions can use. $$ROOT and $$CURRENT are the document, and $$NOW is `now_ms`. variables_new()
// copies the values of the user's variables from `let`.
struct variables;
[[nodiscard]] struct variables *variables_new(struct arena *a, const bson_t *let, int64_t now_ms, struct error *err);
// Returns the work budget of all expressions that are parsed with these variables.
struct budget *variables_budget(struct variables *vars);
// Sets that budget. Call it before parsing. NULL selects the variables' own budget.
void variables_spend_from(struct variables *vars, struct budget *b);
// variables_describe_by() sets the source of $meta (common/query/metadata.h). NULL keeps the current source, which is
// initially the variables' own.
struct metadata;
void variables_describe_by(struct variables *vars, struct metadata *m);
// Sets the collation for all expressions that are parsed with these variables afterwards (common/bson/collation.h).
void variables_collate(struct variables *vars, const struct collation *c);

// Parses an expression. The result lives in `a` and does not point into `spec`. `vars` must outlive it. An unknown
// operator fails with InvalidPipelineOperator (168).
[[nodiscard]] struct expression *expression_parse(struct arena *a, const bson_value_t *spec, struct variables *vars,
                                                  struct error *err);

// Evaluates the expression. *out points into `doc` or `scratch`. A missing value has the type BSON_TYPE_EOD. err may be
// NULL. An expression has caches, so one evaluation of it must end before the next one begins.
[[nodiscard]] bool expression_eval(const struct expression *e, struct arena *scratch, const bson_t *doc,
                                   bson_value_t *out, struct error *err);
// Like expression_eval(), but for a document that is embedded in `root`, which is $$ROOT.
[[nodiscard]] bool expression_eval_within(const struct expression *e, struct arena *scratch, const bson_t *root,
                                          const bson_t *doc, bson_value_t *out, struct error *err);
// Returns true if MongoDB has an operator with this name, such as "$add".
bool expression_is_operator(const char *name);
bool expression_is_constant(const struct expression *e, bson_value_t *out);

#endif
