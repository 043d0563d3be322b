// Decides whether this member stands for election, from its priority, replSetFreeze and replSetStepDown. A primary also
// transfers its leadership to a member with a higher priority or with free disk space.
//
// An ineligible member still votes. The Raft wrapper withholds its own vote requests, unless it has to act as a
// caretaker (consensus_filter.c). A primary that becomes ineligible first transfers its leadership.
#include <string.h>

#include "common/base/log.h"
#include "common/net/loop/period.h"
#include "common/net/loop/trace.h"
#include "common/net/remote/distance.h"
#include "common/net/remote/failover_time.h"
#include "common/net/remote/realistic.h"
#include "common/repl/caught_up.h"
#include "common/repl/distance.h"
#include "common/repl/full_disk.h"
#include "common/repl/members/arbiter.h"
#include "common/repl/members/region_tags.h"
#include "common/repl/repl_internal.h"
#include "common/service/faults/write_stall.h"
#include "common/repl/retire.h"
#include "common/repl/consensus/transport.h"
#include "common/service/faults/election_times.h"

enum {
  CHECK_MS = HISTORY_RUNNING_MS,
  DELAYED_RANK_MS = 200,     // separates the candidates after failoverTimeMillis, so that they do not split the vote
  MINORITY_CHECKS = 5,       // lets a member hear from the others after its start or a pause
  TAKEOVER_CHECKS = 5,       // a better primary must be available in this many consecutive checks
  PREFERENCE_MS = 200,       // a handover waits this long for a member of higher priority than one that has caught up
  HOLD_AFTER_MS = 1000,      // new writes wait if no successor has caught up after this time
  LAST_TRANSFER_MS = 1000,   // the time by which a running transfer can extend a step-down
  RETIRE_CATCH_UP_MS = 3000, // the wait for a successor's backlog at shutdown
  RETIRE_MS = 1500,          // for a transfer at shutdown, besides the time that a failed transfer takes
  RETIRE_LIMIT_MS = 6500,    // Docker kills a container ten seconds after SIGTERM
  NOTICE_MS = 500,           // lets the clients switch to the successor before their connections close
};

int64_t failover_duration_ms(const struct repl *r) {
  if (!failover_time_is_implied()) return failover_time_ms;
  return BSON_MAX(config_shown_election_timeout(r->config), (int64_t)r->election.timeout_ms);
}

// Returns the member's priority, or -1 if the configuration has no such member.
static double priority_of(const struct repl *r, const char *host) {
  struct config_member m;
  return config_find_member(r->config, host, &m) ? m.priority : -1;
}

static bool frozen(const struct repl *r) {
  return loop_now_ms(r->loop) < r->election.frozen_until;
}

const char *standing_obstacle(const struct repl *r) {
  if (frozen(r)) return "it is frozen by replSetFreeze or replSetStepDown";
  if (r->election.maintenance) return "it is in maintenance mode";
  if (r->role.leading && !r->shutdown.rejects_writes) return NULL;
  if (r->shutdown.retiring) return "it is shutting down";
  if (r->pause.requested) return "it is locked by fsync";
  return r->pause.disk_full ? INELIGIBLE_DISK_FULL : NULL;
}

// Returns true if this member leads and no voter has a priority. Only a primary can give the successor its vote.
static bool lacks_successor(const struct repl *r) {
  const struct members *m = consensus_members(r->consensus);
  for (const struct member *c = m->list; c < m->list + m->n; c++)
    if (c->role == ROLE_VOTER && priority_of(r, c->address) > 0) return false;
  return consensus_role(r->consensus) == CONSENSUS_LEADER;
}

