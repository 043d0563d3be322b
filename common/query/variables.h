// The variables that expressions see; shared by the parser of expressions and of pipelines.
#ifndef SHARDLET_QUERY_VARIABLES_H
#define SHARDLET_QUERY_VARIABLES_H

#include "common/base/budget.h"
#include "common/query/expression/expression.h"
#include "common/query/metadata.h"

struct bound_variable { // by $let, $map..., while their bodies are parsed
  const char *name;
  size_t slot;
  struct bound_variable *outer;
};

struct variables {
  struct arena *arena;
  const bson_t *let; // names and values from the command; may be NULL
  bool no_document;  // `let` itself is parsed: there are no fields
  bool names_only;   // the values in `let` stand for others: what is parsed is not run
  bool fails_late;   // as in updates: a constant that cannot be evaluated is an error only when a document needs it
  int scripts;       // how many of the parsed expressions and accumulators run JavaScript
  int64_t now_ms;    // $$NOW; may be changed between evaluations
  uint64_t seed;     // gives each parsed $rand a seed (match/random_seed.h); 0 = every evaluation draws again
  const struct collation *collation;
  struct budget *budget; // what evaluations spend from; never NULL but while `let` is evaluated
  struct budget own;     // ... unless a filter or an update has another
  struct budget folding; // what parsing may spend on evaluating constants; when it is used up they are left as they are
  struct metadata *metadata; // never NULL
  struct metadata no_metadata;
  struct bound_variable *innermost;
  size_t n_slots;            // given out so far
  size_t cached_array_bytes; // of the arrays that the expressions may index (expression/array_view.h)
};

#endif
