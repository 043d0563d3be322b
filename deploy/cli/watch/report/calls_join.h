// Joins attempts into calls, by the rules of the drivers' specifications. No function yields.
//
//   A retryable write or a commit   has the same session and txnNumber.
//   A retryable read                has the same session and an identical command, directly after an error that drivers
//                                   retry. Drivers retry once, unless a deadline such as timeoutMS leaves them time. The
//                                   application's habits can show that it has turned retries off (calls_habits.h).
//   A transaction                   is one call with all its statements. The session's next transaction continues the call
//                                   if the last one ended with TransientTransactionError, and both begin with the same kind of
//                                   command on the same collection. It does not if the habits show a new call.
//   A change stream                 resumes on the same namespace after a resumable error. Drivers use a new session for that.
//
// Each getMore is a call of its own. That of a change stream counts as one call for each event, and as none if it has no event.
#ifndef SHARDLET_CLI_WATCH_REPORT_CALLS_JOIN_H
#define SHARDLET_CLI_WATCH_REPORT_CALLS_JOIN_H

#include "common/tools/calls/attempt.h"
#include "deploy/cli/watch/report/calls.h"

// While an attempt has waited this long, the reader must fetch so often that it would hardly miss the reply.
enum { LONG_WAIT_US = 1000000 };

enum call_outcome : uint8_t {
  CALL_SUCCEEDED,
  CALL_OWN_ERROR,
  CALL_FAILED,
  // It was waiting when its daemon ended. That is a failure, unless a retry may be missing.
  CALL_LOST,
  CALL_UNFINISHED,
  // Its client left after less than 100 ms. That is a failure, unless the application was ending.
  CALL_CANCELED,
  // Its end is unknown, or it is a transaction that was aborted without a known error. Where evidence is missing, the next
  // call may be its retry.
  CALL_ABANDONED,
};

struct joined_call {
  int64_t start_us, end_us;
  uint64_t example; // the id of its first attempt that failed or was slow, or 0
  int32_t code;     // 0 if it has succeeded or got no reply
  uint32_t attempts;
  uint32_t count; // the number of calls that it stands for
  enum call_outcome outcome;
  uint8_t application;
  uint8_t kind;    // an enum call_kind, which is CALL_ANY for other commands
  bool has_result; // a success of its kind; false if a change stream has delivered no event
  bool in_doubt;
  bool may_hide_failure; // an attempt that followed its error may have been a retry or a new call
  bool may_have_retry;   // it counts as failed, but its session's next call may have been a retry
  bool is_retryable;     // a driver may send its last attempt again after a network error
};

typedef void call_receiver(void *ctx, const struct joined_call *call);

// The joiner is freed with the arena. It passes each call to `receive` when no further attempt can belong to it.
struct call_joiner *call_joiner_new(struct arena *a, call_receiver *receive, void *ctx);
// The attempts of a session must arrive in the order in which the client has sent them.
void call_joiner_add(struct call_joiner *j, const struct call_attempt *a);
void call_joiner_finish(struct call_joiner *j); // Passes on the remaining calls.

// Returns true if the attempt gave its client no success.
bool attempt_has_failed(const struct call_attempt *a);

#endif
