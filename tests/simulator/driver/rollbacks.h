// The clients and the checks for the daemons' parameter rollbacks. common/repl/overlay/overlay.h states the rules.
//
// The clients share a few documents, and most of their writes have w: 1. Each write appends its own number to the array
// `h`, so a version of a document contains its whole history. The checks compare the clients' replies and the rollback
// files with the entries that the members store and apply.
#ifndef SHARDLET_SIMULATOR_ROLLBACKS_H
#define SHARDLET_SIMULATOR_ROLLBACKS_H

#include "tests/simulator/driver/driver.h"

// The documents have consecutive 32-bit values of _id, which no other workload uses.
enum { FIRST_RISKED_ID = 1700000000, RISKED_DOCUMENTS = 16 };

// --- rollback_clients.c ---

int rollbacks_main(int argc, char **argv); // Runs a workload that has no other clients.
// Creates the collection, and starts the clients.
void rollback_clients_start(struct run *run);
// Heals the cluster, stops the clients, and checks the fate of their writes.
void rollback_clients_finish(void);
// Checks that every member stops showing pending writes, and checks its rollback files.
void rollbacks_check_members(struct run *run);

// --- rollback_fates.c. These functions do not wait, and a violation ends the run. A slot numbers a document from 0. ---

void fates_start(struct fleet *f);
void fates_stop(void); // Must precede a forced reconfiguration, which can lose committed entries.
void fates_observe(const struct moment *m);
void fates_start_member(const struct machine *m);
void fates_erase_member(const struct machine *m);
int fates_interruptions(void); // Counts the elections and the starts of members.

// Reports a reply to a write with w: 1. A member must have stored the write.
void fates_acknowledged(int slot, int write);
// Reports that a write must survive. If `at_once` is true, it must have committed already.
void fates_promised(int slot, int write, bool at_once);
// Reports that a read on a primary has not returned a write that this primary had acknowledged. That write must never commit.
void fates_missed(int slot, int write);
bool fates_is_committed(int slot, int write);
bool fates_has_pending(int slot); // Returns true if the last acknowledged write of the document has not committed.

// In the following functions, `command` names the request in a violation, and `since` is a virtual time.

// Checks a version that a local read has returned, and returns its slot.
int fates_check_visible(const bson_t *doc, const char *command);
// Checks that the version has committed, and that no primary had replaced it before `since`.
void fates_check_committed(const bson_t *doc, int64_t since, const char *command);
// Checks that the committed document has existed, or has been absent, at some time from `since` on.
void fates_check_existence(int slot, bool exists, int64_t since, const char *command);

void fates_check_files(const struct machine *m);
// Checks the writes that were lost. Every replica set must have committed an entry since the clients have stopped.
void fates_check_losses(void);

#endif
