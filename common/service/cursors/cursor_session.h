// A cursor belongs to the session and to the transaction that have opened it.
#ifndef SHARDLET_SERVICE_CURSOR_SESSION_H
#define SHARDLET_SERVICE_CURSOR_SESSION_H

#include "common/service/requests/command.h"

// MongoDB's routers and members each have six consecutive error codes, which begin with these.
enum session_errors { SESSION_ERRORS_OF_MEMBER = 50736, SESSION_ERRORS_OF_ROUTER = 50799 };

struct cursor_session {
  int64_t cursor_id;
  const uint8_t *lsid; // NULL = none
  int64_t txn_number;  // -1 = none
};

// Checks that the getMore `r` may read the cursor. `txn_number` is that of the getMore's transaction, or -1.
// Does not yield.
[[nodiscard]] bool cursor_session_check(const struct cursor_session *c, const struct request *r, int64_t txn_number,
                                        enum session_errors first, struct error *err);

#endif
