// What follows from a message about a transaction's end. See decisions.h.
#include "common/node/transactions/decisions.h"

static enum transaction_step next_open(enum transaction_message m, bool complete) {
  switch (m) {
  case MESSAGE_PREPARE: return complete ? STEP_DO : STEP_END;
  case MESSAGE_DECIDED_ABORT: return STEP_END;
  case MESSAGE_COMMIT:
  case MESSAGE_COORDINATE: return complete ? STEP_DO : STEP_LOG;
  case MESSAGE_ABORT: return STEP_DO;
  case MESSAGE_ASK:
  case MESSAGE_DECIDED_COMMIT: break; // of the latter: it was prepared here once, and this is a late copy
  }
  return STEP_LOG;
}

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
                                       int64_t answered) {
  if (known == KNOWN_OPEN) return next_open(m, answered < 0 || answered == executed);
  if (known == KNOWN_PREPARED) return next_prepared(m);
  if (m == MESSAGE_ABORT) return STEP_DONE;
  return m == MESSAGE_PREPARE || m == MESSAGE_DECIDED_ABORT ? STEP_END : STEP_LOG;
}

bool transaction_by_log(enum transaction_message m, bool recorded, bool decision) {
  // The log has no prepare record any more. A coordinator never changes its decision, so a commit removed the record.
  return m == MESSAGE_DECIDED_COMMIT || recorded || decision;
}
