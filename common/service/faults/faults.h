// Faults that a daemon injects into itself on request: delayed replies, replication lag, stalls, crashes and holds.
//
// Routers and the launcher request them with the internal commands in `fault_commands`. Each command takes a number of
// milliseconds, except _shardletCrash and _shardletHold (holds.h). The state belongs to the process and ends with it.
#ifndef SHARDLET_SERVICE_FAULTS_H
#define SHARDLET_SERVICE_FAULTS_H

#include "common/service/requests/command.h"

enum { FAULT_MAX_MS = 3600000 };

extern const struct command fault_commands[];

// Checks that the process accepts faults. It does if enableTestCommands is set or if the launcher started it.
bool faults_check_allowed(const struct request *r, struct error *err);
// Reads a whole number of milliseconds from 0 to FAULT_MAX_MS. Fails with BadValue.
bool faults_read_millis(const struct request *r, const char *field, int64_t *ms, struct error *err);

// Delays the replies of this process by `ms`. 0 ends the delay, also for the replies that are waiting.
void faults_set_delay(int64_t ms);
// Waits for the delay before the reply to a request is sent. Does not yield if no delay is set.
void faults_delay_reply(const struct request *r);

// Returns whether this member, if it is a secondary, may have to wait before it applies a log entry.
bool faults_lag_is_set(void);
// Returns whether a secondary must not yet apply an entry that was written at `wall_ms` (milliseconds since 1970).
bool faults_lag_defers(int64_t wall_ms);

#endif
