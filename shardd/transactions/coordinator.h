// Two-phase commit with presumed abort, for transactions that wrote on more than one shard. One of the writing shards
// is the coordinator. common/service/requests/transaction_protocol.h specifies the messages.
//
//   1. The other participants prepare (common/node/transactions/prepared.h).
//   2. The coordinator commits without preparing. Its log entry is the decision, and contains its changes, the
//      session's record, and {_id: {lsid, txnNumber}, time, shards} in config.transactionCoordinators.
//   3. The other participants commit with that time. The coordinator then deletes the document.
//
// A prepared participant that receives no decision queries the coordinator. After a failover, the coordinator's new
// primary resumes at step 3.
//
// Safety rules
// T1. The coordinator commits only if every other participant has logged its prepare record.
// T2. A new primary of a participant restores the prepared locks before it serves requests.
// T3. A prepared participant aborts only on the coordinator's decision, and never because of an error or a timeout.
// T4. Before the coordinator reports an abort, it ensures that the transaction can never commit.
// T5. The coordinator keeps its decision until every participant has acknowledged it.
// T6. A shard prepares or commits only if it has executed the number of statements that the router has counted.
// T7. A snapshot waits for the transactions that were prepared before its time
//     (common/node/transactions/prepared_wait.h).
// T8. If a daemon rejects or abandons a statement, the transaction cannot commit, and a commit never overtakes a statement
//     that the daemon has read. As on MongoDB, the rule excludes a command that cannot be parsed, is not authorized or is not allowed in
//     a transaction, and the effects of failCommand. It also holds on a replica set without a router.
#ifndef SHARDLET_SHARDD_COORDINATOR_H
#define SHARDLET_SHARDD_COORDINATOR_H

#include "shardd/shard.h"

#define DECISIONS_NS "config.transactionCoordinators"

// Runs while this member is primary. It delivers the decisions that this shard has made, and queries the coordinators
// of the transactions that this shard has prepared.
void coordinator_run(struct operation *op, void *shard);

extern const struct command shardd_transaction_commands[]; // coordinateCommitTransaction

#endif
