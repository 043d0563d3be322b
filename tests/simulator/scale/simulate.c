// The story of a run: an uneven cluster is balanced under clients and faults; then all is calm, and it is looked at.
#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "common/base/log.h"
#include "common/base/options.h"
#include "tests/simulator/scale/simulation.h"

enum {
  ROUTERS = 3,
  CLIENTS = 12,
  THINK_MS = 600,
  READ_KEYS = 16,
  WIDE_KEYS = 4000,    // several blocks of a routing table
  REPLACED_SHARDS = 2, // so many are new, and so many leave
  CRASH_MS = 20000,    // between two crashes of shards, at most
  CALM_MS = 60000,     // nothing is on its way for longer
  // What a refresh after one move may cost. Rows: the collection's, the newest known chunk, four changed ones. Memory:
  // the blocks that these are in, and the table's lists of blocks and shards.
  REFRESH_ROWS = 6,
  REFRESH_BYTES = 256 * 1024,
};

static struct sim_node *config, *routers[ROUTERS], **shards;

static double processor_ms(void) {
  return (double)clock() * 1000 / CLOCKS_PER_SEC;
}

static int64_t allocated(void) {
  struct mallinfo2 m = mallinfo2();
  return (int64_t)(m.uordblks + m.hblkhd);
}

// Among millions of keys chance would never meet a move: most requests are for keys that move, or just have.
static void client(struct operation *op, void *router) {
  while (sim.faults) {
    int key = sim_chance(800) ? sim.moving[sim_below(SIM_MOVING)] : sim_below(sim.keys),
        end = key + 1 + sim_below(READ_KEYS);
    (void)(sim_chance(700) ? sim_write(op, router, key) : sim_read(op, router, key, end < sim.keys ? end : sim.keys));
    arena_reset(op->arena);
    sim_sleep(op, sim_below(THINK_MS));
  }
}

// Routers and the config server crash ever more rarely: the most moves are at first, and each time a whole table is
// read.
static void nemesis(struct operation *op, void *arg) {
  for (int turn = 1, next = 2; sim.faults; turn++) {
    sim_crash(shards[sim_below(sim.shards)]);
    if (turn == next) sim_crash(routers[sim_below(ROUTERS)]);
    if (turn == next + 1) {
      sim_crash(config);
      sim_balancer_crash();
      next *= 6;
    }
    sim_sleep(op, sim_below(CRASH_MS));
  }
}

struct balance {
  int least, most; // keys of the shards that stay
  int misplaced;   // on a shard that leaves, or outside of their zone
  int excess;      // above the mean
};

static struct balance balance_now(void) {
  struct balance b = {.least = sim.keys};
  int mean = sim.keys / (sim.shards - REPLACED_SHARDS);
  for (int key = 0; key < sim.keys; key++)
    b.misplaced += sim_is_leaving(sim_owner(key)) || (key < sim.zone_keys && sim_owner(key) >= sim.zone_shards);
  for (int i = 0; i < sim.shards; i++) {
    int keys = sim_keys_of(i);
    if (sim_is_leaving(i)) continue;
    if (keys < b.least) b.least = keys;
    if (keys > b.most) b.most = keys;
    if (keys > mean) b.excess += keys - mean;
  }
  return b;
}

static void converge(struct operation *op) {
  struct balance before = balance_now();
  int64_t most_rounds = 100 + 2 * before.most / SIM_CHUNK_KEYS; // a shard gives away one chunk a round
  int needed = before.misplaced + before.excess;
  sim.faults = true;
  for (int i = 0; i < CLIENTS; i++) (void)operation_start(sim.loop, "client", client, routers[i % ROUTERS]);
  (void)operation_start(sim.loop, "nemesis", nemesis, NULL);
  sim_balance(op, most_rounds);
  sim.faults = false;
  sim_sleep(op, CALM_MS);
  sim_balance(op, most_rounds); // an order may have come late
  struct balance after = balance_now();
  printf("faults:   %ld messages, %ld lost, %ld late; %ld crashes; %ld moves decided by a successor, %ld late commits "
         "refused\n",
         sim.count.messages, sim.count.lost, sim.count.late, sim.count.crashes, sim.count.recovered, sim.count.fenced);
  printf("clients:  %ld requests, %ld retries with a new table, %ld failed\n", sim.count.requests, sim.count.stale,
         sim.count.failed);
  printf("balancer: %ld moves in %ld rounds, %.2f times the data that was out of place; shards had %d to %d keys, now "
         "%d to %d\n",
         sim.count.moves, sim.count.rounds, (double)sim.count.moved_keys / needed, before.least, before.most,
         after.least, after.most);
  sim_require(!after.misplaced, "%d keys are still misplaced", after.misplaced);
  sim_require(after.most - after.least < 3 * SIM_CHUNK_KEYS, "the shards are not even");
  sim_require(sim.count.moved_keys <= 2 * needed, "the balancer moves data to and fro");
  sim_require(sim.count.failed * 50 < sim.count.requests, "too many requests failed");
}

