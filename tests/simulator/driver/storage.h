// The storage workload, which runs on one replica set or on a sharded cluster. The workloads of tests/chaos keep their
// documents small and their collections few. This one varies both, and it adds the commands of an operator.
//
// Each document belongs to one writer, which repeats every write until it knows the outcome. The content of a document
// follows from its _id and its version, so a writer needs to remember only the versions.
#ifndef SHARDLET_SIMULATOR_STORAGE_H
#define SHARDLET_SIMULATOR_STORAGE_H

#include "common/base/buf.h"
#include "tests/chaos/actor.h"

#define STORAGE_DB "storage"

enum { STORAGE_WRITERS = 5, MAX_COLLECTIONS = 96, MAX_SLOTS = 64, IDS_PER_WRITER = 1000 };
enum { LONGEST_PAUSE_MS = 3000 }; // of a writer, between two related requests
enum { COMMON_TAGS = 11 };        // each document has one of the tags below this number

struct record {
  int version;              // counts the inserts and updates
  int marks, unknown_marks; // count the acknowledged and the failed multi-document updates
  bool present;
  bool uncertain; // the outcome of a write has stayed unknown
};

// The records of one collection at an earlier cluster time.
struct snapshot {
  uint64_t time; // 0 if there is no snapshot
  int collection;
  struct record records[MAX_SLOTS];
};

struct writer {
  struct actor actor;
  int last_server, last_collection; // of the last acknowledged write
  struct session batch_session;     // is used only for batches, so the last one stays retryable
  struct buf last_batch;            // its command; empty unless it was acknowledged
  int last_batch_size;
  int placement_changes; // those that the writer has checked
  struct snapshot snapshot;
  struct buf repeated_read, repeated_result; // see read_snapshot_twice()
  struct record records[MAX_COLLECTIONS][MAX_SLOTS];
};

struct storage_run {
  struct run run;
  int collections, slots;            // each writer has `slots` documents in each collection
  int largest_document;              // bytes
  int most_changes;                  // of a batch or a transaction
  int impatient_writers, timeout_ms; // these writers turn to another server after the timeout
  int repeated_percent;              // of the acknowledged batches, whose replies count as lost
  int moving_collection;             // the subject of the last change of placement that has started
  int relocation_percent;            // of the movers' turns, which move a whole collection or database
  bool may_lose_writes;              // the set has lost its majority
  struct writer writers[STORAGE_WRITERS];
  struct writer reader; // never writes during the faults, so it continues while a shard has no primary
};

int storage_main(int argc, char **argv);

// --- storage_documents.c ---

struct storage_run *run_of(const struct writer *w);
int id_of(const struct writer *w, int slot);
int any_collection_of(struct writer *w); // prefers the collection that is moving
// Returns the fields that every update of a single document changes. The value of `u` is unique.
const char *changing_fields(struct writer *w, int id, int version);
const char *document_of(struct writer *w, int id, int version, int marks);
// Returns a random condition that selects the writer's documents in the slots [first, end).
const char *filter_of_slots(struct writer *w, int first, int end);

// --- storage_writer.c ---

void writer_turn(struct writer *w);

// --- storage_reader.c ---

void read_from_any_member(struct writer *w);
// Reads at the time of the writer's snapshot, and often takes a new snapshot.
void read_from_the_past(struct writer *w);
// Reads a snapshot of all writers' documents, whose transactions may be prepared. Repeats the read of the previous call,
// which must have the same result.
void read_snapshot_twice(struct writer *w);
// Reads in one of the ways for which a member must confirm that it is still primary.
void read_from_primary(struct writer *w, int collection);
// Reads from each member or router, because two members may believe that they are primary.
void read_from_each_primary(struct writer *w, int collection);
// Reads from the member that has acknowledged the earlier writes, which may not know its successor yet.
void read_from_former_primary(struct writer *w, int former);
// Reads all documents of the writer, and reports each difference from its records.
void writer_check(struct writer *w);

// --- storage_constants.c ---

// Inserts documents that never change into each collection, and waits until every member has them.
void constants_insert(struct writer *w);
// Reads them from any member, without a read concern. The result must have each of them once, however stale it is.
void constants_check(struct writer *w);

// --- storage_replies.c ---

void replies_create_collection(struct actor *a);
// Checks the rules F1 and T8 in a database of its own until the run stops. It is the routine of the actor's thread.
void *replies_run(void *actor);

// --- storage_operator.c ---

void operator_create_collections(struct actor *a);
void operator_turn(struct actor *a);
// Makes every daemon a voting member again. Returns false after it has reported a violation.
bool operator_restore_members(struct actor *a);
// Follows the manual's procedure after the loss of a majority. All members must be down.
void operator_recover_from_one_member(struct actor *a, int survivor);

// --- storage_mover.c ---

void mover_shard_collections(struct actor *a);
void mover_turn(struct actor *a);
// Ends the delay of range deletions on all members.
void mover_allow_cleanup(struct fleet *f);

#endif
