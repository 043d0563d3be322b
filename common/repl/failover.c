// Fast failover after the primary's process has exited.
//
// When a process exits, the kernel closes its connections and refuses new ones. A follower that observes both does not
// wait for the election timeout. A closed connection alone proves nothing, because a proxy or a firewall can cause it.
// A paused or disconnected primary refuses no connections, so it is replaced only after the timeout.
//
// The election still starts with a pre-vote, and a member that believes in the primary rejects a pre-vote. So the
// primary is replaced only if a majority has seen it exit.
#include "common/base/log.h"
#include "common/net/remote/distance.h"
#include "common/net/remote/failover_time.h"
#include "common/repl/distance.h"
#include "common/repl/repl_internal.h"

enum {
  // An exiting process may close its listening socket after its connections, so the first probe can still succeed.
  PROBES = 5,
  PROBE_PAUSE_MS = 20,
  PROBE_TIMEOUT_MS = 200,
  FIRST_DELAY_MS = 30, // lets the other followers notice the exit before they are asked for pre-votes
  RANK_DELAY_MS = 100, // separates the candidates, so that they do not split the vote
};

static bool follows(const struct repl *r, uint64_t leader, uint64_t term) {
  return consensus_leader(r->consensus) == leader && consensus_term(r->consensus) == term;
}

static void record_duration(struct repl *r, const char *kind, const char *host, const char *field, uint64_t ms) {
  bson_t *fields = BCON_NEW(BCON_UTF8(field), BCON_INT64((int64_t)ms));
  repl_history_add(r, &(struct consensus_note){kind, host, .fields = fields});
  bson_destroy(fields);
}

static void stand_early(struct repl *r, uint64_t leader, const char *host) {
  size_t delay_ms = FIRST_DELAY_MS + (size_t)with_round_trips(RANK_DELAY_MS, 1) * standing_rank(r, leader);
  if (failover_time_ms)
    log_info("REPL", "The primary refuses connections; delaying the election", "host:s failoverTimeMillis:l", host,
             failover_duration_ms(r));
  else
    log_info("REPL", "The primary refuses connections; starting an election early", "host:s delayMillis:l", host,
             (int64_t)delay_ms);
  consensus_leader_exited(r->consensus, drive_now(), (uint32_t)delay_ms);
  record_duration(r, "connection_refused", host, "delayMs", consensus_election_delay_ms(r->consensus, drive_now()));
  drive_settle(r);
}

static void probe_leader(struct operation *op, void *arg) {
  struct repl *r = arg;
  uint64_t leader = consensus_leader(r->consensus), term = consensus_term(r->consensus);
  const struct member *m = leader != r->id ? members_find(consensus_members(r->consensus), leader) : NULL;
  const char *host = m ? arena_strdup(op->arena, m->address) : NULL;
  bool refused = false;
  for (int i = 0; host && !refused && i < PROBES && follows(r, leader, term); i++) {
    if (i > 0 && !op_sleep(op, PROBE_PAUSE_MS, NULL)) break;
    refused = remote_is_refused(op, r->remotes, host, with_round_trips(PROBE_TIMEOUT_MS, 1));
  }
  r->election.probing = false;
  if (!host || r->shutdown.stopping || !follows(r, leader, term)) return;
  if (refused)
    stand_early(r, leader, host);
  else
    repl_history_add(r, &(struct consensus_note){"connection_not_refused", host});
}

void failover_connection_closed(struct repl *r, uint64_t id) {
  distance_end_lease(r);
  if (!r->consensus || !r->remotes || r->election.probing || id != consensus_leader(r->consensus)) return;
  const struct member *m = members_find(consensus_members(r->consensus), id);
  if (m)
    record_duration(r, "connection_closed", m->address, "silenceMs", consensus_silence_ms(r->consensus, drive_now()));
  r->election.probing = repl_job(r, "replProbe", probe_leader, r) != NULL;
}
