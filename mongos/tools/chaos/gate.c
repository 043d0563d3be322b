#include "mongos/tools/chaos/gate.h"

#include <string.h>

#include "common/base/buf.h"
#include "common/bson/doc.h"
#include "common/net/remote/failover_time.h"
#include "mongos/tools/testing/peers.h"

// A migration can wait for a transaction whose application waits for a command at the gate, so its limit is short.
enum { MIGRATION_MS = 5000, FAILOVER_MS = 30000 };
enum { HOLD_MS = 10000 };

bool wait_uncharged(struct operation *op, struct event *e, int64_t ms, struct error *err) {
  int64_t deadline = op->deadline_ms, since = loop_now_ms(op->loop);
  bool timed_out = false;
  op->deadline_ms = OPERATION_NO_DEADLINE;
  bool ok = event_wait_for(op, e, ms, &timed_out, err) || timed_out;
  if (deadline != OPERATION_NO_DEADLINE) op->deadline_ms = deadline + loop_now_ms(op->loop) - since;
  return ok;
}

static bool keeps_out(enum gate_state state, enum retry_class class) {
  return (state != GATE_OPEN && class == RETRY_NEVER_DEFINITION) ||
         (state == GATE_FAILOVER && class == RETRY_NEVER_WRITE);
}

static enum gate_state state_now(const struct gate *g, struct loop *l) {
  return loop_now_ms(l) < g->until_ms ? g->state : GATE_OPEN;
}

bool gate_enter(struct gate *g, const struct request *r, enum retry_class class, struct error *err) {
  struct loop *l = r->op->loop;
  if (!keeps_out(GATE_FAILOVER, class)) return true;
  while (keeps_out(state_now(g, l), class))
    if (!wait_uncharged(r->op, &g->opened, g->until_ms - loop_now_ms(l), err)) return false;
  ARRAY_PUSH(g->users, g->n, g->cap, (struct gate_user){r, class});
  return true;
}

void gate_leave(struct gate *g, const struct request *r) {
  for (size_t i = 0; i < g->n; i++)
    if (g->users[i].request == r) g->users[i] = g->users[--g->n];
}

void gate_release(struct gate *g, const struct request *r) {
  for (size_t i = g->n_holds; i-- > 0;) {
    bool expired = g->holds[i].until_ms < loop_now_ms(r->op->loop);
    if (expired || !memcmp(g->holds[i].lsid, r->lsid, sizeof r->lsid)) g->holds[i] = g->holds[--g->n_holds];
  }
}

bool gate_hold(struct gate *g, const struct request *r, struct error *err) {
  struct loop *l = r->op->loop;
  while (r->starts_transaction && state_now(g, l) != GATE_OPEN)
    if (!wait_uncharged(r->op, &g->opened, g->until_ms - loop_now_ms(l), err)) return false;
  gate_release(g, r);
  g->holds = array_grow(g->holds, &g->holds_cap, g->n_holds + 1, sizeof *g->holds);
  struct gate_hold *hold = &g->holds[g->n_holds++];
  memcpy(hold->lsid, r->lsid, sizeof hold->lsid);
  hold->until_ms = loop_now_ms(l) + HOLD_MS;
  return true;
}

bool gate_can_close(const struct gate *g, struct loop *l, enum gate_state state) {
  for (size_t i = 0; i < g->n; i++)
    if (keeps_out(state, g->users[i].class)) return false;
  for (size_t i = 0; i < g->n_holds; i++)
    if (loop_now_ms(l) <= g->holds[i].until_ms) return false;
  return state_now(g, l) == GATE_OPEN;
}

bool gate_close(struct gate *g, struct loop *l, enum gate_state state, int64_t owner) {
  if (!gate_can_close(g, l, state)) return false;
  g->state = state;
  g->owner = owner;
  g->until_ms = loop_now_ms(l) + (state == GATE_MIGRATION ? MIGRATION_MS : FAILOVER_MS + failover_time_ms);
  return true;
}

void gate_open(struct gate *g, int64_t owner) {
  if (g->owner != owner) return;
  g->state = GATE_OPEN;
  event_signal(&g->opened);
}

bool gate_tell_others(struct operation *op, struct router *rt, enum gate_state state, int64_t owner, const bson_t *news,
                      size_t *others) {
  struct peer_reply *replies;
  struct error err;
  bson_t *command = ARENA_BCON(op->arena, "_shardletChaosGate", BCON_INT32((int32_t)state), "owner", BCON_INT64(owner));
  bson_concat(command, news);
  if (!other_routers_call(op, rt, command, &replies, others, &err)) return false;
  for (size_t i = 0; i < *others; i++)
    if (replies[i].reply && doc_bool(replies[i].reply, "busy", false)) return false;
  return true;
}

void gate_answer(struct gate *g, const struct request *r, bson_t *reply) {
  int64_t state = doc_i64(r->body, r->name, GATE_OPEN), owner = doc_i64(r->body, "owner", 0);
  if (state == GATE_MIGRATION || state == GATE_FAILOVER)
    BSON_APPEND_BOOL(reply, "busy", !gate_close(g, r->op->loop, (enum gate_state)state, owner));
  else
    gate_open(g, owner);
}
