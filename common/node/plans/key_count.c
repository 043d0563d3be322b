// See key_count.h.
#include "common/node/plans/key_count.h"

#include "common/node/internal.h"

enum {
  FETCH_COST = 8, // the cost of a fetch, in keys
  STEP_KEYS = 16,
};

bool key_count_add(struct key_count *k, const struct plan_run *run, size_t id, int factor, struct error *err) {
  const struct run_context *x = run->x;
  // The count is only an estimate, so it reads the current files even if the query has a view.
  struct collection *now = store_collection_by_uuid(x->collection->store, x->collection->uuid);
  if (!now || (x->view && now != x->collection)) return true;
  struct plan_rows *rows =
      plan_rows_open(x->arena, collection_hold(x->arena, now), NULL, run->plan, x->query->sort_spec, NULL, err);
  if (!rows) return false;
  struct exec_counters tried;
  plan_run_counters(run, &tried);
  int64_t key_cost = factor * (1 + FETCH_COST * tried.docs / BSON_MAX(tried.keys, 1));
  ARENA_PUSH(x->arena, k->plans, k->n, k->room, (struct counted_plan){{.rows = rows}, id, key_cost});
  return true;
}

bool key_count_step(struct key_count *k, struct error *err) {
  struct counted_plan *turn = k->plans;
  for (size_t i = 1; i < k->n; i++)
    if (k->plans[i].cost < turn->cost) turn = &k->plans[i];
  if (k->n < 2) k->keys_left = 0;
  for (int i = 0; i < STEP_KEYS && k->keys_left; i++) {
    struct plan_row row;
    enum rows_step got = plan_rows_next(turn->run.rows, &row, err);
    if (got == ROWS_ERROR) return false;
    if (got == ROWS_END) k->cheapest = turn->id;
    k->keys_left = got == ROWS_END ? 0 : k->keys_left - 1;
    turn->cost += turn->key_cost;
  }
  for (size_t i = 0; !k->keys_left && i < k->n; i++) plan_run_close(&k->plans[i].run);
  return true;
}
