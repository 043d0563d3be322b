// Forced reconfiguration, which lets the survivors of a set continue after the permanent loss of its majority.
//
// On a member without a primary, replSetReconfig with force takes these steps:
//
// 1. It ensures that no member leads. If this member knows of a primary, or hears from one within two election
//    timeouts, it forwards the command to that primary.
// 2. It queries the members of the new configuration that reply, and forwards the command to the one with the newest
//    log. The only lost entries are then those that no survivor has. That member compares the logs again, and it
//    suspends the others meanwhile, so that they cannot elect a primary whose writes the recovery would discard.
// 3. That member becomes the only voter (consensus_force()), and its whole log is committed. One write to its log
//    stores this change, the new configuration and the set's new id.
// 4. Each other member joins if its committed entries are a prefix of that log. It adopts the new id, and gets its vote
//    like any new member. It does not stand for election until its log has the new member list.
//
// The id (settings.replicaSetId) keeps the lost members out if they return, because members with different ids do not
// communicate. Each member asks the others whether they have continued without it, before it first stands for election
// and then periodically (removal.c). A returning majority thus learns of the recovery if it can reach a survivor.
#include <string.h>

#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/net/remote/failover_time.h"
#include "common/repl/members/addresses.h"
#include "common/repl/members/initial_sync.h"
#include "common/repl/repl_internal.h"
#include "common/repl/consensus/transport.h"

enum {
  ASK_MS = 3000,
  PASS_ON_MS = 120000,
  LOOK_MS = 100,
  SUSPEND_MS = 10000, // half of it is for the comparison, and the rest for telling the survivors
  // The increase of the term. It exceeds the number of elections that returning members can hold before they learn of
  // the recovery.
  FORCED_TERMS = 1000,
};

struct position { // the index and term of an entry
  uint64_t index, term;
};

struct survivor {
  const char *host;
  uint64_t id;
  struct position last, commit;
  uint64_t term;
  bool can_lead; // the new configuration lets it become primary
  bool hindered; // it has a standing_obstacle()
};

// --- the logs of the survivors ---

static void append_position(bson_t *to, const char *name, uint64_t index, uint64_t term) {
  BCON_APPEND(to, BCON_UTF8(name), "{", "index", BCON_INT64((int64_t)index), "term", BCON_INT64((int64_t)term), "}");
}

static struct position take_position(const bson_t *from, const char *name) {
  bson_t sub;
  if (!doc_doc(from, name, &sub)) return (struct position){0};
  return (struct position){(uint64_t)doc_i64(&sub, "index", 0), (uint64_t)doc_i64(&sub, "term", 0)};
}

// Returns the highest index that this member knows to be committed. After a start, its data files can have entries that
// Raft has not reported as committed yet.
static uint64_t known_commit(const struct repl *r) {
  uint64_t commit = consensus_commit(r->consensus);
  return commit > r->apply.replay_target ? commit : r->apply.replay_target;
}

// libraft elects the only voter without any message, so nothing can keep that member from leading its own list.
static bool is_only_voter(const struct repl *r) {
  const struct members *members = consensus_members(r->consensus);
  const struct member *self = members_find(members, r->id);
  return self && self->role == ROLE_VOTER && members_voters(members) == 1;
}

// Returns the address of the leader that this member follows, or NULL. libraft lets a non-voter keep a silent leader
// forever, so the time of the leader's last message decides.
static const char *active_leader(const struct repl *r) {
  const char *primary = status_primary(r);
  bool recent = loop_now_ms(r->loop) - r->role.led_ms < (int64_t)r->election.timeout_ms / 2;
  return recent && primary && strcmp(primary, r->self) != 0 ? primary : NULL;
}

// Returns the Raft id of a running leader, which can be this member, or 0.
static uint64_t running_leader(const struct repl *r) {
  if (consensus_role(r->consensus) == CONSENSUS_LEADER || is_only_voter(r)) return r->id;
  return active_leader(r) ? consensus_leader(r->consensus) : 0;
}

void repl_suspend(struct repl *r) {
  if (r->consensus && !running_leader(r)) r->forced.suspended_until = loop_now_ms(r->loop) + SUSPEND_MS;
}

