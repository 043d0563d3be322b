// The operations of the combination test, and the count of how often each has met each property.
#ifndef SHARDLET_COMBINATIONS_OPERATIONS_H
#define SHARDLET_COMBINATIONS_OPERATIONS_H

#include "tests/chaos/combinations/model.h"

enum role { ROLE_CLIENT, ROLE_PLACER, ROLE_INDEXER, ROLE_WATCHER };

enum result {
  RESULT_DONE,    // the operation completed, and its result was checked
  RESULT_FAILED,  // it returned an error
  RESULT_SKIPPED, // the collection had no suitable document
};

typedef enum result operation_fn(struct actor *a, struct collection *c);

// A client. It keeps one acknowledged retryable write per collection, to send it again later.
struct client {
  struct actor actor; // first, so that an operation can reach the client
  int last_order;     // see struct document
  int outputs;        // collections that $out has created
  struct retry {
    struct session session;
    char *command; // NULL if there is none
    char *result;  // the part of the first reply that the second must repeat
  } retries[COLLECTIONS];
};

// Runs a random operation of the role on a random collection.
void operations_turn(struct actor *a, enum role role);
// Records that a change stream event of the collection was checked.
void coverage_add_event(const struct collection *c);
// Prints the counts of all rounds. Returns the number of possible pairs that were not covered.
int coverage_print(void);

// --- writes.c ---
operation_fn run_insert, run_update, run_find_and_modify, run_delete, run_key_update, run_retry, run_ordered_insert,
    run_ordered_update, run_bulk_write, run_update_many, run_delete_many, run_merge, run_invalid_write, run_expire;
// Returns the command for one change, without session fields. `filter` is ignored for an insert.
const char *write_command(struct actor *a, const struct change *change, const char *filter);
// Applies one change with a retryable write and checks the reply. Returns false if the outcome is unknown.
bool write_one(struct actor *a, const struct change *change, const char *filter);
// Finds out which of the client's documents have expired, and removes the expiry date from the others.
void renew_expiring(struct actor *a, struct collection *c);

// --- transactions.c ---
operation_fn run_transaction, run_snapshot_read, run_duplicate_key;

// --- reads.c ---
operation_fn run_point_read, run_scan, run_index_read, run_old_snapshot, run_out;
// Records the indexes and options of a new collection. Returns false if they cannot be read.
bool remember_catalog(struct actor *a, struct collection *c);
// Checks all documents, indexes and options of a collection that no client is writing.
void check_collection(struct actor *a, struct collection *c);

// --- admin.c ---
operation_fn run_migration, run_move_primary, run_move_collection, run_reshard, run_index_build, run_unique_build;
// Returns the shard that owns the documents which match `filter`, or "" after an error.
const char *owning_shard(struct actor *a, const struct collection *c, const char *filter);
// Creates a collection with the options and indexes of `c`. Returns the last reply.
const bson_t *create_like(struct actor *a, const struct collection *c, const char *name);
// Creates and shards the collection. Reports a violation and returns false if that fails.
bool collection_create(struct actor *a, struct collection *c);
// Inserts the first documents and spreads them over the shards. Fails like collection_create().
bool collection_fill(struct actor *a, struct collection *c);

// --- outage.c ---
// Stops the last shard, which has one member, and checks that reads of the other shards still finish. No administrator
// may be running and no other fault may be active. Must be called on the main thread.
void outage_run(struct actor *a);

#endif
