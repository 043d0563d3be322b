// Capped collections. An insert evicts the oldest documents until the new document fits.
//
// Concurrent inserts do not wait for each other. Each counts the unapplied changes too (common/repl/writes/growth.h), so it
// evicts what it would evict after their commit. The natural order is the order of the log, because an insert takes its
// record id and proposes its entry in one step.
//
// An insert that is not stored evicts nothing, because no eviction precedes it in the log. The evictions follow the
// document in its entry, so no reader or new primary sees the one without the others. If they are too many for one entry,
// a background job deletes the rest (capped_trim.h), and the command waits for it.
#ifndef SHARDLET_NODE_CAPPED_H
#define SHARDLET_NODE_CAPPED_H

#include "common/node/crud/write_batch.h"

struct capped_limits {
  int64_t bytes, documents; // INT64_MAX = none
};
// Returns false if the collection is not capped.
bool capped_limits(const struct collection *c, struct capped_limits *out);

// An insert calls these two functions in one step. They do nothing if the collection is not capped, and they do not yield.
// capped_prepare() chooses and locks the documents that `doc` evicts, and changes nothing. Call it after all other checks.
// If it returns STEP_DONE, add the document to `l`, and then call capped_evict().
[[nodiscard]] enum step capped_prepare(struct batch *b, struct collection *c, const bson_t *doc, struct error *err);
void capped_evict(struct batch *b, struct change_list *l, struct collection *c);
// Counts a change that a statement has just added to its entry. `before` is NULL for an insert, and `after` for a delete.
// Does nothing if the collection is not capped, and does not yield.
void capped_note_change(struct batch *b, const struct collection *c, const bson_t *before, const bson_t *after);

// capped_check() validates the options {capped, size, max} of a create command, and fails with InvalidOptions or
// BadValue. capped_append() appends them in the catalog's form.
[[nodiscard]] bool capped_check(const bson_t *command, struct error *err);
void capped_append(const bson_t *command, bson_t *options);
// Returns the collection's options with collMod's cappedSize and cappedMax applied, if the command has them.
const bson_t *capped_options(struct arena *a, const bson_t *options, const bson_t *command);

[[nodiscard]] bool convert_to_capped_run(struct request *r, bson_t *reply, struct error *err);

#endif