void survivors_describe(const struct repl *r, bson_t *reply) {
  const struct consensus *c = r->consensus;
  uint64_t last = consensus_last(c), commit = known_commit(r);
  append_position(reply, "last", last, consensus_term_of(c, last));
  append_position(reply, "commit", commit, consensus_term_of(c, commit));
  BSON_APPEND_INT64(reply, "term", (int64_t)consensus_term(c));
  if (r->forced.has_former) BSON_APPEND_OID(reply, "formerId", &r->forced.former);
  BSON_APPEND_INT64(reply, "leader", (int64_t)running_leader(r));
  if (is_only_voter(r)) BSON_APPEND_BOOL(reply, "onlyVoter", true);
  if (standing_obstacle(r)) BSON_APPEND_BOOL(reply, "hindered", true);
  if (r->forced.comparing) BSON_APPEND_BOOL(reply, "comparing", true);
}

// Returns true if another member's committed entries are a prefix of this member's log, or if they end so early that
// the member will need an initial sync anyway.
static bool is_part(const struct repl *r, const struct position *commit) {
  uint64_t term = consensus_term_of(r->consensus, commit->index);
  return commit->index <= consensus_last(r->consensus) && (!term || term == commit->term);
}

bool survivors_may_join(const struct repl *r, const bson_t *told) {
  bson_oid_t id;
  struct position commit = take_position(told, "commit");
  return r->forced.has_former && doc_oid(told, "replicaSetId", &id) && bson_oid_equal(&id, &r->forced.former) &&
         is_part(r, &commit) && !doc_bool(told, "onlyVoter", false);
}

bool survivors_left_behind(const struct repl *r, const bson_t *told) {
  bson_oid_t own, former;
  return config_set_id(r->config, &own) && doc_oid(told, "formerId", &former) && bson_oid_equal(&own, &former);
}

[[nodiscard]] static bool ask(struct operation *op, struct repl *r, const char *host, bool suspend,
                              const bson_t **reply, struct error *err) {
  bson_t *body = doc_of_int32(op->arena, "_isSelf", 1);
  if (suspend) BSON_APPEND_BOOL(body, "suspend", true);
  struct remote_command cmd = {.db = "admin", .body = body, .timeout_ms = ASK_MS};
  return remote_call(op, r->remotes, host, &cmd, reply, err);
}

// Rejects a host whose data cannot be compared with this member's. A recovery would discard its writes unnoticed.
[[nodiscard]] static bool check_lineage(const struct repl *r, const char *host, const bson_t *reply,
                                        struct error *err) {
  bson_oid_t own, id;
  if (!config_set_id(r->config, &own) || !doc_oid(reply, "replicaSetId", &id) || bson_oid_equal(&own, &id)) return true;
  if (survivors_left_behind(r, reply))
    return error_set(err, ERR_NewReplicaSetConfigurationIncompatible,
                     "%s has a later forced configuration than %s. Run the command on %s", host, r->self, host);
  return error_set(err, ERR_NewReplicaSetConfigurationIncompatible,
                   "%s and %s have the data of different replica sets or forced configurations. Run the command on the "
                   "member whose data you want to keep, and omit the other member",
                   r->self, host);
}

// Fills `out` from the reply to _isSelf of a host with data. Fails if a recovery could discard that host's writes.
[[nodiscard]] static bool read_survivor(const struct repl *r, const char *host, const bson_t *reply,
                                        struct survivor *out, struct error *err) {
  if (!check_lineage(r, host, reply, err)) return false;
  // Two survivors with equal logs would each choose themselves, and the set would split.
  if (doc_bool(reply, "comparing", false))
    return error_set(err, ERR_ConfigurationInProgress, "%s is also forcing a configuration", host);
  uint64_t leader = (uint64_t)doc_i64(reply, "leader", 0);
  if (leader && leader != r->id)
    return error_set(err, ERR_ConfigurationInProgress, "%s has a primary that does not reach %s. Run the command on %s",
                     host, r->self, host);
  // The survivor may have joined or been repaired while this member was down. This member then does not know its id.
  const struct members *members = consensus_members(r->consensus);
  uint64_t raft_id = identity_raft_id(reply, host);
  const struct member *known = members_find(members, raft_id);
  if (known && known != members_by_host(members, host))
    return error_set(err, ERR_NewReplicaSetConfigurationIncompatible,
                     "%s has the data of the member %s. Repeat the command, and keep that member's _id", host,
                     known->address);
  *out = (struct survivor){.host = host,
                           .id = raft_id,
                           .last = take_position(reply, "last"),
                           .commit = take_position(reply, "commit"),
                           .term = (uint64_t)doc_i64(reply, "term", 0),
                           .hindered = doc_bool(reply, "hindered", false)};
  return true;
}

