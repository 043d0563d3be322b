// Gives a request an error that a client of MongoDB can get during an outage. `shardlet test --errors` and `--outage`
// decide which requests fail, and they fail a driver's retry in the same way, so that the error reaches the application.
#ifndef SHARDLET_WORKLOAD_TESTING_LASTING_ERRORS_H
#define SHARDLET_WORKLOAD_TESTING_LASTING_ERRORS_H

#include "common/service/requests/command.h"

//                        On a member                       On a router
// LASTING_INTERRUPTION   InterruptedDueToReplStateChange   HostUnreachable
//   in a transaction     MaxTimeMSExpired                  FailedToSatisfyReadPreference
// LASTING_ABSENCE        The connection is closed.         FailedToSatisfyReadPreference
//   for a getMore        The connection is closed.         HostUnreachable
// LASTING_TIMEOUT        MaxTimeMSExpired                  MaxTimeMSExpired
//
// The two codes of the first row have the label with which a driver retries a write or resumes a change stream. The
// other codes have no label, so neither a driver nor withTransaction retries them.
enum lasting_cause {
  LASTING_INTERRUPTION, // the primary was lost while it had the request
  LASTING_ABSENCE,      // the replica set has no primary
  LASTING_TIMEOUT,      // the outage has outlasted the request's time limit
};

struct lasting_error {
  enum lasting_cause cause;
  bool reads_stream; // the request is a getMore of a change stream
  const char *note;  // ends the error's message
};

// Fails a request that has entered its transaction but has not run. Ends the cursor of a getMore, and aborts the
// transaction of a commit. The daemon aborts the transaction of any other statement because of the error. Always
// returns false. Sets the code ClientDisconnect if it has closed the connection. Yields only for a commit.
[[nodiscard]] bool lasting_error_reject(struct request *r, const struct lasting_error *e, struct error *err);
// Replaces the reply of a request that has run, and ends the cursor that the request has read or opened. It leaves a
// transaction open. A router reports the absence of a primary to insert, update and delete as write errors, so
// call this function after such a rejection too. Returns the error, which is in the operation's arena. Does not yield.
const struct error *lasting_error_replace(const struct request *r, const struct lasting_error *e, bson_t *reply);

#endif
