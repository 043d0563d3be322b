// Time, chance and the network. The clock stands while any fiber can run, then jumps to the next wait's end; every
// random number comes from the seed. So a seed gives the same run on every machine.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/net/loop/timers.h"
#include "tests/chaos/rng.h"
#include "tests/simulator/scale/simulation.h"

enum { LOST_PER_MILLE = 5, SLOW_PER_MILLE = 5, FAST_MS = 3, SLOW_MS = 300, LATE_MS = 5000, ELECTION_MS = 3000 };

struct sim sim;
static struct rng chance;
static int64_t now_ms = 1;
static struct map *by_name, *by_remotes;

void sim_begin(uint64_t seed) {
  chance = rng_stream(seed, "simulation");
  by_name = map_new();
  by_remotes = map_new();
  sim.loop = loop_new();
}

void sim_require(bool holds, const char *fmt, ...) {
  if (holds) return;
  va_list ap;
  va_start(ap, fmt);
  printf("FAILED at %.3f s: ", (double)now_ms / 1000);
  vprintf(fmt, ap);
  va_end(ap);
  printf("\n");
  exit(1);
}

// --- chance ---

int sim_below(int n) {
  return rng_below(&chance, n);
}

bool sim_chance(int per_mille) {
  return sim_below(1000) < per_mille;
}

ssize_t getrandom(void *to, size_t n, unsigned flags) {
  for (size_t i = 0; i < n; i++) ((uint8_t *)to)[i] = (uint8_t)rng_next(&chance);
  return (ssize_t)n;
}

// --- time ---

int64_t clock_wall_ms(void) {
  return now_ms;
}

int64_t clock_mono_ms(void) {
  return now_ms;
}

int64_t clock_mono_us(void) {
  return now_ms * 1000;
}

uint64_t uv_now(const uv_loop_t *uv) {
  return (uint64_t)now_ms;
}

int uv_run(uv_loop_t *uv, uv_run_mode mode) {
  struct loop *l = uv->data;
  if (mode == UV_RUN_NOWAIT) return 1;
  sim_require(l->n_timed > 0, "everybody waits for ever");
  if (l->timed[0]->at_ms > now_ms) now_ms = l->timed[0]->at_ms;
  while (l->n_timed && l->timed[0]->at_ms <= now_ms) wait_end(l->timed[0], WAIT_TIMED_OUT);
  return 1;
}

void op_run_in_pool(struct operation *op, void (*job)(void *arg), void *arg) {
  job(arg);
}

void sim_sleep(struct operation *op, int64_t ms) {
  struct error ignored;
  (void)op_sleep(op, ms, &ignored);
}

// --- names ---

const bson_t *sim_bound(struct arena *a, int key) {
  bson_t *bound = arena_bson(a);
  if (key == 0)
    BSON_APPEND_MINKEY(bound, "k");
  else if (key == sim.keys)
    BSON_APPEND_MAXKEY(bound, "k");
  else
    BSON_APPEND_INT32(bound, "k", key);
  return bound;
}

int sim_key(const bson_t *bound) {
  bson_iter_t it;
  return doc_get(bound, "k", &it) && BSON_ITER_HOLDS_MAXKEY(&it) ? sim.keys : (int)doc_i64(bound, "k", 0);
}

const char *sim_shard_name(struct arena *a, int shard) {
  return arena_printf(a, "sh%d", shard);
}

int sim_shard_number(const char *name) {
  return atoi(name + 2);
}

// --- nodes ---

void sim_node_add(struct sim_node *n, const char *name) {
  bson_strncpy(n->name, name, sizeof n->name);
  n->remotes = remotes_new(sim.loop, name);
  n->running = map_new();
  map_puts(by_name, name, n);
  map_put(by_remotes, &n->remotes, sizeof n->remotes, n);
}

struct sim_node *sim_node_of(const char *name) {
  return map_gets(by_name, name);
}

static bool end_operation(void *ctx, const void *key, size_t len, void *op) {
  operation_kill(op, ERR_InterruptedDueToReplStateChange);
  return true;
}

