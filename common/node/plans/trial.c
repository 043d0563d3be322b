#include "common/node/plans/trial.h"

#include "common/base/clock.h"
#include "common/base/tunables.h"
#include "common/bson/doc.h"

enum {
  MOST_ROWS = 101, // the size of a first batch
  // A plan may waste as many steps as a third of the collection's documents, within these two limits.
  LEAST_PATIENCE = 10000,
  MOST_PATIENCE = 100000,
  FETCH_STEPS = 2, // the extra cost of a fetch, if the rival is a collection scan
};

static int64_t patience(const struct collection *c) {
  int64_t n = 0;
  for (size_t i = 0; i < c->n_files; i++) n += c->files[i]->count / 3;
  return n < LEAST_PATIENCE ? LEAST_PATIENCE : n > MOST_PATIENCE ? MOST_PATIENCE : n;
}

struct trial *trial_open(struct run_context *x, const struct plan *p, struct error *err) {
  const struct query *q = x->query;
  struct trial *t = arena_alloc(x->arena, sizeof *t);
  *t = (struct trial){.x = x,
                      .n = 1 + p->n_rivals,
                      .most_wasted = patience(x->collection),
                      .applied = store_applied(x->collection->store)};
  t->wanted = q->limit && q->limit < MOST_ROWS - q->skip ? (size_t)(q->skip + q->limit) : MOST_ROWS;
  t->turn = t->entrants = arena_zalloc(x->arena, t->n * sizeof *t->entrants);
  bool sorted = false;
  for (size_t i = 0; i < t->n; i++) {
    struct entrant *e = &t->entrants[i];
    e->plan = i ? p->rivals[i - 1] : *p;
    sorted |= e->plan.gives_sort;
    if (!plan_run_open(&e->run, x, &e->plan, err)) return NULL;
  }
  for (size_t i = 0; i < t->n; i++) t->entrants[i].blocks = sorted && t->entrants[i].plan.needs_sort;
  return t;
}

static void keep(struct trial *t, struct entrant *e, const struct exec_row *row) {
  struct arena *a = t->x->arena;
  t->kept_bytes += row->doc->len + sizeof(bson_t);
  ARENA_PUSH(a, e->kept, e->n_kept, e->room,
             (struct exec_row){t->kept_bytes <= (size_t)tunables.trial_kept_bytes ? doc_copy(a, row->doc) : NULL,
                               row->file, row->rid});
}

static size_t useful_rows(const struct entrant *e) {
  return e->blocks ? 0 : e->n_kept;
}

// Declares a winner, or chooses the candidate that runs next. In a tie the earlier one wins, because the planner's
// rules prefer it.
static void next_turn(struct trial *t) {
  struct entrant *e = t->turn, *fullest = t->entrants;
  // A limit does not help a plan that must sort all rows.
  if (e->run.done || useful_rows(e) >= (e->plan.needs_sort ? MOST_ROWS : t->wanted)) {
    t->winner = e;
    return;
  }
  for (e = t->turn = t->entrants; e < t->entrants + t->n; e++) {
    if (e->wasted < t->turn->wasted) t->turn = e;
    if (useful_rows(e) > useful_rows(fullest)) fullest = e;
  }
  if (t->turn->wasted >= t->most_wasted) t->winner = fullest;
}

enum exec_status trial_run(struct trial *t, const struct operation *op, struct error *err) {
  while (!t->winner) {
    struct entrant *e = t->turn;
    struct exec_row row;
    if (op && !e->run.held && op_yield_due(op)) return EXEC_PAUSE;
    int64_t from = t->x->query->explained ? clock_mono_us() : 0;
    int64_t read = e->run.counters.docs;
    enum exec_status status = plan_run_step(&e->run, op, &row, err);
    if (from) e->run.counters.micros += clock_mono_us() - from;
    if (status == EXEC_PAUSE || status == EXEC_ERROR) return status;
    if (status == EXEC_ROW) keep(t, e, &row);
    read = e->run.counters.docs - read; // a collection scan reads many documents in one step
    e->wasted += (status != EXEC_ROW || e->blocks) + (read > 1 ? read - 1 : 0);
    if (status == EXEC_ROW && e->plan.series_filter) e->wasted += FETCH_STEPS;
    next_turn(t);
  }
  for (struct entrant *e = t->entrants; e < t->entrants + t->n; e++) {
    size_t scans = e->plan.n_branches ? e->plan.n_branches : 1;
    plan_run_counters(&e->run, &e->tried);
    if (e->tried.scans) e->tried.scans = arena_memdup(t->x->arena, e->tried.scans, scans * sizeof *e->tried.scans);
    if (e != t->winner) plan_run_close(&e->run);
  }
  return EXEC_END;
}

bool trial_has_rows(const struct trial *t) {
  return t->taken < t->winner->n_kept;
}

bool trial_take(struct trial *t, struct exec_row *row) {
  if (t->winner->run.held || !trial_has_rows(t)) return false;
  *row = t->winner->kept[t->taken++];
  // invariant: a write changes the current version of a document, while a reader may get the version that the trial
  // read. A write therefore reads the row again if an entry has been applied since. It always does so on an overlay,
  // which can change without an applied entry.
  const struct run_context *x = t->x;
  bool is_shared = x->access && x->access->kind == ACCESS_OVERLAY;
  if (row->doc && (!x->writes || (!is_shared && t->applied == store_applied(x->collection->store)))) return true;
  plan_run_again(&t->winner->run, row);
  return false;
}
