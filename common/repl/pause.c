// See pause.h.
#include "common/repl/pause.h"

#include "common/base/clock.h"
#include "common/net/loop/trace.h"
#include "common/repl/overlay/hooks.h"
#include "common/repl/repl_internal.h"
#include "common/repl/stall.h"
#include "common/store/files/freeze.h"

[[nodiscard]] static bool await_end_of_pause(struct operation *op, struct repl *r, struct error *err) {
  for (uint64_t term = r->role.leading; r->pause.requested || (r->pause.disk_full && term);) {
    WAITING(op, fsyncLock, r->pause.requested ? "fsyncUnlock" : "free disk space");
    if (!r->pause.requested) waiting.kind = WAITS_diskSpace;
    if (!event_wait(op, &r->pause.resumed, err)) return false;
    if (term && r->role.leading != term)
      return error_set(err, ERR_InterruptedDueToReplStateChange, "this member stepped down while its writes waited");
  }
  return true;
}

// After a successful handover, the caller finds that this member is not primary, so its write can be retried elsewhere.
[[nodiscard]] static bool await_handover(struct operation *op, struct repl *r, struct error *err) {
  WAITING(op, primary, "a secondary to catch up and take over");
  while (r->catch_up.holds_writes)
    if (!event_wait(op, &r->pause.resumed, err)) return false;
  return true;
}

bool repl_await_resume(struct operation *op, struct repl *r, struct error *err) {
  do {
    if (!await_handover(op, r, err) || !repl_await_stall(op, r, err) || !await_end_of_pause(op, r, err)) return false;
  } while (repl_is_stalled(r));
  return true;
}

// Waits until a leader has applied the writes that it has already proposed, so that they get their replies first.
[[nodiscard]] static bool drain(struct operation *op, struct repl *r, struct error *err) {
  overlay_release(r);
  for (uint64_t last = consensus_last(r->consensus); r->role.leading && r->apply.index < last;)
    if (!event_wait(op, &r->progressed, err)) return false;
  return true;
}

// The first write after a checkpoint restarts the WAL, which must not happen in the middle of a copy. This function
// therefore stops the checkpoints and makes that write itself.
static void keep_log(struct operation *op, struct repl *r) {
  bson_t *note = arena_bson(op->arena);
  BSON_APPEND_INT64(note, "micros", clock_mono_us());
  raft_log_defer_checkpoints(r->log, true);
  raft_log_note(r->log, "paused", note, NULL, NULL);
  raft_log_sync(op, r->log);
}

static void end_pause(struct repl *r) {
  r->pause.requested = r->pause.held = false;
  standing_update(r);
  event_signal(&r->pause.resumed);
}

bool repl_pause(struct operation *op, struct repl *r, struct error *err) {
  if (!await_end_of_pause(op, r, err)) return false;
  if (r->role.state != MEMBER_PRIMARY && r->role.state != MEMBER_SECONDARY)
    return error_set(err, ERR_NotPrimaryOrSecondary, "this member is %s", member_state_name(r->role.state));
  r->pause.requested = true;
  r->pause.as_primary = r->role.state == MEMBER_PRIMARY;
  standing_update(r);
  r->pause.held = drain(op, r, err);
  if (!r->pause.held || !store_freeze(op, r->store, err)) {
    end_pause(r);
    return false;
  }
  keep_log(op, r);
  return true;
}

void repl_resume(struct repl *r) {
  raft_log_defer_checkpoints(r->log, false);
  store_thaw(r->store);
  end_pause(r);
}

bool repl_paused_in_office(const struct repl *r) {
  return r->pause.requested && r->pause.as_primary;
}
