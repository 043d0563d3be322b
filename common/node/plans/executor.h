// Runs a plan: scan, ownership filter, filter, sort; counts what it examines.
//
// An executor never yields by itself. executor_next() answers EXEC_PAUSE when its operation has had the thread for long
// enough; the caller then does what must be done before others run (a writer proposes what it has) and calls
// executor_pause(), after which the collection may have changed. Work that cannot be done in one go, a filter that
// takes long for a document or a great sort, is done in there.
#ifndef SHARDLET_NODE_EXECUTOR_H
#define SHARDLET_NODE_EXECUTOR_H

#include "common/node/plans/plan_run.h"
#include "common/node/plans/planner.h"

struct executor;

// q, p and x must live as long as `a`. The executor holds the collection and ends with the arena.
struct executor *executor_open(struct arena *a, struct node *n, struct collection *c, const struct query *q,
                               struct plan *p, struct access *x, struct error *err);
// For who changes the rows that it gets: they are as they are now, and never sorted. one: the first will do.
void executor_for_write(struct executor *e, bool one);
// Tries the plan and its rivals, if it has some, before the first executor_next(). EXEC_END: *p is the best one now.
enum exec_status executor_choose(struct executor *e, const struct operation *op, struct error *err);
struct trial;
const struct trial *executor_trial(const struct executor *e); // NULL: there were no rivals
// op NULL: never EXEC_PAUSE. want: how many rows of a blocking sort are needed at most, see executor_limit().
enum exec_status executor_next(struct executor *e, const struct operation *op, struct exec_row *row, struct error *err);
// Passes the matches among the next rows to the sink if the plan is a long collection scan. Call it directly after
// executor_next() has returned a row, which becomes invalid. Does not yield.
bool executor_read_ahead(struct executor *e, const struct operation *op, struct row_sink to, struct error *err);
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
enum exec_status executor_judge(struct executor *e, const struct operation *op, struct exec_row *row,
                                struct error *err);
// At a pause of a write: whether a document changes faster than it is judged. The caller keeps its writers out then.
bool executor_is_outrun(const struct executor *e, int64_t *rid);
// After any other wait: is the collection still there, may the access still be used?
bool executor_alive(const struct executor *e, struct error *err);
// Ends the scan before its arena goes.
void executor_close(struct executor *e);
void executor_counters(const struct executor *e, struct exec_counters *out);
bool executor_at_end(const struct executor *e);
struct collection *executor_collection(const struct executor *e);

#endif
