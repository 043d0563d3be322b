// See batch_view.h.
#include "common/node/crud/batch_view.h"

#include "common/base/invariant.h"
#include "common/node/crud/write_batch.h"
#include "common/node/internal.h"
#include "common/repl/overlay/overlay.h"
#include "common/repl/writes/own_view.h"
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
  return w;
}

void batch_view_next_statement(struct batch *b) {
  b->view.tried_own_view = false;
  b->view.overlay_changes = 0;
}

bool batch_view_await(struct batch *b, struct error *err) {
  struct batch_view *v = &b->view;
  if (!(v->sees_overlay ? repl_await_hidden : repl_await_proposals)(b->op, b->n->repl, v->unawaited_ts, err))
    return false;
  v->unawaited_ts = 0;
  return true;
}

// --- outdated views ---

static bool overlay_changed(const struct batch *b) {
  return b->view.sees_overlay && !overlay_is_current(b->n->repl, b->view.overlay);
}

bool batch_own_view_is_outdated(const struct batch *b) {
  return b->view.own_view && !own_view_is_current(b->view.own_view);
}

bool batch_view_changed(const struct batch *b) {
  return overlay_changed(b) || batch_own_view_is_outdated(b);
}

// The store's history can overflow while a statement holds an overlay, and a scan gives up an outdated own view.
bool batch_view_explains(const struct batch *b, const struct error *err) {
  return (b->view.overlay || b->view.own_view) && err->code == ERR_SnapshotTooOld;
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

// --- the own view ---

// A statement gets one attempt on the view, so it cannot start again without end.
static bool may_build_own_view(const struct batch *b) {
  return !b->transaction && !b->view.unawaited_ts && !b->view.tried_own_view;
}

bool batch_wants_own_view(const struct batch *b) {
  return may_build_own_view(b) && write_blocks_itself(b->w);
}

static void drop_own_view(struct batch_view *v) {
  v->own_view = NULL;
  arena_reset(v->own_arena);
}

bool batch_view_build_own(struct batch *b) {
  struct batch_view *v = &b->view;
  if (!may_build_own_view(b)) return false;
  v->tried_own_view = true;
  if (!v->own_arena) v->own_arena = arena_child(b->op->arena);
  v->own_view = own_view_build(v->own_arena, b->w);
  if (!v->own_view) drop_own_view(v);
  return v->own_view != NULL;
}

// --- attempts ---

// An overlay needs no own view, because a wait publishes the batch's changes at once.
void batch_view_attach(struct batch *b) {
  struct batch_view *v = &b->view;
  if (v->sees_overlay) v->overlay = node_attach_overlay(b->r, b->plans, b->access);
  if (v->own_view && (v->overlay || batch_own_view_is_outdated(b))) drop_own_view(v);
  v->tried_own_view |= v->own_view || v->overlay;
  if (!v->own_view) return;
  b->access->view = own_view_enter(v->own_view);
  b->access->kind = ACCESS_OVERLAY;
}

static void check_between_attempts(const struct batch *b) {
  const struct batch_view *v = &b->view;
  INVARIANT_SLOW(!b->transaction || (!v->own_view && !v->unawaited_ts));
  INVARIANT_SLOW(!v->overlay && b->access->kind != ACCESS_OVERLAY);
  INVARIANT_SLOW(!v->own_view || (v->own_arena && v->tried_own_view));
  INVARIANT_SLOW(v->overlay_changes < MAX_OVERLAYS || !v->sees_overlay);
}

void batch_view_detach(struct batch *b, bool lost_overlay) {
  struct batch_view *v = &b->view;
  INVARIANT_SLOW(!v->overlay || (v->sees_overlay && !v->own_view));
  if (v->own_view) own_view_leave(v->own_view);
  if (v->own_view || v->sees_overlay) {
    v->overlay = NULL;
    b->access->view = NULL;
    b->access->kind = ACCESS_CURRENT;
  }
  if (lost_overlay && ++v->overlay_changes == MAX_OVERLAYS) leave_overlay(b);
  check_between_attempts(b);
}
