// Sorted runs of records on disk, and their merge. Everything may yield (spill.h).
#ifndef SHARDLET_QUERY_RUNS_H
#define SHARDLET_QUERY_RUNS_H

#include "common/base/arena.h"
#include "common/query/spill/tape.h"

struct runs;

struct runs *runs_new(struct arena *a, struct spill *s); // belongs to the arena
// Appends a record to the current run. The records of a run must be added in the order of their keys.
[[nodiscard]] bool runs_add(struct runs *r, struct tape_record record, struct error *err);
void runs_end_one(struct runs *r);
// Returns the records of all runs in the order of their keys, and in insertion order for equal keys. Call it after the
// last run has ended.
// *out is valid until the next call, and NULL at the end.
[[nodiscard]] bool runs_next(struct runs *r, const struct tape_record **out, struct error *err);

#endif
