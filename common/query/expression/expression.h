// Aggregation expressions: {$add: ["$a", 1]}. An operator is one function and one line in a table.
#ifndef SHARDLET_QUERY_EXPRESSION_H
#define SHARDLET_QUERY_EXPRESSION_H

#include <bson/bson.h>
#include <stdbool.h>

#include "common/base/arena.h"
#include "common/base/budget.h"
#include "common/base/error.h"

struct collation;
struct expression;

// The values of a command's `let`, {name: expression}, in which an expression may refer to the variables before it, but
// to no field (4890500). let NULL: *values is NULL too.
bool let_evaluate(struct arena *a, const bson_t *let, const bson_t **values, struct error *err);
// Appends a field `let` whose expressions give the values that let_evaluate() has returned.
void let_append_values(bson_t *body, const bson_t *values);

// The variables that expressions see: $$ROOT and $$CURRENT are the document, $$NOW, $$name from `let` (values, copied).
struct variables;
struct variables *variables_new(struct arena *a, const bson_t *let, int64_t now_ms, struct error *err);
// What evaluations of everything parsed with these variables spend from. The other way round it is set before parsing.
struct budget *variables_budget(struct variables *vars);
void variables_spend_from(struct variables *vars, struct budget *b); // NULL: from its own
// What $meta gives (common/query/metadata.h); NULL: leaves it as it is, which is the variables' own.
struct metadata;
void variables_describe_by(struct variables *vars, struct metadata *m);
// How everything that is parsed with these variables from now on compares strings (common/bson/collation.h).
void variables_collate(struct variables *vars, const struct collation *c);

// The expression belongs to the arena and borrows nothing from spec; vars must live as long. err:
// InvalidPipelineOperator (168) "Unrecognized expression '$foo'".
struct expression *expression_parse(struct arena *a, const bson_value_t *spec, struct variables *vars,
                                    struct error *err);

// *out borrows from doc or from `scratch`. A missing field gives type BSON_TYPE_EOD ("missing"). err may be NULL.
bool expression_eval(const struct expression *e, struct arena *scratch, const bson_t *doc, bson_value_t *out,
                     struct error *err);
// For a document within `root`, which is $$ROOT.
bool expression_eval_within(const struct expression *e, struct arena *scratch, const bson_t *root, const bson_t *doc,
                            bson_value_t *out, struct error *err);
// Whether MongoDB has an operator of that name, "$add".
bool expression_is_operator(const char *name);
bool expression_is_constant(const struct expression *e, bson_value_t *out);

#endif
