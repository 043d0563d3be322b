// The transitions from Raft's leader to MongoDB's primary, and back.
//
// A new leader first proposes an entry of its own. When that entry is applied, so are all entries that were committed
// before it, and statements can be evaluated. The node's own recovery (hooks.stepping_up) runs first, and only then
// does the member report that it is primary. If it loses its leadership, its unapplied proposals may or may not take
// effect.
#include "common/base/clock.h"
#include "common/base/log.h"
#include "common/repl/members/initial_sync.h"
#include "common/repl/repl_internal.h"
#include "common/repl/consensus/transport.h"
#include "common/service/faults/write_stall.h"

enum { RETRY_MS = 50 };

void roles_set_state(struct repl *r, enum member_state s) {
  if (r->role.state == s) return;
  enum member_state old = r->role.state;
  r->role.state = s;
  r->role.state_since_ms = clock_wall_ms();
  log_info("REPL", "Replica set state transition", "newState:s oldState:s term:l applied:l", member_state_name(s),
           member_state_name(old), (int64_t)(r->consensus ? consensus_term(r->consensus) : 0), (int64_t)r->apply.index);
  if (s == MEMBER_PRIMARY) repl_history_add(r, &(struct consensus_note){"writable"});
  if (r->hooks.role_changed) r->hooks.role_changed(r->hooks.ctx, s, repl_term(r));
  event_signal(&r->progressed);
}

static void forget_replay(struct repl *r) {
  store_set_time(r->store, r->apply.last.ts);
  store_replay_done(r->store);
  r->apply.replay_target = 0;
}

// Sets the state of a member that does not lead. A member that has only a part of the set's data is not a secondary
// yet. A removed member learns of its removal from the configuration, because Raft no longer sends it anything. A new
// member is not in the member list of its own log until it has caught up.
static void set_idle_state(struct repl *r) {
  enum member_state s = MEMBER_SECONDARY;
  // End the replay here too, because after a clean shutdown no entry is replayed, and the next one may not arrive soon.
  if (r->apply.replay_target && r->apply.index >= r->apply.replay_target) forget_replay(r);
  initial_sync_applied(r);
  if (r->members.removed)
    s = MEMBER_REMOVED;
  else if (!consensus_is_member(r->consensus) || initial_sync_under_way(r))
    s = MEMBER_STARTUP2;
  else if (r->apply.replay_target || r->election.maintenance)
    s = MEMBER_RECOVERING;
  roles_set_state(r, s);
}

// --- stepping up ---

static void step_up(struct operation *op, void *arg) {
  struct repl *r = arg;
  uint64_t term = r->role.leading;
  struct error err = {0};
  bool ok = true;
  // Write the configuration if it is not stored as a document yet, as in a new set or after a forced reconfiguration.
  if (config_is_unwritten(r, config_load(r, op->arena))) ok = config_write(op, r, r->config, &err);
  if (ok && r->role.leading == term && r->hooks.stepping_up) r->hooks.stepping_up(op, r->hooks.ctx);
  if (!ok && r->role.leading == term && !r->shutdown.stopping) {
    log_warn("REPL", "Stepping up failed, trying again", "error:e", &err);
    (void)op_sleep(op, RETRY_MS, NULL);
  }
  r->role.stepping_up = NULL;
  if (ok && r->role.leading == term && op_check(op, &err))
    roles_set_state(r, MEMBER_PRIMARY);
  else if (!r->shutdown.stopping)
    roles_applied(r);
}

static bool can_step_up(const struct repl *r) {
  if (r->role.leading != consensus_term(r->consensus)) return false; // first_of_term may be another leader's index
  return r->role.leading && r->role.first_of_term && r->apply.index >= r->role.first_of_term &&
         !r->apply.replay_target && !r->role.stepping_up && !r->shutdown.stopping && r->role.state != MEMBER_PRIMARY;
}

static void replay_done(struct repl *r) {
  forget_replay(r);
  if (!r->role.leading) set_idle_state(r);
}

void roles_applied(struct repl *r) {
  if (r->apply.replay_target && r->apply.index >= r->apply.replay_target) replay_done(r);
  if (!can_step_up(r)) return;
  if (r->proposals.term != r->role.leading) {
    store_reset_counters(r->store);
    r->proposals.term = r->role.leading;
  }
  r->role.stepping_up = repl_job(r, "stepUp", step_up, r);
}

static void begin_leading(struct repl *r, uint64_t term) {
  r->role.leading = term;
  r->role.first_of_term = 0;
  r->role.elected_ms = clock_wall_ms();
  log_info("ELECTION", "Election succeeded, assuming primary role", "term:l", (int64_t)term);
  if (r->apply.replay_target > consensus_last(r->consensus))
    log_error("REPL", "This member cannot become primary, because its data files are ahead of its Raft log",
              "filesReach:l logEnds:l advice:s", (int64_t)r->apply.replay_target, (int64_t)consensus_last(r->consensus),
              "stop it, and restore its data directory from a backup or from another member of the former set");
}

