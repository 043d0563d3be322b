// Tracks proposals from their submission until they are applied or lost. See proposal.h.
#include "common/repl/writes/proposal.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/buf.h"
#include "common/base/invariant.h"
#include "common/base/tunables.h"

enum { PATIENCE_MS = 5000 };

void proposals_init(struct proposals *ps, struct cluster_clock *clock, uint64_t (*submit)(void *ctx, struct entry *e),
                    void *ctx) {
  *ps = (struct proposals){
      .refusal = ERR_NotWritablePrimary, .patience_ms = PATIENCE_MS, .clock = clock, .submit = submit, .ctx = ctx};
  ps->end = ps->unexamined = &ps->first;
  ps->deferred_end = &ps->deferred;
  lock_table_init(&ps->locks);
}

void proposals_free(struct proposals *ps) {
  lock_table_free(&ps->locks);
  free(ps->redirects.list);
}

struct proposal *proposal_new(uint64_t writer) {
  struct proposal *p = object_new(sizeof *p);
  p->refs = 1;
  p->owner.writer = writer;
  return p;
}

// Releases the locks of a proposal that is in no queue, or adds it with a new reference to the ended proposals.
static void release_locks(struct proposals *ps, struct proposal *p) {
  lock_release_some(&ps->locks, &p->owner, (size_t)tunables.released_locks);
  if (!p->owner.holds) return;
  // The holds of a published owner are only counted, so they would keep others out even after `ended`.
  if (ps->term || p->owner.published || !ps->start_release || (!ps->ended && !ps->start_release(ps->ctx))) {
    lock_release_all(&ps->locks, &p->owner);
    return;
  }
  p->owner.ended = true;
  p->refs++;
  p->next = ps->ended;
  ps->ended = p;
}

void proposal_unref(struct proposals *ps, struct proposal *p) {
  INVARIANT(p->refs > 0);
  if (--p->refs) return;
  INVARIANT(p->state != PROPOSAL_SENT && p->state != PROPOSAL_DEFERRED); // a queue has a reference
  release_locks(ps, p);
  if (!p->refs) free(p);
}

bool proposals_release_ended(struct proposals *ps) {
  struct proposal *p = ps->ended;
  if (!p) return false;
  lock_release_some(&ps->locks, &p->owner, (size_t)tunables.released_locks);
  if (p->owner.holds) return true;
  ps->ended = p->next;
  p->next = NULL;
  proposal_unref(ps, p);
  return ps->ended != NULL;
}

static void add_sent(struct proposals *ps, struct proposal *p, uint64_t index, uint64_t term) {
  INVARIANT(p->state == PROPOSAL_OPEN || p->state == PROPOSAL_DEFERRED);
  INVARIANT(!ps->first || (ps->first->index < index && ps->first->term == term)); // the end of a term empties the queue
  p->state = PROPOSAL_SENT;
  p->index = index;
  p->term = term;
  *ps->end = p;
  ps->end = &p->next;
}

static void add_deferred(struct proposals *ps, struct proposal *p, struct entry *e) {
  p->state = PROPOSAL_DEFERRED;
  p->index = ps->next_deferred++;
  p->entry = entry_ref(e);
  *ps->deferred_end = p;
  ps->deferred_end = &p->next;
}

static struct proposal *take_deferred(struct proposals *ps) {
  struct proposal *p = ps->deferred;
  ps->deferred = p->next;
  if (!ps->deferred) ps->deferred_end = &ps->deferred;
  p->next = NULL;
  entry_unref(p->entry);
  p->entry = NULL;
  return p;
}

static struct proposal *next_pending(const struct proposals *ps, const struct proposal *p) {
  struct proposal *next = p ? p->next : ps->first;
  return next || (p && p->state == PROPOSAL_DEFERRED) ? next : ps->deferred;
}

struct proposal *proposals_next_of(const struct proposals *ps, const struct proposal *p, const uint8_t collection[16]) {
  struct proposal *next = next_pending(ps, p);
  while (next && memcmp(next->collection, collection, sizeof next->collection)) next = next_pending(ps, next);
  return next;
}

