// One plan at work: which rows of its scans match and are this shard's. Nothing here yields.
#ifndef SHARDLET_NODE_PLAN_RUN_H
#define SHARDLET_NODE_PLAN_RUN_H

#include "common/base/id_set.h"
#include "common/node/plans/random_sample.h"
#include "common/node/plans/deferred_match.h"
#include "common/node/plans/ownership.h"
#include "common/node/plans/plan_rows.h"

struct exec_row {
  const bson_t *doc; // valid until the next call
  uint32_t file;     // where it is; not known (0) when rows are sorted after the scan
  int64_t rid;
};

struct exec_counters {
  int64_t keys, docs;   // examined
  int64_t filtered;     // left out because this shard does not own them
  int64_t scanned_rows; // rows the scans gave, but those that the filter refused by their key
  int64_t doubles;      // of these: given by another branch before
  int64_t matched;      // rows that passed filter and ownership
  int64_t seeks;
  int64_t pauses;
  int64_t sorted_bytes, sorted_rows; // put into the sort; given by it
  struct spill sort;
  int64_t micros;                    // time spent in executor_next(), for explain
  const struct scan_counters *scans; // one for each branch of the plan, or one; NULL: nothing was scanned
  bool ended;                        // all rows were read
};

// What the plans of one query share.
struct run_context {
  struct arena *arena, *scratch; // scratch: one row's
  struct collection *collection; // held
  const struct query *query;
  struct access *access;
  struct view *view; // the access' own
  bool writes;       // whoever takes the rows: each needs its document
  struct judge judge;
  struct ownership_proof proof;
};

struct plan_run {
  struct run_context *x;
  const struct plan *plan;
  struct plan_rows *rows; // NULL: a lookup by _id, or an empty plan
  bool indexed;           // the plan's, for the end: it may be gone when the arena goes
  bool done;
  bool held; // the next step reads this row again, to judge it
  struct exec_row held_row;
  struct draws *draws; // of a plan that is drawn
  struct id_set given; // by the branches, or by the draws
  struct buf value;    // the leading fields of the last key whose value was given or excluded; empty = none
  bool leaps;          // ... the next step goes behind them
  int64_t passed;      // matching rows that a count has passed in the index, and that the executor has yet to return
  int64_t next_pass;   // the number of matches from which a count tries to pass rows again
  struct exec_counters counters;
};

bool plan_run_open(struct plan_run *r, struct run_context *x, const struct plan *p, struct error *err);
// Examines one row, or a few rows of a long collection scan. Returns EXEC_END if no row has passed, and sets r->done at
// the end of the rows. Returns EXEC_PAUSE if the judge has work.
enum exec_status plan_run_step(struct plan_run *r, const struct operation *op, struct exec_row *row, struct error *err);
// take() must copy the document, and it must not yield. It returns false if it wants no further document for now.
struct row_sink {
  bool (*take)(void *ctx, const bson_t *doc);
  void *ctx;
};
// Examines a batch of rows if the plan is a long collection scan, and passes the matches to the sink.
bool plan_run_read_ahead(struct plan_run *r, const struct operation *op, struct row_sink to, struct error *err);
// Takes back a row that was given: the next step looks at it as it is then.
void plan_run_again(struct plan_run *r, const struct exec_row *row);
// Makes the next step fetch and test a row that the caller has read from r->rows itself.
void plan_run_fetch(struct plan_run *r, const struct exec_row *row);
// Begins the one scan of an index again; p takes the place of the plan, from which it differs in its use of keys.
bool plan_run_anew(struct plan_run *r, const struct plan *p, struct error *err);
void plan_run_counters(const struct plan_run *r, struct exec_counters *out);
void plan_run_close(struct plan_run *r);

#endif
