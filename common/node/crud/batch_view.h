// Chooses the data that a statement of a write batch reads. Outside a transaction, an attempt has one of three views:
//
// - The applied data.
// - An overlay, which adds the published entries under the parameter rollbacks (common/repl/overlay/overlay.h).
// - A speculative view, which adds the uncommitted changes of earlier statements and of other batches
//   (common/repl/writes/speculative_view.h).
//
// A speculative view lets statements that change the same document or key share a commit. Time series and system
// collections have none, and neither has a collection with a regular expression in a partial index, so such statements
// wait for a commit each.
//
// A transaction always reads its own snapshot. No function here yields, except batch_view_await().
#ifndef SHARDLET_NODE_BATCH_VIEW_H
#define SHARDLET_NODE_BATCH_VIEW_H

#include "common/base/error.h"

struct batch;

// These rules hold between two attempts, and batch_view_detach() checks them:
//
// - A transaction has no speculative view, and it waits for no unawaited proposal.
// - There is no overlay, and the batch's access refers to neither kind of view.
// - A speculative view has its arena.
// - If the overlay has changed too often during a statement, the batch no longer sees overlays.
struct batch_view {
  // The result of repl_newest_unawaited() when the command began, or 0 after batch_wait() (rule F1). An insert, or a change
  // of a document by its _id, need not wait for those proposals, because it would conflict with their locks. Such writes
  // thus keep reporting their results while a majority is missing, as they do in MongoDB.
  uint64_t unawaited_ts;
  bool sees_overlay;
  struct overlay *overlay;              // the overlay of the current attempt, or NULL; the batch's `plans` holds it
  int overlay_changes;                  // how often the current statement has started again because the overlay changed
  struct speculative_view *speculative; // lasts from one attempt to the next while it is current; may be NULL
  struct arena *arena;                  // holds `speculative`; NULL until it is needed
  // If this is set, the current statement waits for locks instead of building another speculative view, which might not
  // help either. A wait clears the flag, unless the statement may change many documents and would have to scan again.
  bool must_wait;
};

// Returns true if the attempt has not read the current overlay, has read an outdated speculative view, or lacks an entry
// on which the batch depends. The caller must then return STEP_WAIT (rules U2, W1 and W3).
bool batch_view_changed(const struct batch *b);
bool batch_speculation_is_outdated(const struct batch *b);
// Returns true if a statement that has met a lock should return STEP_WAIT to get a speculative view.
bool batch_wants_speculation(const struct batch *b);

// --- For the files in batch_internal.h ---

// Initializes b->view. The batch's request and transaction must be set.
void batch_view_begin(struct batch *b);
struct write *batch_begin_write(const struct batch *b); // Begins a write that sees the overlay if the batch does.
void batch_view_next_statement(struct batch *b);
// Chooses the view of an attempt, and puts it into b->access.
void batch_view_attach(struct batch *b);
// Returns true if an attempt has failed with `err` only because its view was outdated.
bool batch_view_explains(const struct batch *b, const struct error *err);
// Returns true if the attempt must be repeated because of its overlay. `outdated` is the result of batch_view_explains().
bool batch_view_lost_overlay(const struct batch *b, bool outdated);
// Ends an attempt, after its scans are closed. If it has lost its overlay, the caller must continue with batch_wait().
void batch_view_detach(struct batch *b, bool lost_overlay);
// Returns true if the statement can be evaluated again at once, on a new speculative view.
bool batch_view_speculate(struct batch *b);
// Waits for the proposals up to `unawaited_ts`, and for the entry on which the batch depends. May yield.
[[nodiscard]] bool batch_view_await(struct batch *b, struct error *err);

#endif
