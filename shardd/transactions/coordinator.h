// Transactions that wrote on several shards: one of them coordinates (common/service/requests/transaction_protocol.h).
//
//   1. the others prepare (common/node/transactions/prepared.h)
//   2. this shard's own entry is the decision: its changes, the session's record, and
//      config.transactionCoordinators {_id: {lsid, txnNumber}, time, shards}
//   3. the others commit, with that time; then the document goes
//
// Who is prepared and hears nothing asks. Without a record, and with nothing under way, a transaction was aborted; this
// is said only when it can never be committed any more. A later primary goes on with step 3.
#ifndef SHARDLET_SHARDD_COORDINATOR_H
#define SHARDLET_SHARDD_COORDINATOR_H

#include "shardd/shard.h"

#define DECISIONS_NS "config.transactionCoordinators"

// As long as this member is primary: finishes what was decided here, and asks for what is prepared here.
void coordinator_run(struct operation *op, void *shard);

extern const struct command shardd_transaction_commands[]; // coordinateCommitTransaction

#endif
