// See dependencies.h.
#include "common/repl/writes/dependencies.h"

#include <string.h>

#include "common/net/loop/concern_state.h"
#include "common/net/loop/trace.h"
#include "common/repl/overlay/internal.h"
#include "common/repl/writes/write_internal.h"

void write_set_collection(struct write *w, const struct collection *c) {
  if (w->held) return;
  w->shares = collection_fits_shared_view(c);
  w->never_published = w->shares && c->traits->capped;
  if (!c || !memcmp(w->collection, c->uuid, sizeof w->collection)) return;
  memcpy(w->collection, c->uuid, sizeof w->collection);
  w->discards++; // a view of the previous collection is outdated
}

bool write_has_unapplied(const struct write *w) {
  return !write_is_empty(w) || w->last_index > w->repl->apply.index;
}

// --- the refused lock ---

bool write_is_refused(const struct write *w) {
  return w->refused != NULL;
}

bool write_blocks_itself(const struct write *w) {
  return w->refused && lock_has_writer(w->refused, w->writer);
}

bool write_may_pass(const struct write *w) {
  return w->shares && w->refused && lock_is_passable(w->refused, w->writer);
}

bool write_competes_for_key(const struct write *w) {
  return w->refused && lock_is_unique_key(w->refused) && !write_blocks_itself(w);
}

// --- dependencies ---

static bool is_settled(const struct write *w, const struct proposal *p) {
  return p->state == PROPOSAL_APPLIED || (p->state == PROPOSAL_SENT && p->owner.published && w->sees_overlay);
}

bool write_has_dependency(const struct write *w) {
  return w->dependency && !is_settled(w, w->dependency);
}

// A lost dependency stays, because no later entry can make up for it.
void write_depend_on(struct write *w, struct proposal *p) {
  struct proposal *old = w->dependency;
  if (old && (old->ts >= p->ts || (old->state != PROPOSAL_APPLIED && !proposal_is_pending(old)))) return;
  p->refs++;
  w->dependency = p;
  if (old) proposal_unref(w->ps, old);
}

void write_depend_on_pending(struct write *w) {
  struct proposal *newest = NULL;
  for (struct proposal *p = NULL; (p = proposals_next_of(w->ps, p, w->collection));)
    if (p->owner.writer != w->writer) newest = p;
  if (newest) write_depend_on(w, newest);
}

bool write_await_dependency(struct operation *op, struct write *w, struct error *err) {
  struct proposal *p = w->dependency;
  if (!p) return true;
  WAITING(op, replication, "a majority of the replica set to store an earlier write");
  while (!is_settled(w, p)) {
    if (!proposal_is_pending(p)) return error_set(err, w->ps->refusal, "not primary");
    if (p->owner.published) overlay_release(w->repl); // rule U8
    if (!event_wait(op, &p->done, err)) return false;
  }
  struct concern_state *state = operation_concern(op);
  if (p->state != PROPOSAL_APPLIED) concern_note_pending(state, p->term); // rule U5
  state->read_time = BSON_MAX(state->read_time, p->ts);
  w->dependency = NULL;
  proposal_unref(w->ps, p);
  return true;
}
