// Finds out which of several plans is best, by running them.
//
// The turn is always with the plan that has read least in vain, so that one which gives all that it reads is never
// interrupted, and trying costs nothing then. The first one wins that ends, or has as many rows as are wanted at first.
// Where some give the sort and others do not, all that the latter read counts as in vain until they end. The winner's
// rows are kept, and it goes on where it stands.
//
// Nothing is remembered for the next query: its values may be others, and with them its best plan.
#ifndef SHARDLET_NODE_TRIAL_H
#define SHARDLET_NODE_TRIAL_H

#include "common/node/plans/plan_run.h"

struct entrant {
  struct plan plan;
  struct plan_run run;
  bool blocks;           // its rows are of no use before it has ended
  int64_t wasted;        // steps
  struct exec_row *kept; // doc NULL: there was no room for it
  size_t n_kept, room;
  struct exec_counters tried; // as of the trial's end
};

struct trial {
  struct run_context *x;
  struct entrant *entrants, *turn;
  size_t n;
  struct entrant *winner; // NULL: it goes on
  size_t wanted;          // rows
  int64_t most_wasted;    // when all have wasted so much, the one with most rows wins
  size_t kept_bytes, taken;
  uint64_t applied; // store_applied() at its beginning
};

// Of a plan and its rivals. It lives in the context's arena.
struct trial *trial_open(struct run_context *x, const struct plan *p, struct error *err);
// EXEC_END: there is a winner, and the others are closed. Does not yield: EXEC_PAUSE.
enum exec_status trial_run(struct trial *t, const struct operation *op, struct error *err);
// The next of the rows that the winner gave meanwhile. false: take the next step of its run instead, and ask again.
bool trial_take(struct trial *t, struct exec_row *row);
bool trial_has_rows(const struct trial *t);

#endif
