// Enforces the maxTimeMS of a cursor, which limits the total time of the command that opened it and all of its
// getMores. The time between these commands does not count.
#ifndef SHARDLET_SERVICE_CURSOR_TIME_H
#define SHARDLET_SERVICE_CURSOR_TIME_H

#include "common/service/requests/command.h"

struct cursor_time {
  bool limited;
  int64_t left_ms;
  int64_t since_ms; // loop time when the present command began to use it
};

// Starts the clock. Call it in the command that opens the cursor.
void cursor_time_begin(struct cursor_time *t, const struct request *r);
// Sets the error for maxTimeMS in a getMore of a cursor without awaitData, and returns false.
[[nodiscard]] bool cursor_refuse_time(struct error *err);
// Returns the loop time until which a getMore of an awaitData cursor waits for data. The wait lasts for the request's
// maxTimeMS, or else for one second.
int64_t cursor_awaits_until(const struct request *r);
void cursor_time_rest(struct cursor_time *t, const struct loop *l);
// Restarts the clock for a getMore, which fails with MaxTimeMSExpired when the cursor's remaining time is used up.
void cursor_time_resume(struct cursor_time *t, struct operation *op);

#endif
