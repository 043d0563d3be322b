#include "common/node/plans/trial.h"

#include "common/base/clock.h"
#include "common/base/tunables.h"
#include "common/bson/doc.h"

enum {
  MOST_ROWS = 101, // the size of a first batch
  // A plan may waste as many steps as a third of the collection's documents, within these two limits.
  LEAST_PATIENCE = 10000,
  MOST_PATIENCE = 100000,
  // Keys are counted if the leader has wasted this much. The count may read so many keys for each wasted step, which
  // takes about as long as the trial has taken.
  COUNT_FROM = 2 * MOST_ROWS,
  COUNTED_KEYS = 32,
  FETCH_STEPS = 2, // the extra cost of a fetch, if the rival is a collection scan
};

static int64_t patience(const struct collection *c) {
  int64_t n = 0;
  for (size_t i = 0; i < c->n_files; i++) n += c->files[i]->count / 3;
  return n < LEAST_PATIENCE ? LEAST_PATIENCE : n > MOST_PATIENCE ? MOST_PATIENCE : n;
}

static bool is_settled(const struct entrant *e) {
  return e->settled == e->plan.n_branches;
}

static void skip_settled(struct entrant *e) {
  while (!is_settled(e) && !(e->branches && e->branches[e->settled])) e->settled++;
}

[[nodiscard]] static bool open_branches(struct run_context *x, struct entrant *e, struct error *err) {
  for (size_t i = 0; i < e->plan.n_branches; i++) {
    if (!e->plan.branches[i].n_rivals) continue;
    if (!e->branches) e->branches = arena_zalloc(x->arena, e->plan.n_branches * sizeof(struct trial *));
    e->branches[i] = trial_open(x, &e->plan.branches[i], err);
    if (!e->branches[i]) return false;
    e->branches[i]->of_branch = true;
    e->repeats = e->plan.gives_sort;
  }
  skip_settled(e);
  return true;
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
    if (!plan_run_open(&e->run, x, &e->plan, err) || !open_branches(x, e, err)) return NULL;
  }
  for (size_t i = 0; i < t->n; i++) t->entrants[i].blocks = sorted && t->entrants[i].plan.needs_sort;
  return t;
}

static void each_run(struct entrant *e, void (*fn)(struct plan_run *r)) {
  fn(&e->run);
  for (size_t i = e->settled; i < e->plan.n_branches; i++)
    if (e->branches[i]) trial_each_run(e->branches[i], fn);
}

void trial_each_run(struct trial *t, void (*fn)(struct plan_run *r)) {
  for (size_t i = 0; i < t->n; i++) each_run(&t->entrants[i], fn);
  for (size_t i = 0; t->count.keys_left && i < t->count.n; i++) fn(&t->count.plans[i].run);
}

static void keep(struct trial *t, struct entrant *e, const struct exec_row *row) {
  struct arena *a = t->x->arena;
  if (t->of_branch) {
    e->n_kept++;
    return;
  }
  t->kept_bytes += row->doc->len + sizeof(bson_t);
  ARENA_PUSH(a, e->kept, e->n_kept, e->room,
             (struct exec_row){t->kept_bytes <= (size_t)tunables.trial_kept_bytes ? doc_copy(a, row->doc) : NULL,
                               row->file, row->rid});
}

static size_t useful_rows(const struct entrant *e) {
  return e->blocks ? 0 : e->n_kept;
}

// A limit does not help a plan that must sort all rows.
static size_t rows_to_win(const struct trial *t, const struct entrant *e) {
  return e->plan.needs_sort ? MOST_ROWS : t->wanted;
}

// Returns true if the number of its keys tells what the candidate will cost.
static bool is_countable(const struct entrant *e) {
  return e->run.indexed && e->run.rows && !e->plan.series_filter && !e->blocks && !e->repeats && is_settled(e);
}

static bool is_doubtful(const struct trial *t, const struct entrant *leader) {
  return !leader->run.done && rows_to_win(t, leader) == MOST_ROWS && leader->wasted >= COUNT_FROM &&
         is_countable(leader);
}

