// See distance.h.
#include "common/repl/distance.h"

#include <string.h>

#include "common/base/clock.h"
#include "common/net/remote/links.h"
#include "common/repl/consensus/transport.h"
#include "common/repl/repl_internal.h"
#include "common/service/faults/faults.h"

// A silent voter counts as the most distant one, so that a nearby voter's failure makes the majority distant.
int64_t distance_to_majority_ms(const struct repl *r) {
  if (!r->consensus || !link_longest_delay_ms()) return 0;
  const struct members *all = consensus_members(r->consensus);
  int64_t answers[CONSENSUS_MAX_MEMBERS], longest = 0;
  size_t n = 0, needed = members_voters(all) / 2;
  for (const struct member *m = all->list; m < all->list + all->n; m++) {
    if (m->role != ROLE_VOTER || m->id == r->id) continue;
    int64_t ms = link_delay_ms(m->address);
    longest = BSON_MAX(longest, ms);
    if (!status_is_healthy(r, m->id)) continue;
    size_t at = n++;
    for (; at && answers[at - 1] > ms; at--) answers[at] = answers[at - 1];
    answers[at] = ms;
  }
  if (!needed) return 0;
  return n >= needed ? answers[needed - 1] : longest;
}

// --- majority writes ---

bool distance_applies_promptly(const struct repl *r, const char *host) {
  return link_delay_ms(host) && repl_state(r) == MEMBER_SECONDARY && !r->delay.seconds && !r->pause.requested &&
         !repl_holds_changes(r) && !faults_lag_ms();
}

bool distance_will_apply(const struct repl *r, uint64_t id, uint64_t index) {
  const struct report *told = transport_report(r->transport, id);
  return told && told->prompt && index <= r->apply.index && consensus_match(r->consensus, id) >= index;
}

// --- the lease ---

static bool may_hold_lease(const struct repl *r) {
  return distance_to_majority_ms(r) && repl_is_primary(r) && !consensus_transferring(r->consensus) &&
         !consensus_members_pending(r->consensus);
}

// A voter rejects candidates for half of electionTimeoutMillis after a heartbeat, which may precede the roll call a little.
bool distance_has_lease(const struct repl *r) {
  if (!may_hold_lease(r)) return false;
  const struct members *all = consensus_members(r->consensus);
  int64_t oldest_ms = clock_mono_ms() - ((int64_t)r->election.timeout_ms / 2 - 2 * HEARTBEAT_MS);
  for (const struct lease_round *l = r->lease; l < r->lease + LEASE_ROUNDS; l++) {
    if (l->term != r->role.leading || l->begun_ms <= oldest_ms) continue;
    if (roll_call_confirms(&r->roll_call, all, r->id, l->term, l->round)) return true;
  }
  return false;
}

void distance_renew_lease(struct repl *r) {
  if (!may_hold_lease(r)) return distance_end_lease(r);
  struct roll_call_frame call = roll_call_begin(&r->roll_call, r->role.leading, loop_now_ms(r->loop));
  memmove(r->lease + 1, r->lease, (LEASE_ROUNDS - 1) * sizeof *r->lease);
  r->lease[0] = (struct lease_round){call.term, call.round, clock_mono_ms()};
  transport_call_roll(r->transport, consensus_members(r->consensus), &call);
}

void distance_end_lease(struct repl *r) {
  memset(r->lease, 0, sizeof r->lease);
}
