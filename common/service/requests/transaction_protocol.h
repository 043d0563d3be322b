// The messages of transactions between clients, routers and members: MongoDB's fields, and those that shardlet adds.
//
// Statements
// Every statement carries {lsid, txnNumber, autocommit: false}. The first statement that a member receives also has
// startTransaction: true, and it may have readConcern: {level, afterClusterTime | atClusterTime}. The member's reply to
// a router has readOnly: true until the transaction has written on that member. For a large transaction, the reply also
// has writtenMB. The router copies that field into `participants`, and the coordinator then allows the participant more
// time to prepare.
//
// A failed statement aborts the transaction, unless it has only met a view or a stale version and is not the member's
// first. The error then has transactionContinues: true, and the router decides whether it sends the statement again.
//
// Commit and abort
// These commands run on `admin`, and they also carry lsid, txnNumber and autocommit.
//
//   {commitTransaction: 1, statements: n}
//       Commits on a member that has only read, or on the only member that has written. With statements: 0, it queries
//       the outcome. An open transaction has executed at least one statement, so that query aborts it.
//   {abortTransaction: 1}
//       Aborts a transaction that is not prepared.
//   {coordinateCommitTransaction: 1, statements: n, participants: [{shardId, statements: n}, ...]}
//       Starts a two-phase commit. `participants` lists all shards that have written, including the receiver. If the
//       reply has undelivered: true, the transaction has committed, but a participant has not acknowledged the
//       decision. A repeated request delivers the decision again.
//       With participants: [], the command recovers the outcome and delivers it. Without that field, it only recovers
//       the outcome. With peek: true, it changes nothing, and `committed` in the reply is true if a commit is still
//       being delivered.
//   {prepareTransaction: 1, coordinator: shard, statements: n}
//       The coordinator sends this command to the other participants.
//   {commitTransaction: 1, commitTimestamp} and {abortTransaction: 1, decided: true}
//       The coordinator sends its decision with these commands.
//
// `statements` is the number of the transaction's commands for which the router has received ok: 1 from that member. If
// the member has executed a different number, it rejects the request with NoSuchTransaction (rule T6 of
// shardd/transactions/coordinator.h). Otherwise a delayed copy of the first statement could start the transaction again
// after a failover, and only a part of the writes would commit. A client that is connected directly omits the field.
//
// Internal transactions
// A router changes a shard key in an internal transaction, although the client has sent the update outside a transaction.
// The statements carry this field:
//
//   forClient: {lsid: UUID, txnNumber, told?, wtimeout?}
//       The member stores the records for retries under this session. The session is missing if the write is not
//       retryable. With told: true, the change events also name this session. wtimeout limits the statement's wait for
//       earlier writes (common/node/final_reply.h).
//
// Updates of the shard key
// In any transaction, a findAndModify or an update with one statement may carry takesMoved: true. If the new document
// belongs to another shard, the member then deletes the old one, if it exists, and replies with moved: {document,
// answer}. The router inserts the document on the other shard in the same transaction, with recordedAs: answer. Either
// shard can then reply to a retry. For findAndModify, `answer` is the reply itself, which may exceed the usual size
// limit by the size of the moved document.
#ifndef SHARDLET_SERVICE_TRANSACTION_PROTOCOL_H
#define SHARDLET_SERVICE_TRANSACTION_PROTOCOL_H

#include "common/service/requests/command.h"

#define TRANSACTION_CONTINUES_FIELD "transactionContinues"

// Returns true if the daemon has given up on a client's statement before that statement reached its transaction, because
// it was killed or lacked memory. The transaction must then be aborted (rule T8). `err` is NULL on success.
bool transaction_statement_is_lost(const struct request *r, const struct error *err);

// Returns true if a transaction's statement has failed with QueryPlanKilled, as it does after its collection or index
// was dropped. MongoDB's locks prevent that error. The dispatcher therefore replies with WriteConflict instead, after
// which a driver repeats the transaction.
bool transaction_plan_was_killed(const struct request *r, const struct error *err);

// Returns true if this error from a commit proves that the transaction has not committed and never will.
bool transaction_is_undone(int32_t code);

// Returns the error label for a failed command of a transaction, or NULL if it has none. TransientTransactionError lets
// the driver retry the whole transaction. RetryableWriteError lets it retry the same commit or abort.
const char *transaction_error_label(const struct command *c, int32_t code);

#endif