// --- forcing the configuration ---

// Forwards the command to another member. Returns false without setting `err` if that member does not reply.
[[nodiscard]] static bool pass_on(struct operation *op, struct repl *r, const char *host, const bson_t *given,
                                  struct error *err) {
  bson_t *body = arena_bson(op->arena);
  const bson_t *reply;
  BSON_APPEND_DOCUMENT(body, "replSetReconfig", given);
  BSON_APPEND_BOOL(body, "force", true);
  struct remote_command cmd = {.db = "admin", .body = body, .timeout_ms = PASS_ON_MS};
  struct error why = {0};
  log_info("REPL", "Sending a forced configuration to another member", "host:s", host);
  if (remote_call(op, r->remotes, arena_strdup(op->arena, host), &cmd, &reply, &why)) return true;
  if (!error_is_network(why.code)) *err = why;
  return false;
}

static bool is_led(const struct repl *r) {
  // The only voter elects itself even if it must not become primary, so its leadership would never end.
  if (consensus_caretaker(r->consensus) && consensus_alone(r->consensus) &&
      (r->members.removed || standing_obstacle(r)))
    return false;
  int64_t since = r->role.led_ms > r->started_ms ? r->role.led_ms : r->started_ms;
  return consensus_role(r->consensus) == CONSENSUS_LEADER ||
         loop_now_ms(r->loop) - since < 2 * (int64_t)r->election.timeout_ms + failover_time_ms;
}

// A caretaker without a successor would lead forever, and it cannot write the configuration.
static void end_caretaking(struct repl *r) {
  log_info("REPL", "Ending the leadership, because no member has taken it over", NULL);
  consensus_resign(r->consensus, drive_now());
  r->role.led_ms = loop_now_ms(r->loop); // The other members need time to notice.
  drive_settle(r);
}

// Returns true if the leader has stopped leading. It may then have passed the command on to this member, and it rejects
// the same command from here. This member notices the silence only after half an election timeout. Yields.
[[nodiscard]] static bool leader_falls_silent(struct operation *op, const struct repl *r, struct error *err) {
  return !active_leader(r) || (op_sleep(op, (int64_t)r->election.timeout_ms, err) && !active_leader(r));
}

enum outcome { NOBODY_LEADS, SELF_LEADS, DONE, FAILED };

[[nodiscard]] static enum outcome leave_to_primary(struct operation *op, struct repl *r, const bson_t *given,
                                                   struct error *err) {
  int64_t handover_end = loop_now_ms(r->loop) + 2 * (int64_t)r->election.timeout_ms;
  while (is_led(r)) {
    if (consensus_caretaker(r->consensus) && loop_now_ms(r->loop) >= handover_end) end_caretaking(r);
    const char *primary = active_leader(r);
    if (repl_is_primary(r)) return SELF_LEADS;
    if (primary) {
      if (pass_on(op, r, primary, given, err)) return DONE;
      if (err->code == ERR_ConfigurationInProgress && leader_falls_silent(op, r, err)) *err = (struct error){0};
      if (err->code) return FAILED;
    }
    if (!op_sleep(op, LOOK_MS, err)) return FAILED;
  }
  return NOBODY_LEADS;
}

static bool can_lead(const struct config_member *m) {
  return m->votes && m->priority > 0;
}

static bool is_newer(const struct position *a, const struct position *b) {
  return a->term != b->term ? a->term > b->term : a->index > b->index;
}