void standing_update(struct repl *r) {
  if (!r->consensus) return;
  arbiter_follow_config(r);
  double priority = r->config ? priority_of(r, r->self) : 1;
  bool preferred = !r->members.arbiter && (priority > 0 || (priority == 0 && lacks_successor(r)));
  bool electable = preferred && !r->forced.left_behind && !r->forced.asking && !standing_obstacle(r) &&
                   !region_tags_defer_election(r),
       changed = electable != r->election.electable;
  r->members.removed = priority < 0 || r->forced.left_behind;
  r->election.electable = electable;
  write_blocks_note_ineligible(standing_obstacle(r));
  consensus_set_eligible(r->consensus, electable);
  int64_t silence_ms = BSON_MAX((int64_t)r->election.timeout_ms, failover_duration_ms(r));
  r->election.failover_ms = failover_duration_ms(r);
  r->election.silence_ms = (uint64_t)silence_ms;
  consensus_set_step_down_delay(r->consensus, (uint32_t)silence_ms);
  election_times_note(failover_duration_ms(r), silence_ms);
  if (failover_time_ms) {
    int64_t rank_ms = with_round_trips(DELAYED_RANK_MS, 1) * (int64_t)standing_rank(r, 0);
    consensus_set_failover_delay(r->consensus, (uint32_t)(failover_duration_ms(r) + rank_ms));
  }
  if (changed) transport_tell(r->transport, 0);
}

// Returns true if the member has recently reported that it stands for election.
static bool stands(const struct repl *r, uint64_t id) {
  const struct report *told = transport_report(r->transport, id);
  int64_t silent = loop_now_ms(r->loop) - transport_heard(r->transport, id);
  return told && told->electable && silent < (int64_t)r->election.timeout_ms / 2;
}

static bool would_take_over(const struct repl *r, uint64_t id) {
  return stands(r, id) && transport_is_connected(r->transport, id) &&
         transport_report(r->transport, id)->state == MEMBER_SECONDARY;
}

// The demands on a successor.
enum demand {
  ELECTABLE,
  UNHINDERED, // the member lacks neither space nor reachable voters, and its last takeover has not just failed
};

static bool meets(const struct repl *r, uint64_t id, enum demand demand) {
  const struct report *told = transport_report(r->transport, id);
  if (demand == ELECTABLE) return true;
  if (told->space < SPACE_FOR_TAKEOVER || told->in_minority) return false;
  return backoff_allows(&r->election.backoff, id, loop_now_ms(r->loop));
}

static bool is_ready(const struct repl *r, const struct member *successor) {
  return successor && is_caught_up(r, successor->id);
}

// Returns true if `a` is a better successor than `b`. The priority decides among members that have caught up, and the
// backlog decides among the others.
static bool is_better(const struct repl *r, const struct member *a, const struct member *b) {
  uint64_t applied_a = transport_report(r->transport, a->id)->applied,
           applied_b = transport_report(r->transport, b->id)->applied;
  if (applied_a != applied_b && !(is_ready(r, a) && is_ready(r, b))) return applied_a > applied_b;
  return priority_of(r, a->address) > priority_of(r, b->address);
}

// Returns the best voter that would take over, has stored the log up to `least` and has a priority above `above`, or NULL.
// That voter may not have caught up. Equal voters take turns, because a report may be out of date.
static const struct member *best_successor(const struct repl *r, uint64_t least, double above, enum demand demand) {
  const struct members *m = consensus_members(r->consensus);
  const struct member *best = NULL;
  for (size_t i = 0; i < m->n; i++) {
    const struct member *c = &m->list[(r->election.handovers + i) % m->n];
    if (c->id == r->id || c->role != ROLE_VOTER || consensus_match(r->consensus, c->id) < least ||
        !would_take_over(r, c->id))
      continue;
    if (meets(r, c->id, demand) && priority_of(r, c->address) > above && (!best || is_better(r, c, best))) best = c;
  }
  return best;
}

size_t standing_rank(const struct repl *r, uint64_t excluded) {
  const struct members *m = consensus_members(r->consensus);
  double own = priority_of(r, r->self);
  size_t rank = 0;
  for (size_t i = 0; i < m->n; i++) {
    const struct member *c = &m->list[i];
    if (c->id == r->id || c->id == excluded || c->role != ROLE_VOTER || !would_take_over(r, c->id)) continue;
    double priority = priority_of(r, c->address);
    rank += priority > own || (priority == own && c->id < r->id);
  }
  return rank;
}

