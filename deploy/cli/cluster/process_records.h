// The launcher's records of its processes, from which observers learn the exact times of faults. No function yields.
#ifndef SHARDLET_LAUNCHER_PROCESS_RECORDS_H
#define SHARDLET_LAUNCHER_PROCESS_RECORDS_H

#include "common/tools/control/command_note.h"
#include "deploy/cli/cluster/fleet.h"

// Returns the state of the process, or DAEMON_UNKNOWN if only the daemon knows it.
enum daemon_status process_condition(const struct member *m);
// Notes that the launcher is about to start or signal the daemon. Its next change gets this time.
void process_records_expect(struct member *m);
// Adds a record for each daemon whose process, cuts or timers have changed.
void process_records_update(struct fleet *f);
// Keeps the note of a fault command, if it has fields.
void process_records_note(const struct command_note *note);
// Adds the outcome to such a note, and keeps it again. Returns `ok`.
bool process_records_end_note(struct command_note *note, bool ok, const bson_t *reply);
// Answers the request {run, after} as launcher_feed.h describes it.
void process_records_reply(struct fleet *f, const bson_t *request, bson_t *reply);

#endif
