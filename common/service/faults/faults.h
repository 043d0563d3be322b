// Faults that a daemon injects into itself on request: delayed replies, replication lag, stalls, crashes, holds (holds.h)
// and cuts (cut_state.h, client_cut_state.h). The state belongs to the process and ends with it. If the command for a
// delay, a lag, a write stall or a cut has `forMs`, the fault ends after that time.
//
// Other daemons and the launcher request them with the internal commands in `fault_commands`. {_shardletFaults: 1} reports
// the state, even if faults are turned off:
//
//   delayMs, lagMs   0 if the fault is not set
//   hold             the reply of _shardletHold
//   isolated         true while the process is cut off the network
//   cutFrom          the ids of the daemons from which it is cut; a launcher keeps this list itself
//   linkVersion      the highest version among its links
//   pid, hostname, instance (see own_instance())
//
// The fields of write_blocks_append_state() and the following ones are omitted unless they are set:
//
//   jitterMs         the largest deviation from delayMs
//   clientCuts       [{app, close}], without `app` for the cut of all clients
//   timers           see fault_timers.h
//   changes          see fault_records.h
//   region           the daemon's own region
//   linkDelays       see link_delays.h
//
// A member also reports the fields of election_times.h.
#ifndef SHARDLET_SERVICE_FAULTS_H
#define SHARDLET_SERVICE_FAULTS_H

#include "common/service/requests/command.h"

enum { FAULT_MAX_MS = 3600000 };

extern const struct command fault_commands[];

#define FAULTS_ADVICE                                                                                                  \
  "Start every daemon with --setParameter enableTestCommands=1, as the compose file does unless FAULTS is 0. "         \
  "The Helm chart needs faults=true."

struct options;
// Records whether the options give enableTestCommands a value. Call it before the daemon listens.
void faults_read_options(const struct options *o);
// Returns true if clients may inject faults. If enableTestCommands has no explicit value, they may under a launcher.
bool faults_are_allowed(void);
// Fails with CommandNotFound unless faults are allowed. Under a launcher, the cluster's own requests always pass.
[[nodiscard]] bool faults_check_allowed(const struct request *r, struct error *err);
// Reads a whole number of milliseconds from 0 to FAULT_MAX_MS. Fails with BadValue.
[[nodiscard]] bool faults_read_millis(const struct request *r, const char *field, int64_t *ms, struct error *err);

// Registers a function that appends the daemon's own fields to the reply of _shardletFaults. It must not yield. NULL
// removes it.
void faults_extend_state(void (*append)(void *ctx, bson_t *reply), void *ctx);

// Delays the replies of this process by `ms`, without jitter or timer. 0 also ends the delay of waiting replies.
void faults_set_delay(int64_t ms);
// Waits for the delay before the reply to a request is sent. Does not yield if no delay is set.
void faults_delay_reply(const struct request *r);

// Returns the age that a log entry must have before a secondary applies it, which is INT64_MAX if a fail point has stopped
// the replication. Call it only if an entry is waiting, because the fail point counts the calls.
int64_t faults_lag_ms(void);

#endif
