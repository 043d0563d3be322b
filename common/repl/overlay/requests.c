// Decides which requests see pending writes (rule U6), and when they may reply (rule U5). See overlay.h.
#include <string.h>

#include "common/base/invariant.h"
#include "common/base/tunables.h"
#include "common/bson/doc.h"
#include "common/net/loop/concern_state.h"
#include "common/net/loop/trace.h"
#include "common/net/remote/provenance.h"
#include "common/repl/distance.h"
#include "common/repl/members/arbiter.h"
#include "common/repl/overlay/internal.h"
#include "common/repl/writes/confirm.h"
#include "common/service/profiling/client.h"
#include "common/service/requests/concern_error.h"
#include "common/service/requests/request.h"

// --- the mark ---

void overlay_admit(const struct repl *r, const struct request *request) {
  unsigned flags = request->command->flags;
  if (!r->publisher || !request->conn || request->autocommit_given || flags & CMD_INTERNAL) return;
  if (flags & CMD_WRITE ? !command_is(request->command, TRAIT_WRITES_DOCUMENTS) : !(flags & CMD_READ)) return;
  operation_concern(request->op)->sees_pending =
      (!client_is_daemon(request) || client_has_mark(request)) && !doc_has(request->body, FOR_WRITE_FIELD);
}

bool overlay_serves(const struct request *request) {
  const struct concern_state *state = operation_concern(request->op);
  return state->sees_pending && (!state->reads_for_write || request->command->flags & CMD_WRITE);
}

// No client can depend on a hidden entry of this primary. A former primary lacks its successor's entries, so it covers
// only the times of its own.
bool overlay_covers_time(const struct repl *r, const struct request *request) {
  const struct publisher *s = r->publisher;
  if (!s || !s->last || !overlay_serves(request)) return false;
  if (request->read_level != LEVEL_LOCAL && request->read_level != LEVEL_AVAILABLE) return false;
  return request->after_cluster_time <= (repl_is_primary(r) ? r->clock->time : s->last->ts);
}

int64_t overlay_min_limit_ms(const struct repl *r) {
  return r->publisher ? 2 * tunables.overlay_stall_ms : 0;
}

// --- the write concern ---

// An aggregation without a write concern leaves the default to its nested writes.
static bool awaits_concern(const struct request *request) {
  if (request->command->flags & CMD_WRITE) return true;
  return request->has_write_concern && command_is(request->command, TRAIT_MAY_WRITE) &&
         command_writes_output(request->body);
}

// Returns true for w: 0 and w: 1. A member applies the implicit default only if that is "majority".
static bool needs_only_primary(const struct repl *r, const bson_t *concern) {
  bson_iter_t w;
  if (!concern) return arbiter_lowers_default(r->config);
  if (!strcmp(doc_str(concern, "provenance", ""), INTERNAL_PROVENANCE)) return false;
  if (!doc_get(concern, "w", &w)) return arbiter_lowers_default(r->config);
  return iter_is_number(&w) && iter_i64(&w) <= 1;
}

bool overlay_skips_majority(const struct repl *r, const struct request *request) {
  return overlay_serves(request) && distance_to_majority_ms(r) &&
         needs_only_primary(r, request->has_write_concern ? &request->write_concern : NULL);
}

[[nodiscard]] static bool stepped_down(struct error *err) {
  return error_set(err, ERR_InterruptedDueToReplStateChange, "Primary stepped down while waiting for replication");
}

// Waits until all published entries are applied, and for the write concern of the last one. They include the entries
// that the command has seen in `term`, unless that term has ended.
[[nodiscard]] static bool await_published(struct operation *op, struct repl *r, uint64_t term, const bson_t *concern,
                                          struct error *err) {
  const struct published *last = r->publisher->last;
  uint64_t index = last ? last->index : r->apply.index;
  if (r->role.leading != term) return stepped_down(err);
  // This wait comes first, because it decides whether the arbiters receive the entries.
  if (concern && !repl_wait_write_concern(op, r, index, concern, err)) return false;
  WAITING(op, replication, "a majority of the replica set to store the pending writes");
  for (;;) {
    if (r->role.leading != term || !repl_in_office(r)) return stepped_down(err);
    if (r->apply.index >= index) break;
    overlay_release(r);
    if (!event_wait(op, &r->progressed, err)) return false;
  }
  INVARIANT(!overlay_has_lost(r, term)); // rule U5
  return true;
}

[[nodiscard]] static bool confirm_primary(const struct request *request, struct repl *r, struct error *err) {
  return repl_confirm_unchanged(request, r, err) || (err->code == ERR_NotWritablePrimary && stepped_down(err));
}

void overlay_conclude(struct repl *r, struct request *request, bson_t *reply, const struct error *failure) {
  struct operation *op = request->op;
  struct concern_state *state = operation_concern(op);
  if ((!state->pending_term && !state->needs_barrier) || !request->command) return;
  const struct published *last = state->pending_term ? r->publisher->last : NULL;
  if (last) request->operation_time = BSON_MAX(request->operation_time, last->ts);
  if (!awaits_concern(request)) return;
  const bson_t *concern = request->has_write_concern ? &request->write_concern : NULL;
  bool needs_barrier = state->needs_barrier;
  state->needs_barrier = false;
  if (needs_only_primary(r, concern)) {
    struct trace *trace = operation_trace(op);
    if (trace && state->pending_term) trace->uncommitted = true;
    if (last && last->index > raft_log_durable(r->log)) raft_log_sync(op, r->log);
    return;
  }
  // Such a reply already states that the outcome is unknown.
  if (state->unconfirmed || doc_has(reply, "writeConcernError")) return;
  if (failure && (error_is_retriable(failure->code) || !op_check(op, NULL))) return;
  // The member's timer ends the following waits at this limit (common/node/concern_limit.h).
  if (!state->limit_ms) state->limit_ms = concern_commit_limit_ms(concern);
  struct error err;
  if ((!state->pending_term || await_published(op, r, state->pending_term, concern, &err)) &&
      (!needs_barrier || confirm_primary(request, r, &err)))
    return;
  if (err.code == ERR_WriteConcernFailed)
    concern_error_append_code(reply, concern, err.code);
  else
    concern_error_append(reply, concern, &err);
}