// Declares a winner, or chooses the candidate that runs next. In a tie the earlier one wins, because the planner's
// rules prefer it.
static void next_turn(struct trial *t) {
  struct entrant *e = t->turn, *fullest = t->entrants;
  if (t->winner || t->count.keys_left) return;
  if (e->run.done || useful_rows(e) >= rows_to_win(t, e) || (t->n == 1 && is_settled(e))) {
    if (is_doubtful(t, e))
      t->count = (struct key_count){.keys_left = COUNTED_KEYS * e->wasted, .cheapest = (size_t)(e - t->entrants)};
    else
      t->winner = e;
    return;
  }
  for (e = t->turn = t->entrants; e < t->entrants + t->n; e++) {
    if (e->wasted < t->turn->wasted) t->turn = e;
    if (useful_rows(e) > useful_rows(fullest)) fullest = e;
  }
  if (t->turn->wasted < t->most_wasted) return;
  t->turn = fullest;
  if (is_settled(fullest)) t->winner = fullest;
}

// Advances the count of keys. A rival replaces the leader only if it costs at most half as much.
[[nodiscard]] static enum exec_status step_count(struct trial *t, const struct operation *op, struct error *err) {
  if (op && op_yield_due(op)) return EXEC_PAUSE;
  for (size_t i = t->count.n ? t->n : 0; i < t->n; i++) {
    const struct entrant *e = &t->entrants[i];
    if (is_countable(e) && !key_count_add(&t->count, &e->run, i, e == t->turn ? 1 : 2, err)) return EXEC_ERROR;
  }
  if (!key_count_step(&t->count, err)) return EXEC_ERROR;
  if (!t->count.keys_left) t->winner = &t->entrants[t->count.cheapest];
  return EXEC_END;
}

// Advances the run of the candidate whose turn it is, or the count that follows the runs.
[[nodiscard]] static enum exec_status step_run(struct trial *t, const struct operation *op, struct error *err) {
  struct entrant *e = t->turn;
  struct exec_row row;
  if (t->count.keys_left) return step_count(t, op, err);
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
  // An $or can often reject a row by its key where a single scan must fetch the document, so such a step counts half.
  if (status == EXEC_END && !read && e->plan.n_branches) e->wasted -= e->key_steps++ % 2;
  return status;
}

// Ends the trial of the first unsettled branch, and gives the branch the index of the candidate that leads.
static void settle_branch(struct entrant *e) {
  struct trial *t = e->branches[e->settled];
  size_t chosen = t->winner ? (size_t)(t->winner - t->entrants) : 0;
  trial_each_run(t, plan_run_close);
  plan_rows_settle(e->run.rows, e->settled, chosen);
  e->plan.branches[e->settled] = t->entrants[chosen].plan;
  e->plan.branches[e->settled++].n_rivals = 0;
  e->repeats &= !chosen;
  plan_join_branches(&e->plan);
  skip_settled(e);
}

// Advances the trial of the first unsettled branch of the candidate whose turn it is.
[[nodiscard]] static enum exec_status step_branch(struct trial *t, const struct operation *op, struct error *err) {
  struct entrant *e = t->turn;
  struct trial *branch = e->branches[e->settled];
  int64_t least = branch->turn->wasted;
  branch->wanted = rows_to_win(t, e);
  enum exec_status status = step_run(branch, op, err);
  if (status == EXEC_PAUSE || status == EXEC_ERROR) return status;
  next_turn(branch);
  // The $or is charged only with the waste of the best index, because that is the one which it would read.
  e->wasted += branch->turn->wasted - least + (status == EXEC_ROW && (e->blocks || e->plan.gives_sort));
  if (!branch->winner) return EXEC_END;
  // If this branch alone reaches the limit, the later ones will not be read.
  bool suffices = !e->plan.gives_sort && branch->wanted < MOST_ROWS && branch->winner->n_kept >= branch->wanted;
  do settle_branch(e);
  while (suffices && !is_settled(e));
  if (is_settled(e)) e->wasted = e->repeats ? INT64_MAX : 0;
  return EXEC_END;
}

enum exec_status trial_run(struct trial *t, const struct operation *op, struct error *err) {
  while (!t->winner) {
    enum exec_status status = (is_settled(t->turn) ? step_run : step_branch)(t, op, err);
    if (status == EXEC_PAUSE || status == EXEC_ERROR) return status;
    next_turn(t);
  }
  for (struct entrant *e = t->entrants; e < t->entrants + t->n; e++) {
    size_t scans = e->plan.n_branches ? e->plan.n_branches : 1;
    plan_run_counters(&e->run, &e->tried);
    if (e->tried.scans) e->tried.scans = arena_memdup(t->x->arena, e->tried.scans, scans * sizeof *e->tried.scans);
    if (e != t->winner) each_run(e, plan_run_close);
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
