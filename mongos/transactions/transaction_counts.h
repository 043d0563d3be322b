// The counters of this router's transactions, for serverStatus. No function yields.
#ifndef SHARDLET_MONGOS_TRANSACTION_COUNTS_H
#define SHARDLET_MONGOS_TRANSACTION_COUNTS_H

#include "mongos/transactions/transaction.h"

// The values correspond to the fields of MongoDB's `commitTypes`.
enum commit_type {
  COMMIT_NO_SHARDS,
  COMMIT_SINGLE_SHARD,
  COMMIT_SINGLE_WRITE_SHARD,
  COMMIT_READ_ONLY,
  COMMIT_TWO_PHASE,
  COMMIT_RECOVER, // another router has run the transaction
  COMMIT_TYPES,
};

struct transaction_counts {
  int64_t started, committed, aborted;
  int64_t contacted, requests; // the shards that have joined, and the statements, commits and aborts sent to them
  int64_t participants;        // the sum over all commits
  struct {
    int64_t initiated, successful, successful_us;
  } commits[COMMIT_TYPES];
  struct map *abort_causes; // codeName, or "abort" for a client's abort -> int64_t
};

void transaction_counts_free(struct transaction_counts *c); // Frees the contents, and not `c` itself.
enum commit_type transaction_commit_type(const struct transaction *t);
// Adds the participants and statements of `t` that are new since the last call.
void transaction_count_statements(struct transaction_counts *c, struct transaction *t);
void transaction_count_commit(struct transaction_counts *c, const struct transaction *t, enum commit_type type);
void transaction_count_committed(struct transaction_counts *c, enum commit_type type, int64_t us);
void transaction_count_aborted(struct transaction_counts *c, const char *cause);
void transaction_counts_append(const struct transaction_counts *c, bson_t *out);

#endif
