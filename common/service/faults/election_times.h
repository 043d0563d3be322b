// The times after which this member replaces a failed primary. The fault commands compare them with the time of a fault.
// No function yields.
#ifndef SHARDLET_FAULTS_ELECTION_TIMES_H
#define SHARDLET_FAULTS_ELECTION_TIMES_H

#include <bson/bson.h>

// Records the times for a primary that has exited, and for one that has fallen silent.
void election_times_note(int64_t exit_ms, int64_t silence_ms);
// Appends both times to a reply of _shardletFaults, unless this process is not a member.
void election_times_append(bson_t *faults);
// Reads one of the two times from such a reply. Returns 0 if it is missing.
int64_t election_times_read(const bson_t *faults, bool exited);

#endif