// Returns the checks for which a member waits before it may take over for its priority. On MongoDB, that takes one
// election timeout, and one more for each member with a higher priority, even if that member is down.
static int64_t takeover_delay_checks(const struct repl *r, const struct member *successor) {
  if (!realistic_failures) return 0;
  const struct members *m = consensus_members(r->consensus);
  double priority = priority_of(r, successor->address);
  int64_t timeouts = 1;
  for (const struct member *c = m->list; c < m->list + m->n; c++) timeouts += priority_of(r, c->address) > priority;
  return timeouts * failover_duration_ms(r) / period_effective_ms(CHECK_MS);
}

// Transfers the leadership to a member that has space and has kept up for a while. That member needs a higher priority,
// unless it would accept writes for which this primary lacks the space. A paused primary keeps its role, because a
// successor would accept writes.
static void consider_takeover(struct repl *r) {
  bool for_space = full_disk_favors_transfer(r);
  double above = for_space ? 0 : priority_of(r, r->self);
  const struct member *m = repl_is_primary(r) && !r->pause.requested ? best_successor(r, 0, above, UNHINDERED) : NULL;
  int64_t delay = m && !for_space ? takeover_delay_checks(r, m) : 0, checks = r->election.takeover_checks + 1;
  // The member may catch up during its delay, so a backlog does not restart that.
  r->election.takeover_checks = (int)(is_ready(r, m) ? checks : BSON_MIN(checks, delay));
  if (r->election.takeover_checks < delay + TAKEOVER_CHECKS) return;
  r->election.takeover_checks = 0;
  backoff_note_transfer(&r->election.backoff, m->id, loop_now_ms(r->loop) + (int64_t)r->election.timeout_ms);
  if (for_space)
    log_warn("REPL", "Transferring leadership to a member with free disk space", "to:s", m->address);
  else
    log_info("REPL", "Transferring leadership to a member with a higher priority", "to:s", m->address);
  (void)consensus_transfer(r->consensus, drive_now(), m->id, for_space ? "disk_space" : "priority");
  drive_settle(r);
}

// Returns the successor for a leader that gives up its role, or NULL. The successor has stored the leader's data.
static const struct member *choose_successor(const struct repl *r) {
  const struct member *unhindered = best_successor(r, r->apply.index, 0, UNHINDERED),
                      *any = best_successor(r, r->apply.index, 0, ELECTABLE);
  return is_ready(r, unhindered) || (unhindered && !is_ready(r, any)) ? unhindered : any;
}

static void transfer_to(struct repl *r, const struct member *m, const char *reason) {
  if (!m || consensus_transferring(r->consensus)) return;
  r->election.handovers++;
  (void)consensus_transfer(r->consensus, drive_now(), m->id, reason);
  drive_settle(r);
}

static const char *transfer_reason(const struct repl *r) {
  if (r->shutdown.retiring) return "shutdown";
  if (r->members.removed) return "removed";
  if (r->pause.disk_full) return "disk_space";
  return frozen(r) ? "step_down" : NOTE_INELIGIBLE;
}

void standing_hand_over(struct repl *r) {
  transfer_to(r, choose_successor(r), transfer_reason(r));
}

// As in MongoDB, the member that initiates a set is expected to be its first primary. That member therefore has a short
// election timeout, and it stands as soon as the others can vote. This function restores the configured timeout.
void standing_founded(struct repl *r) {
  if (!r->election.founder) return;
  r->election.founder = false;
  consensus_set_election_timeout(r->consensus, (uint32_t)r->election.timeout_ms / 2);
}

// A voter with an outdated member list does not request this member's vote, although it may need this member's log.
// That voter need not be a secondary, because it cannot complete its recovery from a crash without a leader.
static void note_candidates(struct repl *r) {
  const struct members *m = consensus_members(r->consensus);
  for (const struct member *c = m->list; c < m->list + m->n; c++) {
    if (c->id == r->id || c->role != ROLE_VOTER || !stands(r, c->id)) continue;
    consensus_note_candidate(r->consensus, c->id);
    return;
  }
}

