// Runs a single plan, and selects the rows of its scans that match and belong to this shard. No function here yields.
#ifndef SHARDLET_NODE_PLAN_RUN_H
#define SHARDLET_NODE_PLAN_RUN_H

#include "common/base/id_set.h"
#include "common/node/plans/random_sample.h"
#include "common/node/plans/deferred_match.h"
#include "common/node/plans/ownership.h"
#include "common/node/plans/plan_rows.h"

struct exec_row {
  const bson_t *doc; // valid until the next call
  uint32_t file;     // the document's file; 0 (unknown) if the rows are sorted after the scan
  int64_t rid;
};

struct exec_counters {
  int64_t keys, docs;   // examined
  int64_t filtered;     // the rows that were omitted because this shard does not own them
  int64_t scanned_rows; // the rows from the scans, except those that the filter has rejected by their key
  int64_t doubles;      // the scanned rows that another branch had already returned
  int64_t matched;      // rows that passed filter and ownership
  int64_t seeks;
  int64_t pauses;
  int64_t sorted_bytes, sorted_rows; // the bytes that were put into the sort, and the rows that it has returned
  struct spill sort;
  int64_t micros;                    // time spent in executor_next(), for explain
  const struct scan_counters *scans; // one for each branch of the plan, or one; NULL: nothing was scanned
  bool ended;                        // all rows were read
};

// The state that the plans of one query share.
struct run_context {
  struct arena *arena, *scratch; // `scratch` holds the data for one row
  struct collection *collection; // the executor holds a reference to it
  const struct query *query;
  struct access *access;
  struct view *view; // the view of `access`
  bool writes;       // the caller changes the rows, so each row needs its real document
  struct judge judge;
  struct ownership_proof proof;
};

struct plan_run {
  struct run_context *x;
  const struct plan *plan;
  struct plan_rows *rows; // NULL: a lookup by _id, or an empty plan
  bool indexed; // The plan uses an index. This is a copy, because the plan may already be freed when the run is closed.
  bool done;
  bool held; // the next step reads `held_row` again and tests it
  struct exec_row held_row;
  struct draws *draws; // the random draws, if plan->drawn is set
  struct id_set given; // the record ids that the branches or the draws have already returned
  struct buf value;    // the leading fields of the last key whose value was given or excluded; empty = none
  bool leaps;          // the next step skips the keys that begin with `value`
  int64_t passed;      // matching rows that a count has passed in the index, and that the executor has yet to return
  int64_t next_pass;   // the number of matches from which a count tries to pass rows again
  struct exec_counters counters;
};

[[nodiscard]] bool plan_run_open(struct plan_run *r, struct run_context *x, const struct plan *p, struct error *err);
// Examines one row, or a few rows of a long collection scan. Returns EXEC_END if no row has passed, and sets r->done at
// the end of the rows. Returns EXEC_PAUSE if a slow test of a document is pending (deferred_match.h).
[[nodiscard]] enum exec_status plan_run_step(struct plan_run *r, const struct operation *op, struct exec_row *row,
                                             struct error *err);
// take() must copy the document, and it must not yield. It returns false if it wants no further document for now.
struct row_sink {
  bool (*take)(void *ctx, const bson_t *doc);
  void *ctx;
};
// Examines a batch of rows if the plan is a long collection scan, and passes the matches to the sink.
[[nodiscard]] bool plan_run_read_ahead(struct plan_run *r, const struct operation *op, struct row_sink to,
                                       struct error *err);
// Puts a returned row back, so that the next step reads and tests its current version.
void plan_run_again(struct plan_run *r, const struct exec_row *row);
// Makes the next step fetch and test a row that the caller has read from r->rows itself.
void plan_run_fetch(struct plan_run *r, const struct exec_row *row);
// Restarts a single index scan with the plan `p`, which differs from the current plan only in its use of keys.
[[nodiscard]] bool plan_run_anew(struct plan_run *r, const struct plan *p, struct error *err);
void plan_run_counters(const struct plan_run *r, struct exec_counters *out);
void plan_run_close(struct plan_run *r);

#endif
