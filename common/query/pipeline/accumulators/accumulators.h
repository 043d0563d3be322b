// Accumulators of $group and of windows. Each can give its result, or a partial value that travels from a shard to the
// router and is merged there with those of the other shards.
#ifndef SHARDLET_QUERY_ACCUMULATORS_H
#define SHARDLET_QUERY_ACCUMULATORS_H

#include "common/query/expression/expression.h"
#include "common/query/numbers/number_sum.h"
#include "common/query/sort.h"
#include "common/query/values.h"

struct collation;
struct accumulator_type;
struct accumulator_parser;

// An accumulator as a pipeline calls it: {$sum: "$a"}, {$topN: {n: 2, sortBy: {a: 1}, output: "$b"}}.
struct accumulator_call {
  const struct accumulator_type *type;
  bson_value_t argument;    // the argument as the client wrote it
  struct expression *input; // computes the value that each document contributes
  struct expression *n;     // how many values are kept; a function of the group's _id
  struct sort *sort;
  const double *quantiles;
  size_t n_quantiles;
  struct accumulator_scripts *scripts;
  struct budget *budget;
  const struct collation *collation;
};

// A value that its holder owns. The memory is reused when the value is replaced.
struct owned_value {
  bson_t *holder; // {"": value}; NULL if no value has needed a copy
  bson_value_t value;
};

struct accumulator {
  const struct accumulator_type *type;
  struct arena *arena;                 // the arena of the $group, which lives as long as the accumulator
  const struct accumulator_call *call; // may be NULL if the type does not need it
  struct ranking *ranking;             // $topN, $minN, $firstN...
  const bson_t *doc;                   // the current document, for the accumulators that sort by its fields
  const struct collation *collation;   // NULL = simple
  int64_t count;
  size_t bytes; // memory held, roughly
  uint32_t n;
  bool any;
  union {                  // a $group can have millions of accumulators
    struct number_sum sum; // $sum, $count, $avg
    struct {
      struct quantiles *quantiles; // $median, $percentile
      double mean, squares;        // $stdDev: Welford's running mean and sum of squared distances from it
      struct owned_value held;
      bson_t *list;             // $push, $addToSet; $mergeObjects: fields, some of them repeated
      size_t joined;            // $mergeObjects: the list's size after duplicates were last removed
      struct element_set *seen; // $addToSet: the elements of `list`; NULL while there are few
    };
  };
};

struct accumulator_type {
  const char *name;
  // Adds a value, which is missing if the expression gave none. Returns false after setting err.
  bool (*add)(struct accumulator *a, const bson_value_t *v, struct error *err);
  bool (*merge)(struct accumulator *a, const bson_value_t *partial, struct error *err); // NULL = use add()
  void (*result)(struct accumulator *a, struct arena *scratch, bson_value_t *out);
  void (*partial)(struct accumulator *a, struct arena *scratch, bson_value_t *out); // NULL = use result()
  // The next three members are for accumulators whose argument is not a single expression.
  bool (*parse)(struct accumulator_parser *p, const bson_value_t *arg, struct accumulator_call *out);
  void (*begin)(struct accumulator *a, int64_t n);
  const char *input; // the name of the argument that is evaluated for each document
  // Scripts can fail when they start and when they finish. They use start() in place of begin(), and finish() in place
  // of result() and partial().
  bool (*start)(struct accumulator *a, const bson_value_t *id, struct arena *scratch, struct error *err);
  bool (*finish)(struct accumulator *a, bool partial, struct arena *scratch, bson_value_t *out, struct error *err);
};

struct accumulator_parser {
  struct arena *arena;
  struct variables *vars;
  const char *name;
  struct error *err;
};

extern const struct accumulator_type ACCUMULATORS_RANKING[]; // accumulators_ranking.c; ends with a line without a name
extern const struct accumulator_type ACCUMULATORS_SCRIPT[];  // accumulators_script.c

const struct accumulator_type *accumulator_find(const char *name);
void accumulator_init(struct accumulator *a, const struct accumulator_type *type, struct arena *arena);

// Parses {op: arg}. If `merging` is set, `arg` comes from accumulator_merging_call(). Errors have MongoDB's codes.
[[nodiscard]] bool accumulator_parse(struct arena *a, const char *op, const bson_value_t *arg, bool merging,
                                     struct variables *vars, struct accumulator_call *out, struct error *err);
// Works like accumulator_parse() for a field of $group, which has the form name: {op: arg}.
[[nodiscard]] bool accumulator_parse_field(struct arena *a, const char *name, const bson_value_t *spec, bool merging,
                                           struct variables *vars, struct accumulator_call *out, struct error *err);
// Builds the call with which a router merges the partial values in the documents' field `name`.
void accumulator_merging_call(const struct accumulator_call *c, const char *name, bson_t *out);
// Starts an accumulator for the group with this _id, which is missing if there is no group. `c` must outlive the
// accumulator.
[[nodiscard]] bool accumulator_begin(struct accumulator *a, const struct accumulator_call *c, const bson_value_t *id,
                                     struct arena *arena, struct arena *scratch, struct error *err);
[[nodiscard]] bool accumulator_merge(struct accumulator *a, const bson_value_t *partial, struct error *err);
// Evaluates the call's input on a document, and adds the result. With `merge`, that result is a partial value.
[[nodiscard]] bool accumulator_take(struct accumulator *a, const bson_t *doc, bool merge, struct arena *scratch,
                                    struct error *err);
// Computes the accumulator's result, or its partial value if `partial` is set.
[[nodiscard]] bool accumulator_finish(struct accumulator *a, bool partial, struct arena *scratch, bson_value_t *out,
                                      struct error *err);

// Stores a copy of `v` in a->held. `v` must not point into the value that it replaces.
static inline void accumulator_hold(struct accumulator *a, const bson_value_t *v) {
  if (!a->held.holder)
    a->held.holder = arena_bson(a->arena);
  else
    bson_reinit(a->held.holder);
  doc_append_value(a->held.holder, "", v);
  a->bytes = a->held.holder->len;
  a->any = true;
  (void)doc_value(a->held.holder, "", &a->held.value);
}

// Checks the arguments of $median and $percentile, which the expressions of these names share. Stores the `p` of
// $percentile in *out.
[[nodiscard]] bool accumulator_check_quantiles(const bson_value_t *v, struct arena *a, struct accumulator_call *out,
                                               struct error *err);
[[nodiscard]] bool accumulator_check_method(const char *name, const bson_value_t *v, struct error *err);

#endif
