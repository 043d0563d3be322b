// Fail points that let clients' commands fail, as drivers' tests want it. One is set at a time.
//
//   failCommand                      data: {failCommands, appName, errorCode, errorLabels, closeConnection,
//                                    blockConnection, blockTimeMS, writeConcernError}
//   failGetMoreAfterCursorCheckout   the same for the getMores of change streams, with the labels of their errors
//   onPrimaryTransactionalWrite      closes the connection of a retryable write once it is carried out; counts
//                                    commands. data: {failBeforeCommitExceptionCode, closeConnection: false}
#ifndef SHARDLET_SERVICE_FAIL_COMMAND_H
#define SHARDLET_SERVICE_FAIL_COMMAND_H

#include "common/service/requests/command.h"

struct fail_command; // NULL: none was ever set
void fail_command_free(struct fail_command *f);
// Carries out configureFailPoint. err BadValue, also when it names none of these.
bool fail_command_configure(struct fail_command **f, struct request *r, bson_t *reply, struct error *err);

// Before a command runs: waits, closes the connection (err ClientDisconnect), fails. false: it is not to run.
bool fail_command_before(struct fail_command *f, struct request *r, struct error *err);
// After it went well: may add a writeConcernError to the reply. false: the connection is closed; send no reply.
bool fail_command_after(struct fail_command *f, struct request *r, bson_t *reply);

#endif
