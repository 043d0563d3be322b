// Transactions as clients, routers and members speak of them: MongoDB's own fields, and what this cluster adds.
//
// Every statement carries {lsid, txnNumber, autocommit: false}; the first one that a member gets also startTransaction:
// true and, if the client gave one, readConcern {level, afterClusterTime | atClusterTime}. A member's reply says
// readOnly: true as long as the transaction wrote nothing there. For a large transaction, it also has writtenMB. The
// router copies that field into `participants`, and the coordinator allows the participant more time to prepare.
// On `admin`, with the same fields:
//
//   {commitTransaction: 1, statements: n}    where at most one member wrote. With statements: 0 it asks the one that
//                                            coordinates for the outcome: an open transaction has some, and ends by it
//   {abortTransaction: 1}
//   {coordinateCommitTransaction: 1, statements: n, participants: [{shardId, statements: n}, ...]}
//                                            to one that wrote; participants are all that did, itself among them.
//                                            undelivered: true in the reply: it is committed, but some have not heard
//                                            so yet, and do not show it. Asked once more, it tells them again.
//                                            With participants: [] it recovers the outcome and tells them too. Without
//                                            the field it only recovers the outcome. With peek: true it changes nothing
//                                            and replies committed: whether a commit is still being delivered.
//   {prepareTransaction: 1, statements: n}   from the coordinator to the others
//
// A router runs some writes that a client gave outside of a transaction in one of its own. Their statements carry
//
//   forClient: {lsid: UUID, txnNumber}       the records for retries are those of that session; {}: there are none.
//                                            With told: true in it, change events name that session
//
// In any transaction an update or findAndModify of one statement may carry
//
//   takesMoved: true                         the reply may have moved: {document, answer}
//
// The new document belongs to another shard then, and the old one, if there was any, was deleted. The router inserts it
// there, in the same transaction, with recordedAs: answer, by which a retry is answered from either shard. For
// findAndModify the answer is the reply itself, which may exceed the usual size limit by the moved document.
//
// invariant: nothing is committed but what was answered. `statements` says how many commands of the transaction the
// member has answered with ok: 1; when it has executed another number, it refuses with NoSuchTransaction. Without that
// a late copy of the first statement, after a failover, would make a transaction with a part of the writes. Clients
// that are connected to a member directly do not send it.
#ifndef SHARDLET_SERVICE_TRANSACTION_PROTOCOL_H
#define SHARDLET_SERVICE_TRANSACTION_PROTOCOL_H

#include "common/service/requests/command.h"

// Whether a member that answers a commit with this error says that nothing of the transaction is, or will be,
// committed.
bool transaction_is_undone(int32_t code);

// The errorLabel that the failure of a transaction's command gets: TransientTransactionError when all of the
// transaction may be tried again, RetryableWriteError when the same commit or abort may; NULL: none.
const char *transaction_error_label(const struct command *c, int32_t code);

#endif