void sim_crash(struct sim_node *n) {
  sim.count.crashes++;
  n->down_until_ms = now_ms + 1 + sim_below(ELECTION_MS);
  map_each(n->running, end_operation, NULL);
  if (n->crashed) n->crashed(n);
}

// --- the network ---

// A command on its way. It goes on when its sender has given up, or is dead.
struct call {
  struct arena *arena;
  int refs;
  struct sim_node *from, *to;
  const bson_t *body;
  int64_t delay_ms;
  bson_t *reply; // NULL: the connection broke
  bool had_table, over, ok;
  struct error err;
  struct event ended;
};

static void call_unref(void *arg) {
  struct call *c = arg;
  if (--c->refs == 0) arena_free(c->arena);
}

static int64_t delay_ms(void) {
  return 1 + sim_below(sim.faults && sim_chance(SLOW_PER_MILLE) ? SLOW_MS : FAST_MS);
}

static bool befalls(int64_t *count) {
  bool does = sim.faults && sim_chance(LOST_PER_MILLE);
  *count += does;
  return does;
}

static bool answer(struct operation *op, struct call *c, struct error *err) {
  struct request r = {.op = op, .daemon = c->to, .body = c->body, .db = SIM_DB};
  sim_require(bson_iter_init(&r.first, c->body) && bson_iter_next(&r.first), "an empty command");
  r.name = bson_iter_key(&r.first);
  r.coll = doc_str(c->body, r.name, NULL);
  r.has_shard_version = doc_doc(c->body, "shardVersion", &r.shard_version);
  if (!strcmp(r.name, "hello"))
    return BSON_APPEND_UTF8(c->reply, "setName", c->to->name) && BSON_APPEND_BOOL(c->reply, "isWritablePrimary", true);
  sim.sender_had_table = c->had_table;
  map_put(c->to->running, &op, sizeof op, op);
  bool ok = c->to->answer(&r, c->reply, err);
  map_remove(c->to->running, &op, sizeof op);
  return ok;
}

static void travel(struct operation *op, void *arg) {
  struct call *c = arg;
  struct error err = {0};
  sim_sleep(op, c->delay_ms);
  if (now_ms >= c->to->down_until_ms && !befalls(&sim.count.lost)) {
    c->reply = arena_bson(c->arena);
    c->ok = answer(op, c, &err);
    if (!c->ok) error_copy(&c->err, &err, c->arena);
    if (op->killed || befalls(&sim.count.lost)) c->reply = NULL;
    sim_sleep(op, delay_ms());
  }
  c->over = true;
  event_signal(&c->ended);
  call_unref(c);
}

bool remote_call(struct operation *op, struct remotes *r, const char *host, const struct remote_command *cmd,
                 const bson_t **reply, struct error *err) {
  *reply = NULL;
  if (!op_check(op, err)) return false;
  struct arena *a = arena_new();
  struct call *c = arena_alloc(a, sizeof *c);
  *c = (struct call){.arena = a, .refs = 2, .body = doc_copy(a, cmd->body)};
  c->from = map_get(by_remotes, &r, sizeof r);
  c->had_table = c->from->has_table;
  c->to = map_get(by_name, host, strcspn(host, ":"));
  bool late = befalls(&sim.count.late); // the connection breaks, and what was sent arrives all the same
  c->delay_ms = late ? 1 + sim_below(LATE_MS) : delay_ms();
  if (c->from->next_delay_ms && !cmd->probe) {
    c->delay_ms = c->from->next_delay_ms;
    c->from->next_delay_ms = 0;
  }
  sim.count.messages++;
  if (cmd->may_have_run) *cmd->may_have_run = true;
  arena_on_free(op->arena, call_unref, c);
  (void)operation_start(sim.loop, c->to->name, travel, c);
  bool timed_out;
  int64_t patience_ms = late ? 1 : cmd->timeout_ms ? cmd->timeout_ms : INT32_MAX;
  if (!event_wait_for(op, &c->ended, patience_ms, &timed_out, err) && !timed_out) return false;
  if (!c->over || !c->reply) return error_set(err, ERR_HostUnreachable, "no answer from %s", host);
  *reply = c->reply;
  if (!c->ok) *err = c->err;
  return c->ok;
}
