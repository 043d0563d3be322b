#include "common/node/concern_limit.h"

#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/net/loop/concern_state.h"
#include "common/net/loop/operation_internal.h"
#include "common/net/remote/provenance.h"
#include "common/node/internal.h"
#include "common/repl/members/arbiter.h"
#include "common/repl/overlay/overlay.h"
#include "common/service/profiling/client.h"
#include "common/service/requests/concern_error.h"
#include "common/service/requests/default_concern.h"
#include "proto/reply.h"

static const bson_t *concern_of(const struct request *r) {
  return r->has_write_concern ? &r->write_concern : NULL;
}

// A router adds a write concern to every write of a client.
static bool has_client_concern(const struct request *r) {
  if (!r->has_write_concern) return !client_is_daemon(r);
  return strcmp(doc_str(&r->write_concern, "provenance", ""), INTERNAL_PROVENANCE) != 0;
}

static void apply_implicit_default(struct request *r) {
  if (arbiter_lowers_default(repl_config(request_node(r)->repl))) return;
  request_complete_concern(r, concern_implicit_default());
}

// Returns the limit of a request that is a part of a router's write but cannot have a write concern, or 0.
static int64_t limit_of_part(const struct request *r) {
  bson_t client;
  if (!r->has_shard_version) return 0;
  if (r->autocommit_given && doc_doc(r->body, "forClient", &client)) return doc_i64(&client, "wtimeout", 0);
  return doc_i64(r->body, FOR_WRITE_FIELD, 0);
}

void concern_limit_admit(struct request *r) {
  struct concern_state *state = operation_concern(r->op);
  if (r->conn && (state->limit_ms = limit_of_part(r))) return;
  int64_t limit_ms = concern_commit_limit_ms(concern_of(r));
  if (limit_ms) limit_ms = BSON_MAX(limit_ms, overlay_min_limit_ms(request_node(r)->repl));
  unsigned flags = r->command->flags;
  bool may_write = flags & CMD_WRITE || command_is(r->command, TRAIT_MAY_WRITE);
  // A transaction waits for its write concern only when it ends.
  if (!may_write || (r->autocommit_given && !(flags & CMD_ENDS_TRANSACTION))) return;
  // A nested command has no connection. It shares the state that its outermost command has set here.
  if (r->conn && has_client_concern(r)) {
    state->for_client = !(flags & CMD_INTERNAL);
    state->wants_no_majority = request_concern_is_weak(r);
    state->limit_ms = flags & CMD_WRITE ? limit_ms : 0;
  }
  // An aggregation gets the default write concern only through its nested writes.
  if (!state->for_client || !(flags & CMD_WRITE)) return;
  // If the outermost command has set no limit, the nested write's own write concern supplies it.
  if (!state->limit_ms) state->limit_ms = limit_ms;
  if (r->has_write_concern ? request_concern_is_partial(r) : !state->wants_no_majority) apply_implicit_default(r);
}

void concern_limit_finish(struct request *r, bson_t *reply, const struct error *err) {
  const struct concern_state *state = operation_concern(r->op);
  bool timed_out = err && err->code == ERR_WriteConcernFailed && state->limit_ms;
  if (!r->conn || (!timed_out && (err || !state->unconfirmed))) return;
  if (!timed_out && client_is_daemon(r)) BSON_APPEND_BOOL(reply, UNCONFIRMED_FIELD, true);
  // Drivers treat ok: 1 with a writeConcernError as an unknown outcome. A router needs the error itself, because it
  // records the outcome.
  if (timed_out && r->command->flags & CMD_ENDS_TRANSACTION && !client_is_daemon(r)) {
    bson_reinit(reply);
    reply_ok(reply);
  }
  if (!doc_has(reply, "writeConcernError"))
    concern_error_append_code(reply, concern_of(r), timed_out ? err->code : state->unconfirmed);
}

// Returns true if the error is reported as a writeConcernError. At a step-down, a retryable write fails instead, so
// that its router repeats it.
static bool is_concern_error(int32_t code, bool retryable) {
  return code == ERR_WriteConcernFailed || code == ERR_MaxTimeMSExpired ||
         (code == ERR_InterruptedDueToReplStateChange && !retryable);
}

bool node_commit_last(struct operation *op, struct write *w, bool retryable, struct error *err) {
  struct concern_state *state = operation_concern(op);
  if (!state->for_client) return write_commit(op, w, err);
  bool proposed;
  state->times_itself = true;
  bool applied = write_commit_within(op, w, state->limit_ms, &proposed, err);
  state->times_itself = false;
  if (applied || !proposed || !is_concern_error(err->code, retryable)) return applied;
  state->unconfirmed = err->code;
  return true;
}

static bool is_overdue(void *ctx, const struct operation *op) {
  const struct commit_stall *stall = ctx;
  const struct concern_state *state = operation_concern((struct operation *)op);
  if (op->parent || !state->limit_ms || state->times_itself || state->unconfirmed) return false;
  if (!op->waiting && !op->branches) return false; // it is still working, and may reach its last entry
  return stall->ms >= state->limit_ms && (clock_mono_us() - operation_started_us(op)) / 1000 >= state->limit_ms;
}

void concern_limit_tick(struct node *n, struct commit_stall *stall, int64_t period_ms) {
  commit_stall_advance(stall, n->repl, period_ms);
  if (stall->ms) operations_kill(n->loop, ERR_WriteConcernFailed, is_overdue, stall);
}
