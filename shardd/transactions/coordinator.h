// Two-phase commit with presumed abort, for transactions that wrote on more than one shard. One of the writing shards
// is the coordinator. common/service/requests/transaction_protocol.h specifies the messages.
//
//   1. The other participants prepare (common/node/transactions/prepared.h).
//   2. The coordinator commits without preparing. Its log entry is the decision, and contains its changes, the
//      session's record, and {_id: {lsid, txnNumber}, time, shards} in config.transactionCoordinators.
//   3. The other participants commit with that time. The coordinator then deletes the document.
//
// A prepared participant that receives no decision queries the coordinator. If the coordinator has no commit record and
// no commit in progress, it first ensures that the transaction can never commit and then replies that it is aborted.
// After a failover, the coordinator's new primary resumes at step 3.
#ifndef SHARDLET_SHARDD_COORDINATOR_H
#define SHARDLET_SHARDD_COORDINATOR_H

#include "shardd/shard.h"

#define DECISIONS_NS "config.transactionCoordinators"

// Runs while this member is primary. It delivers the decisions that this shard has made, and queries the coordinators
// of the transactions that this shard has prepared.
void coordinator_run(struct operation *op, void *shard);

extern const struct command shardd_transaction_commands[]; // coordinateCommitTransaction

#endif
