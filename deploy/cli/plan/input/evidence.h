// Chooses the queries by which a collection is judged, and describes their weaknesses.
#ifndef SHARDLET_CLI_PLAN_EVIDENCE_H
#define SHARDLET_CLI_PLAN_EVIDENCE_H

#include "deploy/cli/plan/input/queries.h"

enum bias { // why the chosen queries do not represent the workload
  BIAS_NONE,
  BIAS_SLOW,      // the server recorded only slow queries
  BIAS_FILTER,    // a profiler filter selected the queries
  BIAS_SHARD,     // a shard sees every broadcast, but only its part of the targeted queries
  BIAS_SECONDARY, // a secondary sees only the reads that are sent to it
  BIASES
};

struct evidence {
  const char *ns; // the name in the queries, or NULL if the input has none
  enum bias bias;
  bool
      lacks_router; // the queries come from a mongod, so they have BIAS_SHARD if the collection turns out to be sharded
  bool has_test_report;
  int64_t ignored_slow, ignored_of_shards; // queries that do not count, because the input has better ones
  int64_t without_values;                  // among the chosen queries
  int64_t unread[UNREAD_REASONS];          // operations beside the chosen queries
};

// Returns the best record of a collection's operations, or NULL if the input has none. `out` may be NULL.
const struct collection_queries *evidence_choose(const struct queries *q, const char *ns, struct evidence *out);

#endif
