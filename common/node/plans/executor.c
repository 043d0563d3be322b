// Runs a plan over the store. See executor.h.
#include "common/node/plans/executor.h"

#include <string.h>

#include "common/base/clock.h"
#include "common/base/invariant.h"
#include "common/net/loop/steps.h"
#include "common/net/loop/work.h"
#include "common/node/internal.h"
#include "common/node/plans/near_rows.h"
#include "common/node/plans/text_ranking.h"
#include "common/node/plans/top_k.h"
#include "common/node/plans/trial.h"
#include "common/query/geo/near.h"
#include "common/query/projection.h"
#include "common/store/catalog/successor.h"
#include "common/store/mvcc/view.h"

struct executor {
  struct node *node;
  struct run_context x;
  struct plan *plan;
  struct plan_run *run; // points to `only`, or to one of the trial's runs
  struct plan_run only;
  struct trial *trial;    // NULL: neither the plan nor its branches have rivals
  struct near_rows *near; // orders the rows by distance; NULL = they come in the order of the scan
  bool in_ring;           // one of the rings of `near` is being scanned
  bool names_rows;
  uint64_t steps;               // calls of slice_is_over()
  bool resumed;                 // no row was read since the last pause
  bool saved;                   // other operations may have run since the last row
  const char *ns;               // the collection's namespace when the executor was opened
  struct picks *picks;          // the rows that a sort with a limit selects by their keys (plan->keys.picks)
  bool picked;                  // all rows have been offered to `picks`
  struct text_ranking *ranking; // NULL unless the best text scores are chosen by the keys
  struct sorter *sorter;
  bool sorted;  // the sorter has received and sorted all rows
  bool to_sort; // the sorter has all rows, but its sort is slow and waits for executor_work()
  size_t sort_limit;
  int64_t told_keys, told_docs; // the parts of the counters that were already added to the effort of commands
};

static void close_executor(void *arg) {
  executor_close(arg);
}

static void count_use(const struct executor *e, const struct plan *p) {
  if (p->index_name && !p->series_filter)
    usage_count_index(e->node, e->x.collection->uuid, p->index_id);
  else if (!p->empty && !p->n_branches)
    usage_count_index(e->node, e->x.collection->uuid, USAGE_SCANS);
  for (size_t i = 0; !p->index_name && i < p->n_branches; i++) count_use(e, &p->branches[i]);
}

struct executor *executor_open(struct arena *a, struct node *n, struct collection *c, const struct query *q,
                               struct plan *p, struct access *x, struct error *err) {
  struct executor *e = arena_alloc(a, sizeof *e);
  *e = (struct executor){.node = n,
                         .plan = p,
                         .run = &e->only,
                         .x = {.arena = a, .query = q, .access = x, .view = x ? x->view : NULL, .judge = {q, a}}};
  e->x.scratch = arena_child(a);
  e->x.collection = collection_hold(a, c);
  e->ns = arena_strdup(a, c->ns);
  if (x && x->view && !(x->of_snapshot ? view_covers_owned : view_covers)(x->view, c->ns, c, err)) return NULL;
  bool tries = plan_has_trial(p);
  if (tries) e->trial = trial_open(&e->x, p, err);
  if (tries ? !e->trial : !plan_run_open(e->run, &e->x, p, err)) return NULL;
  if (!e->trial) count_use(e, p);
  if (p->by_distance && !p->empty) e->near = near_rows_new(a, p);
  arena_on_free(a, close_executor, e);
  return e;
}

void executor_for_write(struct executor *e, bool one) {
  e->x.writes = e->x.judge.needs_present = true;
  if (e->trial && one) e->trial->wanted = 1;
}

bool executor_is_outrun(const struct executor *e, int64_t *rid) {
  *rid = e->x.judge.rid;
  return judge_has_work(&e->x.judge) && e->x.judge.changed >= JUDGE_MOST_CHANGES;
}

enum exec_status executor_choose(struct executor *e, const struct operation *op, struct error *err) {
  if (!e->trial || e->trial->winner) return EXEC_END;
  uint64_t unread = store_unread(e->node->store);
  enum exec_status status = trial_run(e->trial, op, err);
  work_rests(e->x.query->options.budget);
  if (status == EXEC_END) {
    e->run = &e->trial->winner->run;
    e->run->counters.pauses = e->only.counters.pauses;
    *e->plan = e->trial->winner->plan;
    count_use(e, e->plan);
  }
  return store_all_read(e->node->store, unread, err) ? status : EXEC_ERROR;
}