// Rejects a host that has not replied, unless it is certain that no daemon runs there. `why` is the error of the request.
[[nodiscard]] static bool check_stopped(struct operation *op, struct repl *r, const char *host, const struct error *why,
                                        struct error *err) {
  bool stopped = remote_is_refused(op, r->remotes, host, ASK_MS);
  if (!op_check(op, err)) return false;
  return stopped || error_set(err, ERR_NodeNotFound,
                              "%s does not reply, and it may have the newest writes. Repeat the command, or omit the "
                              "member if it is lost: %s",
                              host, error_text(why, op->arena));
}

struct comparison {
  struct survivor self, *others; // `others` has room for all members of the new configuration
  size_t n;
  const struct survivor *best;
};

// Fills in the survivors of the new configuration.
[[nodiscard]] static bool gather(struct operation *op, struct repl *r, const bson_t *config, bool suspend,
                                 struct comparison *c, struct error *err) {
  struct config_walk walk = {0};
  struct config_member m;
  bool electable = false;
  c->n = 0;
  while (config_next_member(config, &walk, &m)) {
    const bson_t *reply;
    struct error why = {0};
    if (!strcmp(m.host, r->self)) {
      electable = can_lead(&m);
    } else if (ask(op, r, m.host, suspend, &reply, &why)) {
      if (!doc_has(reply, "replicaSetId")) continue; // The host has no data.
      if (!read_survivor(r, arena_strdup(op->arena, m.host), reply, &c->others[c->n], err)) return false;
      c->others[c->n++].can_lead = can_lead(&m);
    } else if (!check_stopped(op, r, m.host, &why, err)) {
      return false;
    }
  }
  uint64_t last = consensus_last(r->consensus);
  c->self = (struct survivor){.host = r->self,
                              .last = {last, consensus_term_of(r->consensus, last)},
                              .can_lead = electable,
                              .hindered = standing_obstacle(r) && !is_only_voter(r)};
  return true;
}

[[nodiscard]] static bool check_distinct(const struct survivor *others, size_t n, struct error *err) {
  for (const struct survivor *a = others; a < others + n; a++) {
    for (const struct survivor *b = others; b < a; b++)
      if (a->id == b->id)
        return error_set(err, ERR_InvalidReplicaSetConfig, "The hosts %s and %s are the same member", b->host, a->host);
  }
  return true;
}

// Returns a rank that decides between survivors with equal logs.
static int readiness(const struct survivor *s) {
  return s->can_lead ? 1 + !s->hindered : 0;
}

// Returns the survivor with the newest log. Fails if that survivor cannot become primary, because its writes would be lost.
[[nodiscard]] static const struct survivor *choose_leader(const struct survivor *self, const struct survivor *others,
                                                          size_t n, struct error *err) {
  const struct survivor *best = self;
  bool any_leads = self->can_lead;
  for (const struct survivor *s = others; s < others + n; s++) {
    any_leads |= s->can_lead;
    if (is_newer(&s->last, &best->last) || (readiness(s) > readiness(best) && !is_newer(&best->last, &s->last)))
      best = s;
  }
  if (best->can_lead) return best;
  if (any_leads)
    error_set(err, ERR_NodeNotElectable,
              "%s has the newest writes, but it cannot become primary. Give it a vote and a priority above 0 in the "
              "forced configuration, or omit it to discard these writes",
              best->host);
  else
    error_set(err, ERR_NodeNotElectable, "no member that answers could be primary by this configuration");
  return NULL;
}

[[nodiscard]] static bool compare(struct operation *op, struct repl *r, const bson_t *config, bool suspend,
                                  struct comparison *c, struct error *err) {
  r->forced.comparing = true;
  bool gathered = gather(op, r, config, suspend, c, err);
  r->forced.comparing = false;
  if (!gathered || !check_distinct(c->others, c->n, err)) return false;
  c->best = choose_leader(&c->self, c->others, c->n, err);
  if (!c->best) return false;
  // The others follow the only voter, so they would send the command back to it.
  return c->best == &c->self || !is_only_voter(r) ||
         error_set(err, ERR_NodeNotElectable,
                   "%s is the only voter, and it cannot become primary. Stop it, and run the command on %s", r->self,
                   c->best->host);
}

