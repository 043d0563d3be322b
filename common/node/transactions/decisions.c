// The state machine of a member during a commit or an abort. See decisions.h.
#include "common/node/transactions/decisions.h"

// An open transaction prepares or commits only if its number of statements equals the sender's count (rule T6).
static enum transaction_step next_open(enum transaction_message m, bool count_matches) {
  switch (m) {
  case MESSAGE_PREPARE: return count_matches ? STEP_DO : STEP_END;
  case MESSAGE_DECIDED_ABORT: return STEP_END;
  case MESSAGE_COMMIT:
  case MESSAGE_COORDINATE: return count_matches ? STEP_DO : STEP_LOG;
  case MESSAGE_ABORT: return STEP_DO;
  case MESSAGE_ASK:
  case MESSAGE_DECIDED_COMMIT: break; // after a decided commit, an open transaction can only be a delayed copy
  }
  return STEP_LOG;
}

// Only the coordinator's decision ends a prepared transaction (rule T3).
static enum transaction_step next_prepared(enum transaction_message m) {
  switch (m) {
  case MESSAGE_PREPARE: return STEP_DONE;
  case MESSAGE_DECIDED_COMMIT:
  case MESSAGE_DECIDED_ABORT: return STEP_DO;
  case MESSAGE_COMMIT:
  case MESSAGE_COORDINATE:
  case MESSAGE_ASK:
  case MESSAGE_ABORT: break;
  }
  return STEP_NOT_YET;
}

enum transaction_step transaction_next(enum transaction_message m, enum transaction_known known, int64_t executed,
                                       int64_t acknowledged) {
  if (known == KNOWN_OPEN) return next_open(m, acknowledged < 0 || acknowledged == executed);
  if (known == KNOWN_PREPARED) return next_prepared(m);
  if (m == MESSAGE_ABORT) return STEP_DONE;
  return m == MESSAGE_PREPARE || m == MESSAGE_DECIDED_ABORT ? STEP_END : STEP_LOG;
}

bool transaction_by_log(enum transaction_message m, bool has_commit_record, bool has_decision) {
  // The prepare record is gone. A coordinator never changes its decision, so if it has decided to commit, an earlier
  // copy of that decision has removed the record.
  return m == MESSAGE_DECIDED_COMMIT || has_commit_record || has_decision;
}
