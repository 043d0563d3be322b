// The records of the injected faults of this process, so that an observer misses no short fault and knows the time of each.
// Only the main thread may call these functions, and none of them yields.
#ifndef SHARDLET_FAULTS_FAULT_RECORDS_H
#define SHARDLET_FAULTS_FAULT_RECORDS_H

#include <bson/bson.h>

// Records the new values of some fields of the reply to _shardletFaults (faults.h), and frees `fields`.
void fault_record(bson_t *fields);
// Records a field that append() writes, or its absence.
void fault_record_field(const char *field, void (*append)(bson_t *reply));
// Records the note of a fault command (common/tools/control/command_note.h).
void fault_record_note(const bson_t *note);
// If the request has `after`, appends the reply of record_ring_reply() as `changes`. Each record has `fields` or `command`.
void fault_records_append(const bson_t *request, bson_t *reply);

// Carry the last note across execv() in the environment, because a command can kill all the daemons that have its note.
void fault_records_save(void);
void fault_records_restore(void);

#endif