// Gives the configuration a new set id, and a term above any with which the lost members can return.
static void mark_forced(struct repl *r, bson_t *config, uint64_t term) {
  bson_iter_t it;
  bson_oid_t id;
  bson_oid_init(&id, NULL);
  config_put_set_id(config, &id);
  if (bson_iter_init_find(&it, config, "term")) bson_iter_overwrite_int32(&it, (int32_t)term);
}

[[nodiscard]] static bool check_may_lead(const struct repl *r, struct error *err) {
  if (is_led(r)) return error_set(err, ERR_ConfigurationInProgress, "the set has a primary again");
  const char *obstacle = standing_obstacle(r);
  if (obstacle) return error_set(err, ERR_NodeNotElectable, "%s has to become primary, but %s", r->self, obstacle);
  if (r->apply.replay_target > consensus_last(r->consensus))
    return error_set(err, ERR_UserDataInconsistent,
                     "the data files of %s have changes up to entry %llu, but its Raft log ends at entry %llu, so it "
                     "cannot make them consistent. Start a member that has these entries and add it to the "
                     "configuration, force a configuration without this member on another one, or restore a backup",
                     r->self, (unsigned long long)r->apply.replay_target,
                     (unsigned long long)consensus_last(r->consensus));
  return true;
}

// Returns the highest term that this member knows. A member that has adopted a forced configuration but has received no
// entry knows the forced term only from that configuration. A second recovery must not use that term again, because
// different entries would get the same index and term.
static uint64_t known_term(const struct repl *r) {
  uint64_t adopted = BSON_MAX(r->forced.term, (uint64_t)doc_i64(r->config, "term", 0));
  return BSON_MAX(consensus_term(r->consensus), adopted);
}

// Makes this member the only voter. Nothing may yield between check_may_lead() and consensus_force(), because this
// member could vote for another candidate in between.
[[nodiscard]] static bool go_on(struct operation *op, struct repl *r, bson_t *config, const struct survivor *others,
                                size_t n, struct error *err) {
  uint64_t term = known_term(r);
  struct members members = {0};
  if (!check_may_lead(r, err)) return false;
  members_add(&members, r->id, r->self, ROLE_VOTER);
  for (size_t i = 0; i < n; i++) {
    if (others[i].term > term) term = others[i].term;
    if (is_part(r, &others[i].commit)) members_add(&members, others[i].id, others[i].host, ROLE_STANDBY);
  }
  term += FORCED_TERMS;
  mark_forced(r, config, term);
  r->forced.has_former = config_set_id(r->config, &r->forced.former);
  raft_log_cork(r->log, true);
  bool ok = consensus_force(r->consensus, drive_now(), term, &members, err);
  if (ok) survivors_adopt(r, config);
  raft_log_cork(r->log, false);
  members_free(&members);
  if (!ok) return false;
  log_warn("REPL",
           "Forcing a configuration without a majority of the former members; writes that only they had are lost",
           "term:l lastEntry:l config:b", (int64_t)term, (int64_t)consensus_last(r->consensus) - 1, config);
  raft_log_sync(op, r->log);
  drive_settle(r);
  return true;
}

void survivors_adopt(struct repl *r, const bson_t *config) {
  bson_t former = BSON_INITIALIZER;
  if (r->forced.has_former) BSON_APPEND_OID(&former, "id", &r->forced.former);
  r->forced.term = (uint64_t)doc_i64(config, "term", 0);
  BSON_APPEND_INT64(&former, "term", (int64_t)r->forced.term);
  raft_log_note(r->log, FORMER_NOTE, &former, NULL, NULL);
  bson_destroy(&former);
  consensus_require_term(r->consensus, r->forced.term);
  r->forced.left_behind = false;
  r->forced.suspended_until = 0;
  initial_sync_forget_target(r);
  config_replace(r, config);
  transport_reset(r->transport);
}

struct announcement {
  struct repl *r;
  const struct comparison *comparison;
  bool led; // this member has become primary
  struct error *err;
};

