// How long a transaction is open and at work, and for whom: what currentOp and the log say of it, on routers and
// members.
#ifndef SHARDLET_SERVICE_TRANSACTION_TIMES_H
#define SHARDLET_SERVICE_TRANSACTION_TIMES_H

#include "common/service/requests/command.h"

enum { SLOW_TRANSACTION_MS = 100 }; // longer ones are logged when they end

struct transaction_times {
  int64_t began_us, began_wall_ms;
  int64_t active_us;   // of commands that have ended
  int64_t since_us;    // a command uses it since then; 0 = idle
  uint64_t connection; // of the last command; 0 = none
  char client[64];
  char application[129]; // its appName, which has 128 bytes at most; empty = none
};

void transaction_times_begin(struct transaction_times *t);
void transaction_times_use(struct transaction_times *t, const struct request *r);
void transaction_times_rest(struct transaction_times *t);
int64_t transaction_times_open_us(const struct transaction_times *t);
int64_t transaction_times_active_us(const struct transaction_times *t);

// {txnNumber, autocommit: false, readConcern}; read_concern may be NULL.
void transaction_append_parameters(bson_t *doc, const char *name, int64_t txn_number, const bson_t *read_concern);
// startWallClockTime, timeOpenMicros, timeActiveMicros, timeInactiveMicros
void transaction_times_append(const struct transaction_times *t, bson_t *doc);
void transaction_append_wall_time(bson_t *doc, const char *name, int64_t wall_ms);
// A row of currentOp for a transaction that no command uses; `transaction` describes it.
void transaction_append_idle(bson_t *array, uint32_t *n, const char *host, const struct transaction_times *t,
                             const bson_t *lsid, const bson_t *transaction);

#endif
