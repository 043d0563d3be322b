// Keeps clients' writes from committing with the help of arbiters (rule U8 in overlay.h).
//
// An arbiter stores the log (members/arbiter.h), but MongoDB's arbiters do not. While too few other voters are healthy to
// satisfy w: "majority", the primary therefore withholds the publishable entries from the arbiters. Consensus releases
// them with any other entry.
#include "common/base/invariant.h"
#include "common/repl/members/arbiter.h"
#include "common/repl/overlay/internal.h"

static bool lacks_write_majority(const struct repl *r) {
  const struct members *m = consensus_members(r->consensus);
  int32_t healthy = 0;
  for (const struct member *c = m->list; c < m->list + m->n; c++) {
    if (c->role != ROLE_VOTER || arbiter_is_at(r, c->address)) continue;
    healthy += c->id == r->id || status_is_healthy(r, c->id);
  }
  return healthy < arbiter_count_votes(r).write_majority;
}

static bool may_withhold(const struct repl *r) {
  return r->members.has_arbiter && !r->publisher->waiters && !r->members.reconfiguring && repl_in_office(r) &&
         lacks_write_majority(r);
}

bool arbiters_withhold_next(struct repl *r) {
  if (!may_withhold(r)) return false;
  const struct members *m = consensus_members(r->consensus);
  uint64_t ids[CONSENSUS_MAX_MEMBERS];
  size_t n = 0;
  for (const struct member *c = m->list; c < m->list + m->n; c++)
    if (arbiter_is_at(r, c->address)) ids[n++] = c->id;
  consensus_withhold_next(r->consensus, ids, n);
  return true;
}

void arbiters_review(struct repl *r) {
  if (!may_withhold(r)) overlay_release(r);
}

void overlay_release(struct repl *r) {
  if (r->publisher && r->consensus) consensus_release(r->consensus);
}

void overlay_begin_wait(struct repl *r) {
  if (r->publisher) r->publisher->waiters++;
  overlay_release(r);
}

void overlay_end_wait(struct repl *r) {
  if (!r->publisher) return;
  INVARIANT(r->publisher->waiters > 0);
  r->publisher->waiters--;
}
