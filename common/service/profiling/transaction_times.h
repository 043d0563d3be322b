// Tracks how long a transaction has been open and active, and which client runs it. Routers and members show this data
// in currentOp and in the log.
#ifndef SHARDLET_SERVICE_TRANSACTION_TIMES_H
#define SHARDLET_SERVICE_TRANSACTION_TIMES_H

#include "common/service/requests/command.h"

enum { SLOW_TRANSACTION_MS = 100 }; // longer ones are logged when they end

struct transaction_times {
  int64_t began_us, began_wall_ms;
  int64_t active_us;   // the total time of the commands that have ended
  int64_t since_us;    // the start of the running command, or 0 if the transaction is idle
  uint64_t connection; // of the last command; 0 = none
  char client[64];
  char application[129]; // its appName, which has 128 bytes at most; empty = none
};

void transaction_times_begin(struct transaction_times *t);
void transaction_times_use(struct transaction_times *t, const struct request *r);
void transaction_times_rest(struct transaction_times *t);
int64_t transaction_times_open_us(const struct transaction_times *t);
int64_t transaction_times_active_us(const struct transaction_times *t);

// Appends {txnNumber, autocommit: false, readConcern}. `read_concern` may be NULL.
void transaction_append_parameters(bson_t *doc, const char *name, int64_t txn_number, const bson_t *read_concern);
// Appends startWallClockTime, timeOpenMicros, timeActiveMicros and timeInactiveMicros.
void transaction_times_append(const struct transaction_times *t, bson_t *doc);
void transaction_append_wall_time(bson_t *doc, const char *name, int64_t wall_ms);
// Appends a row of currentOp for an idle transaction, which the document `transaction` describes.
void transaction_append_idle(bson_t *array, uint32_t *n, const char *host, const struct transaction_times *t,
                             const bson_t *lsid, const bson_t *transaction);

#endif