void proposals_defer(struct proposals *ps, uint64_t last) {
  if (!ps->next_deferred) ps->next_deferred = last + 1;
}

bool proposals_resume(struct proposals *ps) {
  while (ps->deferred) {
    uint64_t index = ps->submit(ps->ctx, ps->deferred->entry);
    if (!index) return false;
    uint64_t term = ps->deferred->entry->term;
    add_sent(ps, take_deferred(ps), index, term);
  }
  ps->next_deferred = 0;
  return true;
}

bool proposal_send(struct proposals *ps, struct proposal *p, const bson_t *doc, uint64_t ts) {
  struct entry *e = entry_new(ENTRY_COMMAND, 0, bson_get_data(doc), doc->len);
  bool sent = proposal_send_entry(ps, p, e, ts);
  entry_unref(e);
  return sent;
}

bool proposal_send_entry(struct proposals *ps, struct proposal *p, struct entry *e, uint64_t ts) {
  INVARIANT(p->state == PROPOSAL_OPEN && (ps->next_deferred || !ps->deferred));
  uint64_t index = ps->next_deferred ? 0 : ps->submit(ps->ctx, e);
  if (index) add_sent(ps, p, index, e->term);
  if (ps->next_deferred) add_deferred(ps, p, e);
  if (p->state == PROPOSAL_OPEN) {
    lock_release_all(&ps->locks, &p->owner);
    return false;
  }
  p->ts = ts;
  p->bytes = e->len + p->stored_bytes;
  p->refs++;
  ps->bytes += p->bytes;
  return true;
}

// Frees the locks of a proposal that has left its queue, and wakes its writer.
static void finish(struct proposals *ps, struct proposal *p, enum proposal_state state, int32_t code) {
  INVARIANT(p->refs > 1 || !p->owner.holds || p->ts <= ps->unawaited_ts); // rule F1: it is awaited or marked
  ps->bytes -= p->bytes;
  p->state = state;
  p->lost_code = code;
  release_locks(ps, p);
  event_signal(&p->done);
  proposal_unref(ps, p);
}

static void finish_first(struct proposals *ps, enum proposal_state state, int32_t code) {
  struct proposal *p = ps->first;
  INVARIANT(p->state == PROPOSAL_SENT && ps->bytes >= p->bytes);
  ps->first = p->next;
  if (!ps->first) ps->end = &ps->first;
  if (ps->unexamined == &p->next) ps->unexamined = &ps->first;
  p->next = NULL;
  finish(ps, p, state, code);
}

void proposals_applied(struct proposals *ps, uint64_t index, uint64_t term) {
  bool any = false;
  for (; ps->first && ps->first->index <= index; any = true) {
    if (ps->first->term == term)
      finish_first(ps, PROPOSAL_APPLIED, 0);
    else
      finish_first(ps, PROPOSAL_LOST, ERR_InterruptedDueToReplStateChange);
  }
  if (any) event_signal(&ps->room);
}

bool proposals_release_some(struct proposals *ps, uint64_t index) {
  for (struct proposal *p = ps->first; p && p->index <= index; p = p->next) {
    if (!p->owner.holds) continue;
    lock_release_some(&ps->locks, &p->owner, (size_t)tunables.released_locks);
    return true;
  }
  return false;
}

void proposals_lose(struct proposals *ps, int32_t code) {
  while (ps->first) finish_first(ps, PROPOSAL_LOST, code);
  while (ps->deferred) finish(ps, take_deferred(ps), PROPOSAL_REFUSED, ps->refusal);
  INVARIANT(!ps->bytes);
  ps->next_deferred = 0;
  event_signal(&ps->room);
}

void proposal_mark_unawaited(struct proposals *ps, const struct proposal *p) {
  ps->unawaited_ts = BSON_MAX(ps->unawaited_ts, p->ts);
  if (!p->publishable) ps->hidden_ts = BSON_MAX(ps->hidden_ts, p->ts);
}
