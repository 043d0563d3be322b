// The storage workload, which runs on one replica set or on a sharded cluster. The workloads of tests/chaos keep their
// documents small and their collections few. This one varies both, and it adds the commands of an operator.
//
// Each document belongs to one writer, which repeats every write until it knows the outcome. The content of a document
// follows from its _id and its version, so a writer needs to remember only the versions.
#ifndef SHARDLET_SIMULATOR_STORAGE_H
#define SHARDLET_SIMULATOR_STORAGE_H

#include "tests/chaos/actor.h"

#define STORAGE_DB "storage"

enum { STORAGE_WRITERS = 5, MAX_COLLECTIONS = 96, MAX_SLOTS = 64, IDS_PER_WRITER = 1000 };

struct record {
  int version; // counts the inserts and updates
  bool present;
  bool uncertain; // the outcome of a write has stayed unknown
};

struct writer {
  struct actor actor;
  int last_server, last_collection; // of the last acknowledged write
  struct record records[MAX_COLLECTIONS][MAX_SLOTS];
};

struct storage_run {
  struct run run;
  int collections, slots;            // each writer has `slots` documents in each collection
  int largest_document;              // bytes
  int most_changes;                  // of a batch or a transaction
  int impatient_writers, timeout_ms; // these writers turn to another server after the timeout
  int repeated_percent;              // of the acknowledged batches, whose replies count as lost
  bool may_lose_writes;              // the set has lost its majority
  struct writer writers[STORAGE_WRITERS];
};

int storage_main(int argc, char **argv);

// --- storage_writer.c ---

void writer_turn(struct writer *w);
// Reads all documents of the writer, and reports each difference from its records.
void writer_check(struct writer *w);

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

#endif
