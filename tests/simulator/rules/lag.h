// The facts by which lag_probes.c checks the majority commit point. They outlast the daemons' processes. Any thread may call
// these functions, and they do not wait.
#ifndef SHARDLET_SIMULATOR_RULES_LAG_H
#define SHARDLET_SIMULATOR_RULES_LAG_H

#include <stdint.h>

// Records that the machine has applied an entry with this cluster time.
void lag_note_applied(int machine, int set, uint64_t index, uint64_t time);
// Returns the latest time that the machine has ever applied.
uint64_t lag_applied_time(int machine);
// Records that a leader's point can have reached this time.
void lag_note_allowed(int set, uint64_t time);
// Returns the latest time that any leader of the set can have sent to its secondaries.
uint64_t lag_allowed_time(int set);
// Records that the primary of this term has acknowledged a majority write up to the index.
void lag_note_acknowledged(int machine, int set, int64_t term, uint64_t index);
// Returns a time up to which the primary of this term must show all writes to majority reads.
uint64_t lag_acknowledged_time(int set, int64_t term);
// Forgets the acknowledged writes, because a forced reconfiguration may lose them.
void lag_forget_acknowledged(void);

#endif
