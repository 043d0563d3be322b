// A router: its real cache, targeting, calls and retries, under two commands that count keys.
#include "common/bson/doc.h"
#include "mongos/router_hooks.h"
#include "mongos/routing/routing_cache.h"
#include "mongos/routing/shard_call.h"
#include "tests/simulator/scale/simulation.h"

struct model {
  struct sim_node node;
  struct router router;
};

struct statement {
  int from, to;
  bool write;
};

static void *call_begins(struct request *r, struct shard_call *call, enum call_kind kind) {
  return NULL;
}

static void call_ends(struct request *r, struct operation *op, const struct shard_call *call, enum call_kind kind,
                      void *begun) {}

// A simulated router has no tools, and its requests reach only these hooks.
static const struct router_hooks no_tools = {.call_begins = call_begins, .call_ends = call_ends};

static bool attempt(struct operation *op, struct router *rt, const struct placement *p, void *ctx, struct error *err) {
  const struct statement *s = ctx;
  const struct command command = {.name = s->write ? "update" : "count"};
  bson_t *filter = arena_bson(op->arena), *body = arena_bson(op->arena);
  struct request r = {.op = op,
                      .daemon = rt,
                      .command = &command,
                      .body = body,
                      .db = SIM_DB,
                      .ns = SIM_NS,
                      .has_txn_number = s->write};
  struct target *targets;
  size_t n;
  bool exact;
  if (s->write)
    BSON_APPEND_INT32(filter, "k", s->from);
  else
    BCON_APPEND(filter, "k", "{", "$gte", BCON_INT32(s->from), "$lt", BCON_INT32(s->to), "}");
  BCON_APPEND(body, command.name, "orders", "from", BCON_INT32(s->from), "to", BCON_INT32(s->to));
  if (!placement_targets(op->arena, p, &(struct filter_spec){.filter = filter, .op = op}, &targets, &n, &exact, err))
    return false;
  struct shard_call *calls = shard_calls_new(op->arena, targets, n, body);
  shard_calls_run(&r, op, calls, n, s->write ? CALL_WRITE : CALL_READ);
  if (!shard_calls_ok(rt, p, calls, n, err)) {
    sim.count.stale += stale_is(err);
    return false;
  }
  int64_t found = 0;
  for (size_t i = 0; i < n; i++) found += doc_i64(calls[i].reply, "n", 0);
  sim_require(found == s->to - s->from, "%ld keys were found from %d to %d", found, s->from, s->to);
  return true;
}

static bool run(struct operation *op, struct sim_node *node, struct statement s) {
  struct router *rt = &((struct model *)node)->router;
  struct error err = {0};
  map_put(node->running, &op, sizeof op, op);
  bool ok = routed_run(op, rt, SIM_NS, "a statement", false, attempt, &s, &err);
  map_remove(node->running, &op, sizeof op);
  sim_require(ok || !stale_is(&err), "a client was told: %s", err.message);
  op->killed = 0; // the client outlives its router
  node->has_table = routing_cache_peek(rt->cache, SIM_NS);
  sim.count.requests++;
  sim.count.failed += !ok;
  return ok;
}

bool sim_write(struct operation *op, struct sim_node *router, int key) {
  return run(op, router, (struct statement){key, key + 1, true});
}

bool sim_read(struct operation *op, struct sim_node *router, int from, int to) {
  return run(op, router, (struct statement){from, to, false});
}

struct routing *sim_router_refresh(struct operation *op, struct sim_node *router) {
  struct routing_cache *cache = ((struct model *)router)->router.cache;
  struct routing *r;
  struct error err = {0};
  routing_cache_invalidate(cache, SIM_NS, NULL, NULL);
  sim_require(routing_cache_get(op, cache, SIM_NS, &r, &err), "%s cannot refresh: %s", router->name, err.message);
  return r;
}

static void crashed(struct sim_node *n) {
  routing_cache_forget_all(((struct model *)n)->router.cache);
  n->has_table = false;
}

struct sim_node *sim_router_start(int number) {
  struct arena *a = arena_new();
  struct model *m = arena_zalloc(a, sizeof *m);
  struct router *rt = &m->router;
  m->node.crashed = crashed;
  sim_node_add(&m->node, arena_printf(a, "mongos%d", number));
  rt->hooks = &no_tools;
  rt->loop = sim.loop;
  rt->remotes = m->node.remotes;
  rt->config = replica_set_watch(sim.loop, rt->remotes, SIM_CONFIG, NULL);
  rt->shards = shard_registry_new(sim.loop, rt->remotes, rt->config);
  rt->cache = routing_cache_new(sim.loop, rt->config);
  routing_cache_follow(rt->cache, rt->shards);
  return &m->node;
}
