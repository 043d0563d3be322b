// The balancer: its real rounds, without its thread.
#include "configsvr/balancer/balancer_moves.h"
#include "configsvr/balancer/failed_moves.h"
#include "tests/simulator/scale/simulation.h"

static struct {
  struct sim_node node;
  struct balancer_thread thread;
  struct balancer_term term;
  struct operation *op; // NULL: it does not run
} balancer;

void sim_balancer_crash(void) {
  if (balancer.op) operation_kill(balancer.op, ERR_InterruptedDueToReplStateChange);
}

// false: there is nothing left to do.
static bool run_round(struct operation *op) {
  struct error err;
  struct collection_balance state;
  int64_t interval_ms;
  bool moved;
  sim.count.rounds++;
  (void)balancer_round(op, &balancer.term, &interval_ms, &moved, &err);
  if (!moved) sim_sleep(op, interval_ms);
  if (!moved && balancer_evaluate(op, &balancer.term, SIM_NS, &state, &err) && state.compliant) return false;
  if (op->killed) view_forget(&balancer.term, SIM_NS); // the next primary's begins, while this one's moves go on
  op->killed = 0;
  balancer.node.has_table = map_gets(balancer.term.routings, SIM_NS);
  return true;
}

static void ignore_obstacles(struct balancer_thread *t, const bson_t *obstacles) {}

void sim_balance(struct operation *op, int64_t most_rounds) {
  struct balancer_term *t = &balancer.term;
  if (!t->thread) {
    sim_node_add(&balancer.node, "balancer");
    t->report_obstacles = ignore_obstacles;
    t->thread = &balancer.thread;
    t->routings = map_new();
    t->failures = failed_moves_new();
    t->config = replica_set_watch(sim.loop, balancer.node.remotes, SIM_CONFIG, NULL);
    t->shards = shard_registry_new(sim.loop, balancer.node.remotes, t->config);
  }
  balancer.op = op;
  while (run_round(op)) {
    sim_require(sim.count.rounds < most_rounds, "the balancer is not done after %ld rounds", sim.count.rounds);
    arena_reset(op->arena);
  }
  balancer.op = NULL;
}

void sim_move(struct operation *op, int key, int to) {
  struct arena *a = op->arena;
  struct collection_type collection = sim_truth()->collection;
  struct ordered_move m = {.collection = &collection,
                           .from = sim_shard_name(a, sim_owner(key)),
                           .to = sim_shard_name(a, to),
                           .min = sim_bound(a, key)};
  sim_require(moves_run(op, &balancer.term, &(struct balancer_view){0}, &m, 1) == 1, "a move failed: %s",
              m.err.message);
}
