// Runs a plan: it scans, omits orphans, filters and sorts. It also counts the keys and documents that it examines.
//
// An executor never yields by itself. executor_next() returns EXEC_PAUSE when the operation has used up its time slice.
// The caller then prepares for a yield (a writer proposes its changes) and calls executor_pause(), after which the
// collection may have changed. executor_pause() also does the work that is too long for one step, such as a slow test
// of a document or a large sort.
#ifndef SHARDLET_NODE_EXECUTOR_H
#define SHARDLET_NODE_EXECUTOR_H

#include "common/node/plans/plan_run.h"
#include "common/node/plans/planner.h"

struct executor;

// q, p and x must live as long as `a`. The executor holds the collection and ends with the arena.
[[nodiscard]] struct executor *executor_open(struct arena *a, struct node *n, struct collection *c,
                                             const struct query *q, struct plan *p, struct access *x,
                                             struct error *err);
// Configures the executor for a write, which gets the current version of each row, without a sort. `one` means that the
// write needs only the first row.
void executor_for_write(struct executor *e, bool one);
// Runs the trial of the plan and its rivals, if it has any. Call it before the first executor_next(). When it returns
// EXEC_END, the plan that was passed to executor_open() has been replaced by the winner.
[[nodiscard]] enum exec_status executor_choose(struct executor *e, const struct operation *op, struct error *err);
struct trial;
const struct trial *executor_trial(const struct executor *e); // NULL: there were no rivals
// Returns the next row. It never returns EXEC_PAUSE if `op` is NULL. executor_limit() can limit a blocking sort.
[[nodiscard]] enum exec_status executor_next(struct executor *e, const struct operation *op, struct exec_row *row,
                                             struct error *err);
// Passes the matches among the next rows to the sink if the plan is a long collection scan. Call it directly after
// executor_next() has returned a row, which becomes invalid. Does not yield.
[[nodiscard]] bool executor_read_ahead(struct executor *e, const struct operation *op, struct row_sink to,
                                       struct error *err);
// Gives each document its record id, as a last field of this name.
#define EXECUTOR_ROW "$recordId"
void executor_name_rows(struct executor *e);
// Keeps only the first `n` rows of a sort (skip + limit); before the first executor_next(). 0 = all.
void executor_limit(struct executor *e, int64_t n);
// Saves the scan's position, so that nothing is active in the store until the next executor_next(). The last row
// becomes invalid.
void executor_save(struct executor *e);
// Lets a saved scan in insertion order continue with the documents that were added after its end. Fails with
// CappedPositionLost if its position has been evicted.
[[nodiscard]] bool executor_tail(struct executor *e, struct error *err);
// Saves the scan and yields. It then checks that the collection still exists and that the operation is not interrupted.
[[nodiscard]] bool executor_pause(struct operation *op, struct executor *e, struct error *err);
// The parts of executor_pause() for a writer, which yields in its own way. executor_has_work() returns true if slow
// work is pending, and executor_work() does that work. It may yield, so the writer must have no unproposed changes.
bool executor_has_work(const struct executor *e);
[[nodiscard]] bool executor_work(struct operation *op, struct executor *e, struct error *err);
// Tests a document against the query. Returns EXEC_ROW if it matches, EXEC_END if it does not, or EXEC_ERROR.
// EXEC_PAUSE means that the test is slow: call executor_work(), and then call this function again.
[[nodiscard]] enum exec_status executor_judge(struct executor *e, const struct operation *op, struct exec_row *row,
                                              struct error *err);
// Returns true if the document *rid changes faster than the filter can test it. A writer calls this at a pause, and
// then reserves the document to keep other writers out.
bool executor_is_outrun(const struct executor *e, int64_t *rid);
// Checks that the collection still exists and that the access is still valid. Call it after any other wait.
[[nodiscard]] bool executor_alive(const struct executor *e, struct error *err);
// Ends the scan before its arena is freed.
void executor_close(struct executor *e);
void executor_counters(const struct executor *e, struct exec_counters *out);
bool executor_at_end(const struct executor *e);
struct collection *executor_collection(const struct executor *e);

#endif
