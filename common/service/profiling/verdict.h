// Decides whether a command's write was applied. No function here yields.
//
// An error code cannot decide that: HostUnreachable and MaxTimeMSExpired end both writes that were applied and writes that
// were not. "no" therefore needs the proof that the request has proposed nothing, and that each of its calls was never
// sent, cannot have written, or was harmless by the member's own notice. Code that changes documents in any other way must
// set the trace's may_have_written. A verdict describes one command, and not the earlier attempts of a retryable write.
//
// For a commit, NoSuchTransaction means "no". Code that gives this error without knowing the transaction's outcome must
// call trace_doubt_commit().
#ifndef SHARDLET_SERVICE_VERDICT_H
#define SHARDLET_SERVICE_VERDICT_H

#include "common/net/loop/trace.h"
#include "common/service/requests/command.h"

enum verdict {
  // The command neither writes documents nor commits a transaction, and it is not a DDL command that has failed without
  // an effect.
  VERDICT_NONE,
  VERDICT_IF_COMMITTED,
  VERDICT_UNKNOWN,
  VERDICT_ACKNOWLEDGED, // it has succeeded, but a rollback can undo it
  VERDICT_YES,
  VERDICT_PARTLY,
  VERDICT_NO,
};

// `reply` is NULL while the request is running, and `code` is its reply_first_error().
enum verdict verdict_of(const struct trace *t, const struct request *r, const bson_t *reply, int32_t code);
// Returns the value of a record's `applied` field, or NULL for VERDICT_NONE.
const char *verdict_name(enum verdict v);
// Returns the number of documents that a write's reply counts as inserted, matched or deleted, or -1 if it has no count.
int64_t reply_affected_documents(const bson_t *reply);

#endif
