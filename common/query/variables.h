// The variables that expressions see; shared by the parser of expressions and of pipelines.
#ifndef SHARDLET_QUERY_VARIABLES_H
#define SHARDLET_QUERY_VARIABLES_H

#include "common/base/budget.h"
#include "common/query/expression/expression.h"
#include "common/query/metadata.h"

struct bound_variable { // a variable of an operator such as $let or $map, while its body is being parsed
  const char *name;
  size_t slot;
  struct bound_variable *outer;
};

struct variables {
  struct arena *arena;
  const bson_t *let; // names and values from the command; may be NULL
  bool no_document;  // `let` itself is being parsed, so field references are not allowed
  bool names_only;   // the values in `let` are placeholders, and the parsed expressions will not run
  bool fails_late;   // as in updates: a constant that cannot be evaluated is an error only when a document needs it
  int scripts;       // how many of the parsed expressions and accumulators run JavaScript
  int64_t now_ms;    // $$NOW; may be changed between evaluations
  uint64_t seed;     // gives each parsed $rand a seed (match/random_seed.h); 0 = every evaluation draws again
  const struct collation *collation;
  struct budget *budget;     // evaluations spend from it; never NULL
  struct budget own;         // is the budget unless a filter or an update sets another
  struct budget folding;     // limits constant folding; once it is used up, expressions stay unfolded
  struct metadata *metadata; // never NULL
  struct metadata no_metadata;
  struct bound_variable *innermost;
  size_t n_slots;            // the number of slots that are assigned so far
  size_t cached_array_bytes; // the size of the arrays that the expressions may index (expression/array_view.h)
};

#endif
