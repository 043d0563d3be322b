// explain of a write in two phases (mongos/writes/two_phase.h): the write on one shard, with the search on all that may
// have the document as its inputStage.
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
// At verbosity queryPlanner nothing is searched for: the write is shown for the first shard and an _id of null.
bool explain_phases(const struct explained_write *w, bson_t *reply, struct error *err);

#endif