// Waits for this member to become primary in branch 0, and tells a survivor in each other branch. The wait cannot follow
// the others, because a survivor with a higher priority may have taken over by then.
static void announce(struct operation *op, size_t i, void *ctx) {
  struct announcement *a = ctx;
  if (i == 0)
    a->led = repl_wait_primary(op, a->r, a->err);
  else
    survivors_tell(op, a->r, a->comparison->others[i - 1].host, a->comparison->others[i - 1].id);
}

bool survivors_force(struct operation *op, struct repl *r, const bson_t *given, bson_t *config, bool *is_primary,
                     struct error *err) {
  enum outcome led = leave_to_primary(op, r, given, err);
  *is_primary = led == SELF_LEADS;
  if (led != NOBODY_LEADS) return led != FAILED;
  if (initial_sync_under_way(r))
    return error_set(err, ERR_OperationFailed,
                     "%s has not completed its initial sync. On another member, force a configuration without it",
                     r->self);
  struct comparison c = {.others = arena_alloc(op->arena, (config_members(config) + 1) * sizeof *c.others)};
  // The first comparison suspends no member, so that a rejected command does not delay an election.
  if (!compare(op, r, config, false, &c, err)) return false;
  int64_t suspended_ms = loop_now_ms(r->loop);
  if (c.best == &c.self && !(check_may_lead(r, err) && compare(op, r, config, true, &c, err))) return false;
  if (c.best != &c.self) {
    if (pass_on(op, r, c.best->host, given, err)) return true;
    return err->code ? false : error_set(err, ERR_HostUnreachable, "%s does not answer any more", c.best->host);
  }
  if (loop_now_ms(r->loop) - suspended_ms > SUSPEND_MS / 2)
    return error_set(err, ERR_ExceededTimeLimit, "the other members have replied too slowly. Repeat the command");
  if (!go_on(op, r, config, c.others, c.n, err)) return false;
  struct announcement a = {.r = r, .comparison = &c, .err = err};
  op_parallel(op, c.n + 1, announce, &a);
  return a.led;
}

// --- the other survivors ---

void survivors_tell(struct operation *op, struct repl *r, const char *host, uint64_t id) {
  const bson_t *reply;
  struct error err;
  if (!ask(op, r, host, false, &reply, &err) || !survivors_may_join(r, reply)) return;
  struct position commit = take_position(reply, "commit");
  bson_t *body = doc_of_int32(op->arena, "_raftBootstrap", 1);
  BSON_APPEND_UTF8(body, "set", r->set_name);
  BSON_APPEND_UTF8(body, "self", host);
  BSON_APPEND_INT64(body, "id", (int64_t)id);
  BSON_APPEND_DOCUMENT(body, "config", r->config);
  BSON_APPEND_OID(body, "formerId", &r->forced.former);
  append_position(body, "commit", commit.index, commit.term);
  struct remote_command cmd = {.db = "admin", .body = body, .timeout_ms = ASK_MS};
  if (!remote_call(op, r->remotes, host, &cmd, &reply, &err))
    log_info("REPL", "A member has not accepted the forced configuration yet", "host:s error:e", host, &err);
}

bool survivors_follow(struct operation *op, struct repl *r, const bson_t *told, const bson_t *config,
                      struct error *err) {
  struct position commit = take_position(told, "commit");
  if (!survivors_left_behind(r, told)) return true; // The request does not announce a forced configuration of this set.
  // Reject the configuration if this member has committed more entries since the sender compared the logs.
  if (known_commit(r) != commit.index)
    return error_set(err, ERR_ConflictingOperationInProgress, "this member has accepted newer writes");
  if (is_only_voter(r))
    return error_set(err, ERR_NewReplicaSetConfigurationIncompatible,
                     "%s was the only voter of the former set. Empty its data directory to add it", r->self);
  log_warn("REPL", "Accepted a forced configuration", "config:b", config);
  if (consensus_role(r->consensus) == CONSENSUS_LEADER) { // It must not commit entries with the former members.
    consensus_resign(r->consensus, drive_now());
    drive_settle(r);
  }
  r->forced.has_former = config_set_id(r->config, &r->forced.former);
  survivors_adopt(r, config);
  raft_log_sync(op, r->log);
  drive_settle(r);
  return true;
}