const struct trial *executor_trial(const struct executor *e) {
  return e->trial && e->trial->n > 1 ? e->trial : NULL;
}

void executor_name_rows(struct executor *e) {
  e->names_rows = true;
}

static const bson_t *with_name(struct executor *e, const struct exec_row *row) {
  bson_t *out = arena_bson(e->x.scratch);
  bson_concat(out, row->doc);
  BSON_APPEND_INT64(out, EXECUTOR_ROW, row->rid);
  return out;
}

void executor_limit(struct executor *e, int64_t n) {
  e->sort_limit = (size_t)n;
}

static void each_run(struct executor *e, void (*fn)(struct plan_run *r)) {
  if (e->trial)
    trial_each_run(e->trial, fn);
  else
    fn(e->run);
}

void executor_close(struct executor *e) {
  each_run(e, plan_run_close);
}

static void save_run(struct plan_run *r) {
  if (r->rows) plan_rows_save(r->rows);
}

void executor_save(struct executor *e) {
  e->saved = true;
  each_run(e, save_run);
}

bool executor_tail(struct executor *e, struct error *err) {
  if (!e->run->rows || e->run->indexed) return true;
  e->run->done = false;
  return plan_rows_tail(e->run->rows, err);
}

bool executor_alive(const struct executor *e, struct error *err) {
  if (e->x.collection->dropped) {
    return error_set(err, ERR_QueryPlanKilled, "collection dropped. UUID of %s is gone", e->x.collection->ns);
  }
  if (e->x.access && e->x.access->ended) {
    return error_set(err, e->x.access->ended, "the range that was read on %s has moved away and is being deleted",
                     e->x.collection->ns);
  }
  return true;
}

bool executor_has_work(const struct executor *e) {
  return e->to_sort || (e->sorter && sorter_has_work(e->sorter)) || judge_has_work(&e->x.judge) ||
         (e->x.view && view_has_work(e->x.view));
}

bool executor_work(struct operation *op, struct executor *e, struct error *err) {
  struct budget *b = e->x.query->options.budget;
  bool ok = true;
  if (!executor_has_work(e)) return true;
  // The work may yield, because the scan is saved and the executor owns the data that it examines.
  work_yields(op, b, NULL, NULL);
  if (e->to_sort) {
    ok = sorter_finish(e->sorter, b, err);
    e->sorted = ok;
    e->to_sort = false;
  } else if (e->sorter && sorter_has_work(e->sorter)) {
    ok = sorter_work(e->sorter, err);
  } else if (judge_has_work(&e->x.judge)) {
    ok = judge_work(op, &e->x.judge, err);
  } else {
    ok = view_work(e->x.view, b, err);
  }
  work_rests(b);
  return ok;
}

bool executor_pause(struct operation *op, struct executor *e, struct error *err) {
  executor_save(e);
  e->run->counters.pauses++;
  return op_yield(op, err) && executor_work(op, e, err) && executor_alive(e, err);
}

enum exec_status executor_judge(struct executor *e, const struct operation *op, struct exec_row *row,
                                struct error *err) {
  enum exec_status status = judge_document(&e->x.judge, op, row->rid, &row->doc, err);
  work_rests(e->x.query->options.budget);
  return status;
}

static bool has_more(const struct executor *e) {
  return !e->run->done || e->run->held || (e->trial && trial_has_rows(e->trial));
}

// Reading the clock costs a tenth as much as examining a small document, so a long scan reads it only for some rows.
// The timer of steps.h reveals rows that are slow.
static bool slice_is_over(struct executor *e, const struct operation *op) {
  enum { LONG_SCAN_ROWS = 1024, ROWS_PER_READING = 16 };
  bool reads_clock = ++e->steps < LONG_SCAN_ROWS || e->steps % ROWS_PER_READING == 0 || step_ticks;
  return reads_clock && op_yield_due(op);
}

[[nodiscard]] static enum exec_status next_from_scan(struct executor *e, const struct operation *op,
                                                     struct exec_row *row, struct error *err) {
  while (has_more(e)) {
    // Resuming can use up a whole time slice, so a scan that paused again at once would never advance.
    if (op && !e->resumed && e->run->rows && !e->run->held && slice_is_over(e, op)) return EXEC_PAUSE;
    e->resumed = false;
    enum exec_status status = e->trial && trial_take(e->trial, row) ? EXEC_ROW : plan_run_step(e->run, op, row, err);
    if (status == EXEC_ROW && e->names_rows) row->doc = with_name(e, row);
    if (status != EXEC_END) return status;
  }
  return EXEC_END;
}

