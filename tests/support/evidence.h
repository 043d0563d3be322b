// Keeps what explains a failed case: the logs of the daemons that it started, and the last reply that it received.
#ifndef SHARDLET_TEST_EVIDENCE_H
#define SHARDLET_TEST_EVIDENCE_H

#include <bson/bson.h>

// Any thread may call these two functions.
void evidence_note_daemon(const char *folder, const char *name);
void evidence_note_reply(const bson_t *reply); // An empty document means that no reply arrived.

size_t evidence_daemons(void);        // Returns the number of noted daemons.
void evidence_forget_after(size_t n); // Forgets the last reply, and all daemons except the first n.
// Prints the last reply and the end of each log that still exists to stderr.
void evidence_print(void);

#endif
