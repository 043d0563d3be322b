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
// Returns how long a getMore of an awaitData cursor waits for data, which is its maxTimeMS, or else one second.
int64_t cursor_await_ms(const struct request *r);
int64_t cursor_awaits_until(const struct request *r); // Returns the loop time at which a wait that begins now ends.
void cursor_time_rest(struct cursor_time *t, const struct loop *l);
// Restarts the clock for a getMore, which fails with MaxTimeMSExpired when the cursor's remaining time is used up.
void cursor_time_resume(struct cursor_time *t, struct operation *op);

#endif
