// Explains a two-phase write (mongos/writes/two_phase.h). The result shows the write on one shard. Its inputStage is
// the search on all shards that may have the document.
#ifndef SHARDLET_MONGOS_EXPLAIN_PHASES_H
#define SHARDLET_MONGOS_EXPLAIN_PHASES_H

#include "mongos/routing/placement.h"

struct explained_write {
  struct request *r;
  const struct placement *p;
  const struct filter_spec *f;  // its options are the statement, or findAndModify itself
  const char *statements;       // "updates", "deletes"; NULL: findAndModify
  const struct target *targets; // as placement_targets() gives them
  size_t n;
  bool exact;
};

bool explain_has_phases(const struct explained_write *w);
// Appends the explanation. At the verbosity queryPlanner, it runs no search, and shows the write for the first shard
// with a null _id.
[[nodiscard]] bool explain_phases(const struct explained_write *w, bson_t *reply, struct error *err);

#endif
