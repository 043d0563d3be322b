// Records completed catalog changes, so that a command can be retried safely after its reply was lost. Without the
// record, a repeated drop would remove a collection that has been created since, and a repeated rename would not find
// its source.
//
// A router gives each client command a clientOperationKey, which is the same in all its attempts. Invariant: the record
// is in the log entry that makes or completes the change, so every later primary has it. Records are kept for several
// minutes.
#ifndef SHARDLET_NODE_DDL_RETRIES_H
#define SHARDLET_NODE_DDL_RETRIES_H

#include "common/node/node.h"

#define DONE_NS "config.system.commands_done"

// The rows that a primary is going to delete.
struct done_mark {
  int64_t term;      // the term in which the mark is valid; 0 if there is no mark
  int64_t before_ms; // the rows are older than this wall time
  int64_t due_ms;    // the clock_mono_ms() from which they may be deleted
};

bool done_key(const bson_t *body, uint8_t key[16]); // Reads the clientOperationKey. Returns false if there is none.
// Returns true if the command has already been executed, and appends its original reply to *reply.
bool done_before(struct node *n, struct arena *a, const bson_t *body, bson_t *reply);
// Adds the command's record to the write, and removes expired records. `reply` excludes the `ok` field, and it may be
// NULL if there are no other fields.
[[nodiscard]] bool done_add(struct node *n, struct arena *a, struct write *w, const uint8_t key[16],
                            const bson_t *reply, struct error *err);

#endif
