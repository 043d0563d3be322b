// The multi-planner, which chooses among candidate plans by running them.
//
// The candidate with the least wasted work always runs next. A plan that returns every document that it reads is
// therefore never interrupted, and its trial costs nothing. The first candidate that finishes, or that produces the
// wanted number of rows, wins. If only some candidates provide the sort, all work of the others counts as wasted until
// they finish. The winner keeps its rows and continues from its position.
//
// The first rows can mislead, because the matches may all lie at the start of a long range. If a candidate has wasted
// much for its rows and the query needs more of them, the trial therefore ends by counting keys (key_count.h).
//
// Before an $or runs, each of its branches that has rivals gets a trial of its own, whose rows are discarded. These
// trials use the turns of the $or, so they cost little if another candidate finishes soon.
//
// There is no plan cache, because the next query can have other values and a different best plan.
#ifndef SHARDLET_NODE_TRIAL_H
#define SHARDLET_NODE_TRIAL_H

#include "common/node/plans/key_count.h"

struct entrant {
  struct plan plan;
  struct plan_run run;
  bool blocks;           // it needs a blocking sort, so its rows are useless until it finishes
  int64_t wasted;        // the number of wasted steps
  int64_t key_steps;     // the steps of an $or that have read no document and returned no row
  struct exec_row *kept; // its rows; `doc` is NULL if the document did not fit into memory
  size_t n_kept, room;
  struct exec_counters tried; // the counters at the end of the trial
  struct trial **branches;    // the trial of each branch, or NULL for a branch without rivals
  size_t settled;             // the number of leading branches whose index is final
  bool repeats;               // it is a merge that has the same indexes as the previous candidate (or_plan.c)
};

struct trial {
  struct run_context *x;
  struct entrant *entrants, *turn;
  size_t n;
  struct entrant *winner; // NULL while the trial runs
  size_t wanted;          // the number of rows with which a candidate wins
  int64_t most_wasted;    // when every candidate has wasted this much, the one with the most rows wins
  size_t kept_bytes, taken;
  struct key_count count; // it runs while its keys_left is not 0
  bool of_branch;         // the rows are only counted
  uint64_t applied;       // store_applied() at the start of the trial
};

// Starts a trial of a plan and its rivals. The trial lives in the context's arena.
[[nodiscard]] struct trial *trial_open(struct run_context *x, const struct plan *p, struct error *err);
// Runs the trial. Returns EXEC_END when a candidate has won and the others are closed. It returns EXEC_PAUSE instead of
// yielding.
[[nodiscard]] enum exec_status trial_run(struct trial *t, const struct operation *op, struct error *err);
// Returns the next row that the winner produced during the trial. If it returns false, the caller must advance the
// winner's run by a step and call it again.
bool trial_take(struct trial *t, struct exec_row *row);
bool trial_has_rows(const struct trial *t);
// Calls `fn` for the run of every candidate, including the candidates of branches.
void trial_each_run(struct trial *t, void (*fn)(struct plan_run *r));

#endif