// Raft notes only the end of a leadership, but a primary that becomes ineligible continues to lead as a caretaker.
static void record_demotion(struct repl *r, uint64_t term) {
  bson_t *fields = BCON_NEW("oldTerm", BCON_INT64((int64_t)term));
  repl_history_add(r, &(struct consensus_note){"stepped_down", .reason = NOTE_INELIGIBLE, .fields = fields});
  bson_destroy(fields);
}

static void end_leading(struct repl *r) {
  uint64_t term = r->role.leading;
  log_info("REPL", "Leadership ended", "term:l", (int64_t)term);
  r->role.leading = r->role.first_of_term = 0;
  if (consensus_caretaker(r->consensus) && consensus_term(r->consensus) == term) record_demotion(r, term);
  // The barrier may never be applied, because the next leader's log may lack it and may even end before its index.
  r->barriers.index = 0;
  r->proposals.term = 0;
  r->proposals.refusal = ERR_NotWritablePrimary;
  proposals_lose(&r->proposals, ERR_InterruptedDueToReplStateChange);
  event_signal(&r->pause.resumed); // Wake the waiting writes, so that they fail and are retried on the next primary.
  event_signal(write_stall_event());
  if (r->role.stepping_up) operation_kill(r->role.stepping_up, ERR_InterruptedDueToReplStateChange);
  set_idle_state(r);
}

// Interrupts this member's calls to a leader that has fallen silent, so that they can be sent to the next leader.
// Nothing else would end those calls.
static void give_up_silent(struct repl *r, uint64_t leader) {
  const struct member *m = leader ? members_find(consensus_members(r->consensus), leader) : NULL;
  int64_t heard = transport_heard(r->transport, leader);
  if (!m || !r->remotes || leader == r->id || loop_now_ms(r->loop) - heard < (int64_t)r->election.timeout_ms / 4)
    return;
  remotes_interrupt(r->remotes, m->address, true);
}

// Defers proposals during a leadership transfer, and submits them if the transfer has failed.
static void follow_transfer(struct repl *r) {
  if (consensus_transferring(r->consensus))
    proposals_defer(&r->proposals, consensus_last(r->consensus));
  else if (r->proposals.next_deferred && proposals_resume(&r->proposals))
    event_signal(&r->progressed);
}

void roles_follow(struct repl *r) {
  uint64_t term = consensus_term(r->consensus), leader = consensus_leader(r->consensus);
  bool leads = consensus_role(r->consensus) == CONSENSUS_LEADER && !consensus_caretaker(r->consensus);
  if (leader != r->id) copy_source_end_all(r);
  if (r->role.leading && (!leads || r->role.leading != term)) end_leading(r);
  if (leads && !r->role.leading) begin_leading(r, term);
  if (r->role.leading) follow_transfer(r);
  if (r->role.leading && !r->role.first_of_term) r->role.first_of_term = waits_propose_noop(r, false);
  if (!r->role.leading) set_idle_state(r);
  if (leader != r->role.known_leader) {
    give_up_silent(r, r->role.known_leader);
    r->role.known_leader = leader;
    if (!r->role.leading) r->role.elected_ms = clock_wall_ms();
    standing_founded(r);
    initial_sync_leader_changed(r);
    event_signal(&r->progressed);
  }
}

// --- confirming the leadership after a stall ---

static void dispel_doubt(struct operation *op, void *arg) {
  struct repl *r = arg;
  uint64_t term = r->role.leading, index = 0;
  bool waits = true, timed_out;
  while (waits && r->role.leading == term && (!index || repl_confirmed(r) < index)) {
    // A barrier is refused during a leadership transfer. The transfer may fail, so the loop tries again.
    if (!index) index = waits_propose_barrier(r);
    waits = event_wait_for(op, &r->progressed, HEARTBEAT_MS, &timed_out, NULL) || timed_out;
  }
  // Start again if this fiber was killed. A member that no longer leads has nothing to confirm.
  r->role.unconfirmed = !waits && r->role.leading == term && repl_job(r, "replDoubt", dispel_doubt, r) != NULL;
  event_signal(&r->progressed);
}

// Another member may have been elected during the stall. This member therefore does not report itself as primary until
// an entry that it proposes now has been applied.
void roles_stood_still(struct repl *r, uint64_t ms) {
  if (!r->role.leading || r->role.unconfirmed || consensus_alone(r->consensus)) return;
  log_warn("REPL", "Process was stalled; confirming that it is still primary", "millis:l", (int64_t)ms);
  r->role.unconfirmed = repl_job(r, "replDoubt", dispel_doubt, r) != NULL;
}
