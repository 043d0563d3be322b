// Changes of the catalog that were done, for who sends the command again because its answer was lost: dropping a second
// time would drop what was made since, renaming a second time finds nothing to rename.
//
// A router gives each command of a client a clientOperationKey, the same in all its attempts. Invariant: the row is in
// the entry that makes the change or ends it, so that every later primary knows of it. Rows stay for several minutes.
#ifndef SHARDLET_NODE_DDL_RETRIES_H
#define SHARDLET_NODE_DDL_RETRIES_H

#include "common/node/node.h"

#define DONE_NS "config.system.commands_done"

// The rows that a primary is going to delete.
struct done_mark {
  int64_t term;      // in which the mark is valid; 0 if there is no mark
  int64_t before_ms; // the rows are older than this wall time
  int64_t due_ms;    // the clock_mono_ms() from which they may be deleted
};

bool done_key(const bson_t *body, uint8_t key[16]); // false: it has none
// Whether the command was done before: appends to *reply what it answered then.
bool done_before(struct node *n, struct arena *a, const bson_t *body, bson_t *reply);
// Adds the row to the write, and takes old ones away. reply: without ok; NULL = nothing besides that.
bool done_add(struct node *n, struct arena *a, struct write *w, const uint8_t key[16], const bson_t *reply,
              struct error *err);

#endif
