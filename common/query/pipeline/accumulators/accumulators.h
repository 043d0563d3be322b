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
  bson_value_t argument;    // as it was given
  struct expression *input; // what is taken in of each document
  struct expression *n;     // how many values are kept; a function of the group's _id
  struct sort *sort;
  const double *quantiles;
  size_t n_quantiles;
  struct accumulator_scripts *scripts;
  struct budget *budget;
  const struct collation *collation;
};

// A value that belongs to whoever holds it; the memory is used again when it is replaced.
struct owned_value {
  bson_t *holder; // {"": value}; NULL if no value has needed a copy
  bson_value_t value;
};

struct accumulator {
  const struct accumulator_type *type;
  struct arena *arena;                 // of the $group; lives as long as the accumulator
  const struct accumulator_call *call; // NULL: of a type that needs none
  struct ranking *ranking;             // $topN, $minN, $firstN...
  const bson_t *doc;                   // that is being taken in, for those that sort by it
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
      size_t joined;            // $mergeObjects: the list's length when none was
      struct element_set *seen; // $addToSet: the elements of `list`; NULL while there are few
    };
  };
};

struct accumulator_type {
  const char *name;
  // Takes a value in; missing where the expression gave none. false: err is set.
  bool (*add)(struct accumulator *a, const bson_value_t *v, struct error *err);
  bool (*merge)(struct accumulator *a, const bson_value_t *partial, struct error *err); // NULL: as add
  void (*result)(struct accumulator *a, struct arena *scratch, bson_value_t *out);
  void (*partial)(struct accumulator *a, struct arena *scratch, bson_value_t *out); // NULL: as result
  // Of those whose argument is not one expression:
  bool (*parse)(struct accumulator_parser *p, const bson_value_t *arg, struct accumulator_call *out);
  void (*begin)(struct accumulator *a, int64_t n);
  const char *input; // the name of the argument that is taken in of each document
  // Of scripts, which can fail at both ends: instead of begin, and of result and partial.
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

// {op: arg}. merging: arg is what accumulator_merging_call() made. What is wrong has MongoDB's codes.
bool accumulator_parse(struct arena *a, const char *op, const bson_value_t *arg, bool merging, struct variables *vars,
                       struct accumulator_call *out, struct error *err);
// The same from a field of $group, name: {op: arg}.
bool accumulator_parse_field(struct arena *a, const char *name, const bson_value_t *spec, bool merging,
                             struct variables *vars, struct accumulator_call *out, struct error *err);
// The call with which a router merges the partial values that documents have in the field `name`.
void accumulator_merging_call(const struct accumulator_call *c, const char *name, bson_t *out);
// An accumulator of a group with this _id (missing: none); c has to outlive it.
bool accumulator_begin(struct accumulator *a, const struct accumulator_call *c, const bson_value_t *id,
                       struct arena *arena, struct arena *scratch, struct error *err);
bool accumulator_merge(struct accumulator *a, const bson_value_t *partial, struct error *err);
// Takes in what the call says of a document, or (merge) the partial value that it has.
bool accumulator_take(struct accumulator *a, const bson_t *doc, bool merge, struct arena *scratch, struct error *err);
// Its result, or its partial value.
bool accumulator_finish(struct accumulator *a, bool partial, struct arena *scratch, bson_value_t *out,
                        struct error *err);

// A copy of v, which does not point into the old one, becomes a->held.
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

// Arguments of $median and $percentile, as the expressions have them too. $percentile's `p` goes into *out.
bool accumulator_check_quantiles(const bson_value_t *v, struct arena *a, struct accumulator_call *out,
                                 struct error *err);
bool accumulator_check_method(const char *name, const bson_value_t *v, struct error *err);

#endif
