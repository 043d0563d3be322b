// The time at which a statement of a retryable write, or a transaction, took effect. A retry reports it as its
// operationTime. The time is stored as the last field of the record's reply, so it migrates with the record.
#ifndef SHARDLET_STORE_SESSION_TIME_H
#define SHARDLET_STORE_SESSION_TIME_H

#include "common/store/store.h"

// Returns 0 if the statement has no record, or if an older release wrote the record. Does not yield.
uint64_t store_session_time(struct store *s, const uint8_t lsid[16], int64_t txn_number, int32_t stmt_id);

#endif
