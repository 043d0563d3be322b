// See caught_up.h.
#include "common/repl/caught_up.h"

#include "common/net/remote/distance.h"
#include "common/repl/consensus/transport.h"
#include "common/repl/repl_internal.h"

enum { SAMPLE_MS = 400 }; // the required entry is between one and two of these periods old

bool is_caught_up(const struct repl *r, uint64_t id) {
  const struct report *told = transport_report(r->transport, id);
  return told && told->applied >= r->catch_up.required;
}

static void take_sample(struct repl *r) {
  r->catch_up.sample = consensus_commit(r->consensus);
  r->catch_up.sample_ms = loop_now_ms(r->loop);
}

// No-ops continue while a handover holds back the writes, and a member with a steady lag would never reach the last one.
void caught_up_tick(struct repl *r) {
  if (r->catch_up.holds_writes || loop_now_ms(r->loop) - r->catch_up.sample_ms < with_round_trips(SAMPLE_MS, 1)) return;
  r->catch_up.required = r->catch_up.sample;
  take_sample(r);
}

void caught_up_require_all(struct repl *r) {
  take_sample(r);
  r->catch_up.required = r->catch_up.sample;
  consensus_announce_commit(r->consensus, drive_now()); // the secondaries would otherwise wait for the next heartbeat
}
