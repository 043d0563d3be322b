// Roles: from raft's leader to MongoDB's primary, and back.
//
// A leader proposes an entry of its own first. When that is applied, so is everything that was committed before it: now
// statements can be evaluated, by the node's own recovery (hooks.stepping_up) first. Only after that the member calls
// itself primary. What was proposed and not applied when leadership is lost may or may not take effect.
#include "common/base/clock.h"
#include "common/base/log.h"
#include "common/repl/members/initial_sync.h"
#include "common/repl/repl_internal.h"
#include "common/repl/consensus/transport.h"

enum { RETRY_MS = 50 };

void roles_set_state(struct repl *r, enum member_state s) {
  if (r->state == s) return;
  enum member_state old = r->state;
  r->state = s;
  r->state_since_ms = clock_wall_ms();
  log_info("REPL", "Replica set state transition", "newState:s oldState:s term:l applied:l", member_state_name(s),
           member_state_name(old), (int64_t)(r->consensus ? consensus_term(r->consensus) : 0), (int64_t)r->applied);
  if (r->hooks.role_changed) r->hooks.role_changed(r->hooks.ctx, s, repl_term(r));
  event_signal(&r->progressed);
}

static void forget_replay(struct repl *r) {
  store_set_time(r->store, r->last.ts);
  store_replay_done(r->store);
  r->replay_target = 0;
}

// What a member is that does not lead. One that has a part of its set's data only is no secondary yet. A removed one
// learns it from the configuration: raft sends it nothing any more. One that was added is not in its own log's list of
// members before it has caught up.
static void set_idle_state(struct repl *r) {
  enum member_state s = MEMBER_SECONDARY;
  // After a clean end nothing is left to replay, and nothing may come for long.
  if (r->replay_target && r->applied >= r->replay_target) forget_replay(r);
  initial_sync_applied(r);
  if (r->removed)
    s = MEMBER_REMOVED;
  else if (!consensus_is_member(r->consensus) || initial_sync_under_way(r))
    s = MEMBER_STARTUP2;
  else if (r->replay_target || r->maintenance)
    s = MEMBER_RECOVERING;
  roles_set_state(r, s);
}

// --- stepping up ---

static void step_up(struct operation *op, void *arg) {
  struct repl *r = arg;
  uint64_t term = r->leading;
  struct error err = {0};
  bool ok = true;
  // A new set's first one, or one that was forced.
  if (config_is_unwritten(r, config_load(r, op->arena))) ok = config_write(op, r, r->config, &err);
  if (ok && r->leading == term && r->hooks.stepping_up) r->hooks.stepping_up(op, r->hooks.ctx);
  if (!ok && r->leading == term && !r->stopping) {
    log_warn("REPL", "Stepping up failed, trying again", "error:e", &err);
    (void)op_sleep(op, RETRY_MS, NULL);
  }
  r->stepping_up = NULL;
  if (ok && r->leading == term && op_check(op, &err))
    roles_set_state(r, MEMBER_PRIMARY);
  else if (!r->stopping)
    roles_applied(r);
}

static bool can_step_up(const struct repl *r) {
  return r->leading && r->first_of_term && r->applied >= r->first_of_term && !r->replay_target && !r->stepping_up &&
         !r->stopping && r->state != MEMBER_PRIMARY;
}

static void replay_done(struct repl *r) {
  forget_replay(r);
  if (!r->leading) set_idle_state(r);
}

void roles_applied(struct repl *r) {
  if (r->replay_target && r->applied >= r->replay_target) replay_done(r);
  if (!can_step_up(r)) return;
  if (r->proposals.term != r->leading) {
    store_reset_counters(r->store);
    r->proposals.term = r->leading;
  }
  r->stepping_up = repl_job(r, "stepUp", step_up, r);
}

static void begin_leading(struct repl *r, uint64_t term) {
  r->leading = term;
  r->first_of_term = 0;
  r->elected_ms = clock_wall_ms();
  log_info("REPL", "Election succeeded, assuming primary role", "term:l", (int64_t)term);
}

static void end_leading(struct repl *r) {
  copy_source_end_all(r);
  log_info("REPL", "Leadership ended", "term:l", (int64_t)r->leading);
  r->leading = r->first_of_term = 0;
  r->barrier_index = 0; // may never be applied: the next leader's log need not have it, nor be as long
  r->proposals.term = 0;
  r->proposals.refusal = ERR_NotWritablePrimary;
  proposals_lose(&r->proposals, ERR_InterruptedDueToReplStateChange);
  event_signal(&r->resumed); // who waits to write has to go elsewhere
  if (r->stepping_up) operation_kill(r->stepping_up, ERR_InterruptedDueToReplStateChange);
  set_idle_state(r);
}

// What this member asked of a leader that fell silent is asked of the next one: nobody else would end those calls.
static void give_up_silent(struct repl *r, uint64_t leader) {
  const struct member *m = leader ? members_find(consensus_members(r->consensus), leader) : NULL;
  int64_t heard = transport_heard(r->transport, leader);
  if (!m || !r->remotes || leader == r->id || loop_now_ms(r->loop) - heard < (int64_t)r->election_ms / 4) return;
  remotes_interrupt(r->remotes, m->address, true);
}

void roles_follow(struct repl *r) {
  uint64_t term = consensus_term(r->consensus), leader = consensus_leader(r->consensus);
  bool leads = consensus_role(r->consensus) == CONSENSUS_LEADER && !consensus_caretaker(r->consensus);
  if (r->leading && (!leads || r->leading != term)) end_leading(r);
  if (leads && !r->leading) begin_leading(r, term);
  if (r->leading && !r->first_of_term) r->first_of_term = waits_propose_noop(r);
  if (!r->leading) set_idle_state(r);
  if (leader != r->known_leader) {
    give_up_silent(r, r->known_leader);
    r->known_leader = leader;
    if (!r->leading) r->elected_ms = clock_wall_ms();
    standing_founded(r);
    initial_sync_leader_changed(r);
    event_signal(&r->progressed);
  }
}

// --- a process that stood still ---

static void dispel_doubt(struct operation *op, void *arg) {
  struct repl *r = arg;
  uint64_t term = r->leading, index = 0;
  bool waits = true, timed_out;
  while (waits && r->leading == term && (!index || repl_confirmed(r) < index)) {
    if (!index) index = waits_propose_barrier(r); // refused while leadership is handed over, which may fail
    waits = event_wait_for(op, &r->progressed, HEARTBEAT_MS, &timed_out, NULL) || timed_out;
  }
  // Killed by somebody: again. What is not primary any more has no doubts.
  r->doubtful = !waits && r->leading == term && repl_job(r, "replDoubt", dispel_doubt, r) != NULL;
  event_signal(&r->progressed);
}

// Somebody else may lead by now. This member is not primary to anyone before an entry that it proposes now is applied.
void roles_stood_still(struct repl *r, uint64_t ms) {
  if (!r->leading || r->doubtful || consensus_alone(r->consensus)) return;
  log_warn("REPL", "This process stood still; confirming that it leads still", "millis:l", (int64_t)ms);
  r->doubtful = repl_job(r, "replDoubt", dispel_doubt, r) != NULL;
}