// Notes whether this member reaches too few voters for an election, and logs that once in each outage.
static void check_majority(struct repl *r) {
  struct repl_election *e = &r->election;
  const struct members *m = consensus_members(r->consensus);
  uint64_t leader = consensus_leader(r->consensus);
  int voters = 0, reachable = 0;
  for (const struct member *c = m->list; c < m->list + m->n; c++) {
    voters += c->role == ROLE_VOTER;
    reachable += c->role == ROLE_VOTER && (c->id == r->id || transport_reaches(r->transport, c->id));
  }
  e->in_minority = voters && 2 * reachable <= voters;
  if (leader) e->led_last = leader == r->id;
  if (r->members.removed || leader == r->id || (leader && status_is_healthy(r, leader))) {
    e->minority_checks = 0;
    return;
  }
  if (e->minority_checks == MINORITY_CHECKS) return;
  e->minority_checks = e->in_minority ? e->minority_checks + 1 : 0;
  if (e->minority_checks < MINORITY_CHECKS) return;
  log_warn("REPL",
           e->led_last ? "Stepped down as primary, and cannot reach a majority of the votes"
                       : "Cannot elect a primary, because this member cannot reach a majority of the votes",
           "reachableVotes:d neededVotes:d totalVotes:d", reachable, voters / 2 + 1, voters);
}

static void note_primary(struct repl *r) {
  uint64_t leader = consensus_leader(r->consensus);
  const struct report *told = transport_report(r->transport, leader);
  if (told && told->state == MEMBER_PRIMARY) backoff_note_primary(&r->election.backoff, leader);
}

static void standing_fiber(struct operation *op, void *arg) {
  struct repl *r = arg;
  while (op_sleep_periodic(op, CHECK_MS, NULL)) {
    repl_history_running(r, drive_now());
    note_primary(r);
    caught_up_tick(r);
    standing_update(r);
    check_majority(r);
    distance_renew_lease(r);
    if (!r->election.electable) note_candidates(r);
    if (consensus_caretaker(r->consensus) || (r->pause.disk_full && r->role.leading))
      standing_hand_over(r); // it was removed, has priority 0 now, has a full disk, or is only a caretaker
    else if (!consensus_alone(r->consensus))
      consider_takeover(r);
    drive_settle(r);
  }
  if (!r->shutdown.stopping) standing_start(r); // Restart the fiber if its operation was killed.
}

void standing_start(struct repl *r) {
  standing_update(r);
  (void)repl_job(r, "replStanding", standing_fiber, r);
}

bool repl_freeze(struct repl *r, int64_t seconds, struct error *err) {
  if (!r->consensus) return error_set(err, ERR_NotYetInitialized, "no replset config has been received");
  if (r->role.state == MEMBER_PRIMARY || r->role.leading)
    return error_set(err, ERR_NotSecondary, "Cannot freeze node when primary or running for election, state: Primary");
  r->election.frozen_until = seconds > 0 ? loop_now_ms(r->loop) + seconds * 1000 : 0;
  standing_update(r);
  drive_settle(r);
  return true;
}

// --- maintenance ---

bool repl_maintenance(struct repl *r, bool begin, struct error *err) {
  if (r->role.state == MEMBER_PRIMARY || r->role.leading)
    return error_set(err, ERR_NotSecondary, "primaries can't modify maintenance mode");
  if (!begin && !r->election.maintenance) return error_set(err, ERR_OperationFailed, "already out of maintenance mode");
  r->election.maintenance += begin ? 1 : -1;
  standing_update(r);
  drive_settle(r);
  return true;
}

// --- stepping up ---

bool repl_hand_over_to(struct repl *r, uint64_t id, struct error *err) {
  if (!repl_is_primary(r)) return error_set(err, ERR_NotWritablePrimary, "not primary");
  if (!is_caught_up(r, id)) return error_set(err, ERR_ExceededTimeLimit, "The member has not caught up");
  if (!consensus_transferring(r->consensus)) (void)consensus_transfer(r->consensus, drive_now(), id, "step_up");
  drive_settle(r);
  return true;
}

// Asks the primary to hand over. If no leader is known, starts an election at once. Returns false if this member has to
// catch up and ask again.
static bool ask_for_office(struct operation *op, struct repl *r) {
  if (!consensus_leader(r->consensus)) {
    consensus_leader_exited(r->consensus, drive_now(), 1);
    drive_settle(r);
  }
  const char *primary = status_primary(r);
  if (!primary || !strcmp(primary, r->self)) return true;
  bson_t *body = arena_bson(op->arena);
  const bson_t *reply;
  struct error err;
  BSON_APPEND_INT32(body, "_raftHandOver", 1);
  BSON_APPEND_INT64(body, "id", (int64_t)r->id);
  struct remote_command cmd = {.db = "admin", .body = body, .timeout_ms = (int64_t)r->election.timeout_ms};
  if (remote_call(op, r->remotes, arena_strdup(op->arena, primary), &cmd, &reply, &err)) return true;
  log_info("REPL", "The primary did not transfer its leadership", "error:e", &err);
  return err.code != ERR_ExceededTimeLimit;
}

