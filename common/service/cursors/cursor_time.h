// maxTimeMS of a cursor: the time that the command which opened it and all its getMores may take together. The time in
// which the client thinks does not count.
#ifndef SHARDLET_SERVICE_CURSOR_TIME_H
#define SHARDLET_SERVICE_CURSOR_TIME_H

#include "common/service/requests/command.h"

struct cursor_time {
  bool limited;
  int64_t left_ms;
  int64_t since_ms; // loop time when the present command began to use it
};

void cursor_time_begin(struct cursor_time *t, const struct request *r); // in the command that opens the cursor
bool cursor_refuse_time(struct error *err); // maxTimeMS in a getMore of a cursor that does not await data; false
// Until when (loop time) a getMore of a cursor that awaits data sleeps for it: maxTimeMS, else a second.
int64_t cursor_awaits_until(const struct request *r);
void cursor_time_rest(struct cursor_time *t, const struct loop *l);
void cursor_time_resume(struct cursor_time *t,
                        struct operation *op); // a getMore: ends it with MaxTimeMSExpired in time

#endif