static void begin_sort(struct executor *e) {
  e->run->counters.sort = spill_of(&e->x.query->spilling, SPILL_SORT, "Sort", e->x.query->options.budget);
  e->sorter = sorter_new(e->x.arena, e->x.query->sort, e->sort_limit);
  sorter_spill_to(e->sorter, &e->run->counters.sort);
}

[[nodiscard]] static bool add_to_sort(struct executor *e, const bson_t *doc, struct error *err) {
  if (sort_by_metadata(e->x.query->sort))
    match_tell(e->x.query->match, e->x.scratch, doc, e->x.query->options.metadata);
  if (e->x.query->sort_keeps) {
    bson_t *kept = arena_bson(e->x.scratch);
    if (!projection_apply(e->x.query->sort_keeps, e->x.scratch, doc, kept, err)) return false;
    doc = kept;
  }
  e->run->counters.sorted_bytes += doc->len;
  return sorter_add(e->sorter, doc, err);
}

[[nodiscard]] static enum exec_status give_up_picks(struct executor *e, const struct operation *op,
                                                    struct exec_row *row, struct error *err) {
  e->plan->keys.picks = false;
  if (e->trial) e->trial->taken = e->trial->winner->n_kept;
  begin_sort(e);
  return plan_run_anew(e->run, e->plan, err) ? next_from_scan(e, op, row, err) : EXEC_ERROR;
}

[[nodiscard]] static enum exec_status next_picked(struct executor *e, const struct operation *op, struct exec_row *row,
                                                  struct error *err) {
  enum exec_status status;
  if (!e->picks) e->picks = picks_new(e->x.arena, e->x.query);
  while (!e->picked) {
    status = next_from_scan(e, op, row, err);
    if (status == EXEC_PAUSE || status == EXEC_ERROR) return status;
    e->picked = status == EXEC_END;
    if (!e->picked && !picks_offer(e->picks, row)) return give_up_picks(e, op, row, err);
  }
  if (!e->run->held) {
    if (op && op_yield_due(op)) return EXEC_PAUSE;
    if (!picks_next(e->picks, row)) return EXEC_END;
    plan_run_again(e->run, row);
  }
  status = next_from_scan(e, op, row, err);
  bool changed = status == EXEC_END || (status == EXEC_ROW && !picks_confirm(e->picks, row->doc));
  return changed ? give_up_picks(e, op, row, err) : status;
}

// Returns the matching documents by descending text score, until no other document can be among the first of the sort.
[[nodiscard]] static enum exec_status next_ranked(struct executor *e, const struct operation *op, struct exec_row *row,
                                                  struct error *err) {
  for (;;) {
    enum exec_status status = e->run->held ? next_from_scan(e, op, row, err) : EXEC_END;
    if (status != EXEC_END) return status;
    if (op && !e->resumed && op_yield_due(op)) return EXEC_PAUSE;
    e->resumed = false;
    enum rows_step got = text_ranking_step(e->ranking, e->sorter, err);
    if (got == ROWS_END || got == ROWS_ERROR) return got == ROWS_END ? EXEC_END : EXEC_ERROR;
  }
}

[[nodiscard]] static enum exec_status next_to_sort(struct executor *e, const struct operation *op, struct exec_row *row,
                                                   struct error *err) {
  if (e->ranking) return next_ranked(e, op, row, err);
  return (e->plan->keys.picks ? next_picked : next_from_scan)(e, op, row, err);
}

[[nodiscard]] static enum exec_status next_sorted(struct executor *e, const struct operation *op, struct exec_row *row,
                                                  struct error *err) {
  if (!e->sorter) {
    begin_sort(e);
    if (e->sort_limit && !e->trial) e->ranking = text_ranking_open(e->run);
  }
  while (!e->sorted) {
    enum exec_status status = next_to_sort(e, op, row, err);
    if (status == EXEC_PAUSE || status == EXEC_ERROR) return status;
    if (status == EXEC_ROW) {
      if (!add_to_sort(e, row->doc, err)) return EXEC_ERROR;
      if (sorter_has_work(e->sorter)) return EXEC_PAUSE;
      continue;
    }
    executor_save(e);
    struct budget *b = e->x.query->options.budget;
    if (op) work_pauses(op, b);
    e->sorted = sorter_finish(e->sorter, b, err);
    work_rests(b);
    e->to_sort = !e->sorted;
    if (e->to_sort) return EXEC_PAUSE;
  }
  if (sorter_has_work(e->sorter)) return EXEC_PAUSE;
  *row = (struct exec_row){.doc = sorter_next(e->sorter)};
  e->run->counters.sorted_rows += row->doc != NULL;
  return row->doc ? EXEC_ROW : EXEC_END;
}