[[nodiscard]] static bool step_up(struct operation *op, struct repl *r, struct error *err) {
  int64_t end = loop_now_ms(op->loop) + 2 * (int64_t)r->election.timeout_ms;
  bool timed_out = false;
  while (r->election.electable && r->role.state == MEMBER_SECONDARY && loop_now_ms(op->loop) < end &&
         !ask_for_office(op, r))
    if (!op_sleep(op, HEARTBEAT_MS, err)) return false;
  if (r->consensus) consensus_skip_failover_delay(r->consensus);
  while (!repl_is_primary(r) && r->election.electable && loop_now_ms(op->loop) < end)
    if (!event_wait_for(op, &r->progressed, HEARTBEAT_MS, &timed_out, err) && !timed_out) return false;
  return repl_is_primary(r) || error_set(err, ERR_CommandFailed, "Election failed.");
}

bool repl_step_up(struct operation *op, struct repl *r, struct error *err) {
  r->election.metrics.step_up_commands++;
  bool ok = step_up(op, r, err);
  r->election.metrics.step_up_commands--;
  return ok;
}

// --- stepping down ---

[[nodiscard]] static bool await_progress(struct operation *op, struct repl *r, struct error *err) {
  bool timed_out = false;
  return event_wait_for(op, &r->progressed, HEARTBEAT_MS, &timed_out, err) || timed_out;
}

// Returns true if a handover that has lasted for `waited_ms` should wait for a member that is catching up.
static bool expects_successor(const struct repl *r, int64_t waited_ms) {
  const struct member *m = choose_successor(r);
  if (!is_ready(r, m)) return best_successor(r, 0, 0, ELECTABLE) != NULL;
  return waited_ms < with_round_trips(PREFERENCE_MS, 1) && best_successor(r, 0, priority_of(r, m->address), UNHINDERED);
}

// Waits until a successor has caught up, but not beyond the loop time `end_ms`. Returns at once if no member would take
// over. A member with a steady lag catches up only when the writes stop, so a long wait holds them back.
[[nodiscard]] static bool await_catch_up(struct operation *op, struct repl *r, int64_t end_ms, struct error *err) {
  WAITING(op, replication, "a secondary to catch up");
  int64_t begun = loop_now_ms(op->loop);
  bool ok = true;
  for (int64_t now = begun; ok && r->role.leading && now < end_ms && expects_successor(r, now - begun);
       now = loop_now_ms(op->loop)) {
    r->catch_up.holds_writes |= now - begun >= HOLD_AFTER_MS;
    ok = await_progress(op, r, err);
  }
  if (r->catch_up.holds_writes) event_signal(&r->pause.resumed);
  r->catch_up.holds_writes = false;
  return ok;
}

[[nodiscard]] static bool hand_over(struct operation *op, struct repl *r, uint64_t term, int64_t within_ms,
                                    struct error *err) {
  int64_t end = loop_now_ms(op->loop) + within_ms;
  if (within_ms) caught_up_require_all(r);
  while (r->role.leading == term && loop_now_ms(op->loop) < end) {
    if (!consensus_transferring(r->consensus) && !await_catch_up(op, r, end, err)) return false;
    const struct member *m = choose_successor(r);
    if (r->role.leading == term && is_ready(r, m)) transfer_to(r, m, "step_down");
    if (!await_progress(op, r, err)) return false;
  }
  // The command should not fail while a transfer that began just before the end succeeds.
  while (within_ms && r->role.leading == term && consensus_transferring(r->consensus) &&
         loop_now_ms(op->loop) < end + LAST_TRANSFER_MS)
    if (!await_progress(op, r, err)) return false;
  return true;
}