static void check_owners(struct operation *op) {
  sim_require(sim_read(op, routers[0], 0, WIDE_KEYS), "a read fails though all is well");
  sim_check_table(sim_truth(), "the shards");
  for (int i = 0; i < ROUTERS; i++) {
    for (int j = 0; j < SIM_MOVING; j++)
      sim_require(sim_write(op, routers[i], sim.moving[j]), "a write fails though all is well");
    struct routing *r = sim_router_refresh(op, routers[i]);
    sim_check_table(r, routers[i]->name);
    routing_unref(r);
  }
}

// The least of several: the monitors of replica sets work meanwhile.
static void check_refresh(struct operation *op) {
  int64_t bytes = INT64_MAX, rows = 0;
  double ms = 1e9;
  for (int i = 0; i < 5; i++) {
    struct routing *old = sim_router_refresh(op, routers[0]);
    int key = sim_below(sim.keys);
    sim_move(op, key, sim_owner(key) == 0);
    int64_t rows_before = sim.count.rows, bytes_before = allocated();
    double began = processor_ms();
    routing_unref(sim_router_refresh(op, routers[0]));
    ms = BSON_MIN(ms, processor_ms() - began);
    bytes = BSON_MIN(bytes, allocated() - bytes_before);
    rows = BSON_MAX(rows, sim.count.rows - rows_before);
    routing_unref(old);
  }
  printf("tables:   %ld refreshes, %ld whole reads; after one move: %ld rows, %ld kB of %zu, %.2f ms\n",
         sim.count.refreshes, sim.count.full_loads, rows, bytes / 1000, chunk_map_memory(sim_truth()->chunks) / 1000,
         ms);
  sim_require(rows <= REFRESH_ROWS && bytes <= REFRESH_BYTES, "a refresh costs more than what changed");
}

static void story(struct operation *op, void *arg) {
  sim.zone_shards = sim.shards / 10;
  sim.zone_keys = sim.keys / SIM_CHUNK_KEYS / sim.shards * sim.zone_shards / 2 * SIM_CHUNK_KEYS;
  sim.writes = object_new((size_t)sim.keys * sizeof *sim.writes);
  sim.copied = object_new((size_t)sim.keys * sizeof *sim.copied);
  config = sim_catalog_start(REPLACED_SHARDS);
  shards = object_new((size_t)sim.shards * sizeof *shards);
  for (int i = 0; i < sim.shards; i++) shards[i] = sim_shard_start(i);
  for (int i = 0; i < ROUTERS; i++) routers[i] = sim_router_start(i);
  for (int i = 0; i < REPLACED_SHARDS; i++) sim_drain(sim.zone_shards + i);
  converge(op);
  check_owners(op);
  check_refresh(op);
  printf("passed:   %ld s of the cluster in %.0f s of a processor\n", loop_now_ms(sim.loop) / 1000,
         processor_ms() / 1000);
  exit(0);
}

int main(int argc, char **argv) {
  static const struct option table[] = {
      {.name = "seed", .type = OPTION_INT, .max = INT32_MAX},
      {.name = "shards", .type = OPTION_INT, .min = 20, .max = 2000},
      {.name = "chunks", .type = OPTION_INT, .min = 10000, .max = 2000000},
      {.name = "log", .type = OPTION_STRING},
      {.name = NULL},
  };
  struct error err = {0};
  struct options *o = options_parse(arena_new(), table, argc, argv, &err);
  sim_require(o && log_open(options_string(o, "log", "/dev/null"), false, &err), "%s", err.message);
  long seed = options_int(o, "seed", 1);
  sim.shards = (int)options_int(o, "shards", 1000);
  sim.keys = (int)options_int(o, "chunks", 1000000) * SIM_CHUNK_KEYS;
  setlinebuf(stdout);
  printf("seed %ld:   %d shards, %d chunks, %d routers\n", seed, sim.shards, sim.keys / SIM_CHUNK_KEYS, ROUTERS);
  sim_begin((uint64_t)seed);
  (void)operation_start(sim.loop, "story", story, NULL);
  loop_run(sim.loop);
}
