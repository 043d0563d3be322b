// The measure of time by which the records of retryable writes expire. No function yields.
//
// A wall clock can step, and a new primary's clock can differ from its predecessor's by any amount. The store therefore
// never subtracts two wall times. It lists the last distinct minutes in which it has written a record, and a session
// expires when the minute of its last record leaves that list. A step of any size and direction thus ages a session by at
// most one minute. The list depends only on the log, and it is committed together with the records.
#ifndef SHARDLET_STORE_SESSION_MINUTES_H
#define SHARDLET_STORE_SESSION_MINUTES_H

#include "common/store/files/db.h"

enum { SESSION_MINUTES = 32 }; // 30 whole minutes lie between the oldest and the newest one

struct session_minute {
  int64_t number;    // since 1970
  uint64_t first_ts; // the cluster time of the minute's first record
};

struct session_minutes {
  struct session_minute list[SESSION_MINUTES]; // the most recently used minute is first
};

void session_minutes_load(struct session_minutes *m, struct db *catalog);
// Notes a record of the log entry with these times. Returns true if a minute has left the list. The catalog must be in a
// write transaction.
bool session_minutes_note(struct session_minutes *m, struct db *catalog, int64_t wall_ms, uint64_t ts);
int64_t session_minutes_newest_ms(const struct session_minutes *m);
bool session_minutes_contain(const struct session_minutes *m, int64_t wall_ms);
// Returns true if a write at the cluster time `ts`, on any shard, is not older than all listed minutes.
bool session_minutes_reach(const struct session_minutes *m, uint64_t ts);

struct store;
const struct session_minutes *sessions_minutes(const struct store *s); // is defined in sessions.c

#endif
