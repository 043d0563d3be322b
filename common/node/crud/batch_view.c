// See batch_view.h.
#include "common/node/crud/batch_view.h"

#include "common/base/invariant.h"
#include "common/node/crud/write_batch.h"
#include "common/node/internal.h"
#include "common/repl/overlay/overlay.h"
#include "common/repl/writes/dependencies.h"
#include "common/repl/writes/limited.h"
#include "common/repl/writes/speculative_view.h"
#include "common/repl/writes/unawaited.h"

enum { MAX_OVERLAYS = 4 }; // how often the overlay may change during one statement; see leave_overlay()

void batch_view_begin(struct batch *b) {
  struct batch_view *v = &b->view;
  *v = (struct batch_view){.sees_overlay = overlay_serves(b->r)};
  if (!b->transaction) v->unawaited_ts = (v->sees_overlay ? repl_newest_hidden : repl_newest_unawaited)(b->n->repl);
}

struct write *batch_begin_write(const struct batch *b) {
  struct write *w = write_begin(b->op, b->n->repl);
  write_sees_overlay(w, b->view.sees_overlay);
  if (overlay_skips_majority(b->n->repl, b->r)) write_skips_majority(w);
  return w;
}

void batch_view_next_statement(struct batch *b) {
  b->view.must_wait = false;
  b->view.overlay_changes = 0;
}

bool batch_view_await(struct batch *b, struct error *err) {
  struct batch_view *v = &b->view;
  if (!(v->sees_overlay ? repl_await_hidden : repl_await_proposals)(b->op, b->n->repl, v->unawaited_ts, err))
    return false;
  v->unawaited_ts = 0;
  return write_await_dependency(b->op, b->w, err);
}

// --- outdated views ---

static bool overlay_changed(const struct batch *b) {
  return b->view.sees_overlay && !overlay_is_current(b->n->repl, b->view.overlay);
}

bool batch_speculation_is_outdated(const struct batch *b) {
  return b->view.speculative && !speculative_view_is_current(b->view.speculative);
}

bool batch_view_changed(const struct batch *b) {
  bool lacks_dependency = !b->view.speculative && write_has_dependency(b->w); // rule W3
  return overlay_changed(b) || batch_speculation_is_outdated(b) || lacks_dependency;
}

// The store's history can overflow while a statement holds an overlay, and a scan gives up an outdated speculative view.
bool batch_view_explains(const struct batch *b, const struct error *err) {
  return (b->view.overlay || b->view.speculative) && err->code == ERR_SnapshotTooOld;
}

bool batch_view_lost_overlay(const struct batch *b, bool outdated) {
  return (outdated && b->view.overlay) || overlay_changed(b);
}

// If a slow set alternates between stalls and commits, a long scan could start again without end. Such a set still
// commits, so the rest of the batch can wait for the locks instead.
static void leave_overlay(struct batch *b) {
  b->view.sees_overlay = false;
  write_sees_overlay(b->w, false);
  b->view.unawaited_ts = repl_newest_unawaited(b->n->repl);
}

// --- the speculative view ---

static bool may_speculate(const struct batch *b) {
  return !b->transaction && !b->view.unawaited_ts && !b->view.must_wait;
}

bool batch_wants_speculation(const struct batch *b) {
  return may_speculate(b) && (write_may_pass(b->w) || (!b->view.speculative && write_blocks_itself(b->w)));
}

// Returns true if a new view would show changes that the last attempt has lacked.
static bool lacks_changes(const struct batch *b) {
  const struct speculative_view *v = b->view.speculative;
  if (write_may_pass(b->w)) return true;
  if (v && speculative_view_is_current(v)) return write_has_dependency(b->w) && !speculative_view_is_complete(v);
  return write_has_unapplied(b->w) || write_has_dependency(b->w);
}

static void drop_speculative(struct batch_view *v) {
  v->speculative = NULL;
  arena_reset(v->arena);
}

bool batch_view_speculate(struct batch *b) {
  struct batch_view *v = &b->view;
  if (!may_speculate(b) || !lacks_changes(b)) return false;
  v->must_wait = true;
  if (!v->arena) v->arena = arena_child(b->op->arena);
  drop_speculative(v);
  v->speculative = speculative_view_build(v->arena, b->w);
  if (!v->speculative) drop_speculative(v);
  return v->speculative != NULL;
}

// --- attempts ---

// An overlay needs no speculative view, because a wait publishes the batch's changes at once.
void batch_view_attach(struct batch *b) {
  struct batch_view *v = &b->view;
  if (v->sees_overlay) v->overlay = node_attach_overlay(b->r, b->plans, b->access);
  if (v->speculative && (v->overlay || batch_speculation_is_outdated(b))) drop_speculative(v);
  v->must_wait |= v->overlay != NULL;
  if (!v->speculative) return;
  b->access->view = speculative_view_enter(v->speculative);
  b->access->kind = ACCESS_OVERLAY;
}

static void check_between_attempts(const struct batch *b) {
  const struct batch_view *v = &b->view;
  INVARIANT_SLOW(!b->transaction || (!v->speculative && !v->unawaited_ts));
  INVARIANT_SLOW(!v->overlay && b->access->kind != ACCESS_OVERLAY);
  INVARIANT_SLOW(!v->speculative || v->arena);
  INVARIANT_SLOW(v->overlay_changes < MAX_OVERLAYS || !v->sees_overlay);
}

void batch_view_detach(struct batch *b, bool lost_overlay) {
  struct batch_view *v = &b->view;
  INVARIANT_SLOW(!v->overlay || (v->sees_overlay && !v->speculative));
  if (v->speculative) speculative_view_leave(v->speculative);
  if (v->speculative || v->sees_overlay) {
    v->overlay = NULL;
    b->access->view = NULL;
    b->access->kind = ACCESS_CURRENT;
  }
  if (lost_overlay && ++v->overlay_changes == MAX_OVERLAYS) leave_overlay(b);
  check_between_attempts(b);
}
