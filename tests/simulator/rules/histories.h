// The part of history_probes.c that all daemons share. Any thread may call these functions. They do not wait, and they
// copy their arguments. A member is identified by its port.
#ifndef SHARDLET_SIMULATOR_HISTORIES_H
#define SHARDLET_SIMULATOR_HISTORIES_H

#include <stdbool.h>
#include <stdint.h>

// Notes that a member has recorded its vote for a candidate.
void histories_add_vote(int voter, int candidate, uint64_t term);
bool histories_has_vote(int voter, int candidate, uint64_t term);

// Adds an event of the live view, as JSON, to the history of a replica set.
void histories_add_event(const char *set, const char *json);
// Writes the events of each set as an array to `folder`/history-SET.json. Returns false after an error.
bool histories_save(const char *folder);

#endif