[[nodiscard]] static enum exec_status next_near(struct executor *e, const struct operation *op, struct exec_row *row,
                                                struct error *err) {
  for (;;) {
    *row = (struct exec_row){.doc = near_rows_take(e->near)};
    if (row->doc) return EXEC_ROW;
    if (!e->in_ring) {
      struct key_range *ranges;
      size_t n;
      if (!near_rows_ring(e->near, &ranges, &n)) return EXEC_END;
      if (!plan_rows_restart(e->run->rows, ranges, n, err)) return EXEC_ERROR;
      e->run->done = false;
      e->in_ring = true;
    }
    match_skip_near(e->x.query->match, true);
    enum exec_status status = next_from_scan(e, op, row, err);
    match_skip_near(e->x.query->match, false);
    if (status == EXEC_PAUSE || status == EXEC_ERROR) return status;
    e->in_ring = status == EXEC_ROW;
    if (status == EXEC_END)
      near_rows_ring_done(e->near);
    else if (!near_rows_add(e->near, row->doc, row->rid, err))
      return EXEC_ERROR;
  }
}

static void tell_effort(struct executor *e, struct effort *effort) {
  struct exec_counters now;
  if (!effort) return;
  executor_counters(e, &now);
  effort->keys += now.keys - e->told_keys;
  effort->docs += now.docs - e->told_docs;
  effort->sorted |= e->plan->needs_sort;
  e->told_keys = now.keys;
  e->told_docs = now.docs;
}

// Checks that a read can continue after other operations have run.
[[nodiscard]] static bool resume(struct executor *e, struct error *err) {
  const struct collection *c = e->x.collection;
  e->saved = false;
  e->resumed = true;
  if (e->x.writes || e->x.view) return true;
  const struct collection *now = store_collection_by_uuid(e->node->store, c->uuid);
  if (now && strcmp(now->ns, e->ns) != 0 && !namespace_is_aside(now->ns)) // a resharding does not count as a rename
    return error_set(err, ERR_QueryPlanKilled, "collection renamed from '%s' to '%s'", e->ns, now->ns);
  return !c->traits->capped || !e->run->rows || e->run->done || plan_rows_keep_position(e->run->rows, err);
}

enum exec_status executor_next(struct executor *e, const struct operation *op, struct exec_row *row,
                               struct error *err) {
  if (!executor_alive(e, err) || (e->saved && !resume(e, err))) return EXEC_ERROR;
  if (e->run->passed) {
    e->run->passed--;
    e->steps = 0;                                       // these steps are long, so each of them reads the clock
    *row = (struct exec_row){.doc = e->x.query->needs}; // an empty document
    return EXEC_ROW;
  }
  int64_t from = e->x.query->explained ? clock_mono_us() : 0;
  uint64_t unread = store_unread(e->node->store);
  enum exec_status status = e->plan->needs_sort && !e->x.writes ? next_sorted(e, op, row, err)
                            : e->near                           ? next_near(e, op, row, err)
                                                                : next_from_scan(e, op, row, err);
  work_rests(e->x.query->options.budget);
  if (from) e->run->counters.micros += clock_mono_us() - from;
  tell_effort(e, operation_effort(op));
  return store_all_read(e->node->store, unread, err) ? status : EXEC_ERROR;
}

bool executor_read_ahead(struct executor *e, const struct operation *op, struct row_sink to, struct error *err) {
  if (e->plan->needs_sort || e->near || e->names_rows || e->x.query->explained ||
      (e->trial && trial_has_rows(e->trial)))
    return true;
  INVARIANT(!e->saved);
  uint64_t unread = store_unread(e->node->store);
  int64_t examined = e->run->counters.docs;
  bool ok = plan_run_read_ahead(e->run, op, to, err);
  if (e->run->counters.docs > examined) e->steps = 0; // this step was long, so the next one reads the clock
  work_rests(e->x.query->options.budget);
  return store_all_read(e->node->store, unread, err) && ok;
}

void executor_counters(const struct executor *e, struct exec_counters *out) {
  plan_run_counters(e->run, out);
}

bool executor_at_end(const struct executor *e) {
  return !has_more(e) && !e->plan->needs_sort && !e->near;
}

struct collection *executor_collection(const struct executor *e) {
  return e->x.collection;
}
