// The fail points that make clients' commands fail, which the drivers' test suites use: failCommand,
// failGetMoreAfterCursorCheckout and onPrimaryTransactionalWrite. deploy/docs/reference/fail-points.md lists the fields
// of their `data`.
#ifndef SHARDLET_SERVICE_FAIL_COMMAND_H
#define SHARDLET_SERVICE_FAIL_COMMAND_H

#include "common/service/faults/fail_points.h"

// Applies the fail points before a command runs, and may yield. Returns false if the command must not run. The error
// is ClientDisconnect if the connection was closed.
[[nodiscard]] bool fail_command_before(struct request *r, struct error *err);
// Applies the fail points after a command has succeeded, and may add a writeConcernError to the reply. Returns false if
// the connection was closed, in which case no reply must be sent.
[[nodiscard]] bool fail_command_after(struct request *r, bson_t *reply);
// Appends `failCommand: {commands: [names] or all: true}` if that fail point is on. The document also has the fields
// appName, namespace, errorCode, closeConnection, blockTimeMS and activationProbability if they are set.
void fail_command_append_state(bson_t *reply);

#endif
