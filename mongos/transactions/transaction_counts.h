// How this router's transactions went, for serverStatus.
#ifndef SHARDLET_MONGOS_TRANSACTION_COUNTS_H
#define SHARDLET_MONGOS_TRANSACTION_COUNTS_H

#include "mongos/transactions/transaction.h"

enum commit_type { // MongoDB's names: noShards...
  COMMIT_NO_SHARDS,
  COMMIT_SINGLE_SHARD,
  COMMIT_SINGLE_WRITE_SHARD,
  COMMIT_READ_ONLY,
  COMMIT_TWO_PHASE,
  COMMIT_RECOVER, // another router ran it
  COMMIT_TYPES,
};

struct transaction_counts {
  int64_t started, committed, aborted;
  int64_t contacted, requests; // shards that took part; statements, commits and aborts sent to them
  int64_t participants;        // at the commits
  struct {
    int64_t initiated, successful, successful_us;
  } commits[COMMIT_TYPES];
  struct map *abort_causes; // codeName, or "abort" when the client asked for it -> int64_t
};

void transaction_counts_free(struct transaction_counts *c); // what it has
enum commit_type transaction_commit_type(const struct transaction *t);
void transaction_count_statements(struct transaction_counts *c, struct transaction *t); // since the last call
void transaction_count_commit(struct transaction_counts *c, const struct transaction *t, enum commit_type type);
void transaction_count_committed(struct transaction_counts *c, enum commit_type type, int64_t us);
void transaction_count_aborted(struct transaction_counts *c, const char *cause);
void transaction_counts_append(const struct transaction_counts *c, bson_t *out);

#endif