bool repl_step_down(struct operation *op, struct repl *r, int64_t seconds, int64_t catch_up_seconds, bool force,
                    struct error *err) {
  if (!repl_is_primary(r)) return error_set(err, ERR_NotWritablePrimary, "not primary so can't step down");
  uint64_t term = r->role.leading;
  bool alone = consensus_alone(r->consensus);
  if (!alone && !hand_over(op, r, term, catch_up_seconds * 1000, err)) return false;
  if (r->role.leading == term && !force)
    return error_set(
        err, ERR_ExceededTimeLimit,
        "No electable secondaries caught up. Please use the replSetStepDown command with the argument {force: true} to "
        "force node to step down.");
  r->election.frozen_until = loop_now_ms(op->loop) + seconds * 1000;
  standing_update(r);
  if (consensus_caretaker(r->consensus)) standing_hand_over(r); // a forced step-down does not wait for the transfer
  drive_settle(r);
  return true;
}

// --- shutdown ---

static bool has_other_leader(const struct repl *r) {
  uint64_t leader = consensus_leader(r->consensus);
  return leader && leader != r->id;
}

static bool leads(const struct repl *r) {
  return r->consensus && consensus_role(r->consensus) == CONSENSUS_LEADER;
}

// Withdraws this member from elections. A primary then lets a successor catch up until the loop time `end_ms`.
static void begin_retirement(struct operation *op, struct repl *r, int64_t end_ms) {
  if (r->shutdown.retiring) return;
  r->shutdown.retiring = true;
  if (r->consensus) repl_history_add(r, &(struct consensus_note){"stopping"});
  standing_update(r);
  if (!r->role.leading) return;
  caught_up_require_all(r);
  // The member retires even if this wait is interrupted, because it only shortens the failover.
  (void)await_catch_up(op, r, end_ms, NULL);
}

static bool leads_others(const struct repl *r) {
  return leads(r) && consensus_members(r->consensus)->n > 1;
}

bool repl_await_successor(struct operation *op, struct repl *r, int64_t ms, struct error *err) {
  int64_t end = loop_now_ms(op->loop) + ms;
  if (repl_in_office(r)) caught_up_require_all(r);
  while (repl_in_office(r) && leads_others(r)) {
    if (!await_catch_up(op, r, end, err)) return false;
    if (is_ready(r, choose_successor(r))) return true;
    if (loop_now_ms(op->loop) >= end)
      return error_set(err, ERR_ExceededTimeLimit,
                       "No electable secondaries caught up. Use {force: true} to shut down without a successor.");
    if (!await_progress(op, r, err)) return false;
  }
  return true;
}

bool repl_withdraw(struct operation *op, struct repl *r, int64_t end_ms, bool votes) {
  begin_retirement(op, r, end_ms);
  r->shutdown.withholds_vote = !votes;
  while (leads_others(r) && loop_now_ms(op->loop) < end_ms) {
    r->shutdown.rejects_writes |= !best_successor(r, 0, 0, ELECTABLE);
    standing_update(r);
    standing_hand_over(r);
    drive_settle(r);
    if (!await_progress(op, r, NULL)) break;
  }
  standing_update(r);
  return !leads(r);
}

void repl_retire(struct operation *op, struct repl *r) {
  int64_t begun = loop_now_ms(op->loop);
  begin_retirement(op, r, begun + RETIRE_CATCH_UP_MS);
  if (!leads(r)) return;
  int64_t end =
      BSON_MIN(loop_now_ms(op->loop) + RETIRE_MS + (int64_t)r->election.timeout_ms / 2, begun + RETIRE_LIMIT_MS);
  // The election can need this member's vote, so the end of its leadership is not enough.
  while (!has_other_leader(r) && best_successor(r, 0, 0, ELECTABLE) && loop_now_ms(op->loop) < end) {
    if (consensus_role(r->consensus) == CONSENSUS_LEADER) standing_hand_over(r);
    if (!await_progress(op, r, NULL)) return;
    standing_update(r);
  }
  // Leave time for the replies to writes that clients have already sent. The Node.js driver does not retry a write
  // after a closed connection if its monitor has noticed the shutdown first.
  if (consensus_role(r->consensus) != CONSENSUS_LEADER) (void)op_sleep(op, NOTICE_MS, NULL);
}
