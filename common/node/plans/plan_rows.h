// Reads the rows of a plan from the store or from a view. They come from a single scan, from the plan's branches in
// sequence, or from the branches merged in sort order. No function here yields, and each step advances one scan by one
// step.
#ifndef SHARDLET_NODE_PLAN_ROWS_H
#define SHARDLET_NODE_PLAN_ROWS_H

#include "common/node/plans/plan.h"

struct scan_counters {
  int64_t keys, seeks;
  int64_t sifted; // keys outside the bounds
  int64_t rows;   // the other keys, except for further keys of a document that the scan has already returned
  int64_t unfit;  // the rows that the filter has rejected by their key
  bool ended;
};

struct plan_row {
  struct scan_row at;
  const struct plan *plan;        // the plan, or its branch
  struct scan_counters *counters; // the counters of that scan
};

enum rows_step { ROWS_ROW, ROWS_AGAIN, ROWS_END, ROWS_ERROR };

struct plan_rows;

// Opens the scans, which end when `a` is freed. The caller must hold `c` and keep `p` alive while it reads rows. If `v`
// is NULL, the scans read the current data. `fields` is as in scan_spec.
[[nodiscard]] struct plan_rows *plan_rows_open(struct arena *a, struct collection *c, struct view *v,
                                               const struct plan *p, const bson_t *sort,
                                               const struct field_subset *fields, struct error *err);
// Keeps the scan of one of a branch's candidates, and closes the others. Candidate 0 is the branch itself, and its
// rivals follow. Call it before the first row is read, and store the chosen plan in the branch's place.
void plan_rows_settle(struct plan_rows *r, size_t branch, size_t candidate);
// Restarts a plan without branches on the given ranges, and keeps its counters. A plan that is ordered by distance has
// no scan before this call.
[[nodiscard]] bool plan_rows_restart(struct plan_rows *r, const struct key_range *ranges, size_t n, struct error *err);
[[nodiscard]] enum rows_step plan_rows_next(struct plan_rows *r, struct plan_row *row, struct error *err);
// Works like scan_next_in_file(). The plan must be a collection scan without a view.
const bson_t *plan_rows_next_in_file(struct plan_rows *r, uint32_t *file, int64_t *rid);
// Returns the document of the last row, or NULL if it is gone. It is valid until the next call, and no longer than `a`.
const bson_t *plan_rows_document(struct plan_rows *r, struct arena *a, const struct plan_row *row);
// Reads the current version of a document by its earlier location, and updates *file. Returns NULL if it is gone.
const bson_t *document_again(struct arena *a, const struct collection *c, struct view *v, uint32_t *file, int64_t rid);
// Lets the scan skip the remaining rows whose keys begin with `prefix`, which is a prefix of the last row's key.
void plan_rows_skip(struct plan_rows *r, struct arena *a, struct key prefix);
// Returns the scan of a plan without branches, or NULL if the plan reads a view.
struct scan *plan_rows_scan(const struct plan_rows *r);
[[nodiscard]] bool plan_rows_tail(struct plan_rows *r, struct error *err); // scan_tail()
// Checks that a saved scan of a capped collection was not overtaken (scan_keeps_position()).
[[nodiscard]] bool plan_rows_keep_position(const struct plan_rows *r, struct error *err);
void plan_rows_save(struct plan_rows *r);
void plan_rows_close(struct plan_rows *r);
// Returns the counters of each branch, or a single set if the plan has no branches.
const struct scan_counters *plan_rows_counters(struct plan_rows *r, size_t *n);

#endif
