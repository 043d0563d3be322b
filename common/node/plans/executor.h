// Runs a plan: scan, ownership filter, filter, sort; counts what it examines.
//
// An executor never yields by itself. executor_next() answers EXEC_PAUSE when its operation has had the thread for long
// enough; the caller then does what must be done before others run (a writer proposes what it has) and calls
// executor_pause(), after which the collection may have changed. Work that cannot be done in one go, a filter that
// takes long for a document or a great sort, is done in there.
#ifndef SHARDLET_NODE_EXECUTOR_H
#define SHARDLET_NODE_EXECUTOR_H

#include "common/node/plans/planner.h"

enum exec_status { EXEC_ROW, EXEC_END, EXEC_PAUSE, EXEC_ERROR };

struct exec_row {
  const bson_t *doc; // valid until the next call
  uint32_t file;     // where it is; not known (0) when rows are sorted after the scan
  int64_t rid;
};

struct branch_counters { // up to the end of this branch
  int64_t keys, seeks, rows;
};

struct exec_counters {
  int64_t keys, docs;   // examined
  int64_t filtered;     // left out because this shard does not own them
  int64_t scanned_rows; // rows the scan gave
  int64_t matched;      // rows that passed filter and ownership
  int64_t seeks;
  int64_t pauses;
  int64_t sorted_bytes;
  int64_t micros;                         // time spent in executor_next()
  const struct branch_counters *branches; // of a plan that has some; all zero: not read
};

struct executor;

// q, p and x must live as long as `a`. The executor holds the collection and ends with the arena.
struct executor *executor_open(struct arena *a, struct node *n, struct collection *c, const struct query *q,
                               const struct plan *p, struct access *x, struct error *err);
// op NULL: never EXEC_PAUSE. want: how many rows of a blocking sort are needed at most, see executor_limit().
enum exec_status executor_next(struct executor *e, const struct operation *op, struct exec_row *row, struct error *err);
// Gives each document its record id, as a last field of this name.
#define EXECUTOR_ROW "$recordId"
void executor_name_rows(struct executor *e);
// Keeps only the first `n` rows of a sort (skip + limit); before the first executor_next(). 0 = all.
void executor_limit(struct executor *e, int64_t n);
// Keeps the position; nothing is active in the store until the next executor_next(). The row stays valid for no longer.
void executor_save(struct executor *e);
// After that, of a scan in insertion order: goes on at its end with what came since. err CappedPositionLost.
bool executor_tail(struct executor *e, struct error *err);
// Saves and lets others run; then checks that the collection is still there and the operation goes on.
bool executor_pause(struct operation *op, struct executor *e, struct error *err);
// The parts of executor_pause() for a writer, which pauses in its own way. Whether there is work that must be done
// where others may run, with nothing unproposed, and doing it:
bool executor_has_work(const struct executor *e);
bool executor_work(struct operation *op, struct executor *e, struct error *err);
// Whether a document matches the query: EXEC_ROW, EXEC_END for no, EXEC_ERROR; EXEC_PAUSE: that takes long, do the work
// and ask again.
enum exec_status executor_judge(struct executor *e, const struct operation *op, const bson_t *doc, struct error *err);
// After any other wait: is the collection still there, may the access still be used?
bool executor_alive(const struct executor *e, struct error *err);
// Ends the scan before its arena goes.
void executor_close(struct executor *e);
void executor_counters(const struct executor *e, struct exec_counters *out);
bool executor_at_end(const struct executor *e);
struct collection *executor_collection(const struct executor *e);

// Whether the shard owns the document; true where nothing is filtered.
bool access_owns(const struct access *x, struct arena *scratch, const bson_t *doc);

#endif
