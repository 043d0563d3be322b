// Implements replSetReconfig. It checks which changes are allowed, and waits until they are in force.
#include <raft.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/buf.h"
#include "common/base/clock.h"
#include "common/base/invariant.h"
#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/repl/members/addresses.h"
#include "common/repl/repl_internal.h"

enum {
  LOOK_MS = 100,
  JOIN_MS = 5000, // the longest wait for running members to catch up
  FORCED_VERSIONS = 10000,
};

// A host that does not answer could be the voter with the same _id, or its empty replacement.
[[nodiscard]] static bool check_replaces_no_voter(const struct repl *r, const struct config_member *silent,
                                                  struct error *err) {
  struct config_member before;
  if (!config_find_voter(r->config, silent->id, &before) || !silent->votes || !strcmp(before.host, silent->host))
    return true;
  return error_set(err, ERR_NewReplicaSetConfigurationIncompatible,
                   "The host of the member with _id %d cannot be changed from %s to %s without {force: true}, because "
                   "the new host does not answer",
                   silent->id, before.host, silent->host);
}

// Checks that each new member of the configuration can join the set. A member that does not reply is accepted, because
// it is added only when it replies, and it has no vote until then.
[[nodiscard]] static bool ask_each(struct operation *op, struct repl *r, const bson_t *config, struct members *known,
                                   bool force, struct error *err) {
  struct config_walk walk = {0};
  struct config_member m;
  while (config_next_member(config, &walk, &m)) {
    struct identity who;
    struct error why = {0};
    if (members_by_host(known, m.host)) continue;
    if (!identity_ask(op, r, m.host, &who, &why)) {
      if (why.code == ERR_NodeNotFound && (force || check_replaces_no_voter(r, &m, &why))) continue;
      *err = why;
      return false;
    }
    if (!identity_is_another(known, m.host, who.instance, err)) return false;
    members_add(known, raft_digest(m.host, who.instance), m.host, ROLE_STANDBY);
  }
  return true;
}

// Adds to `joining` the running members that the configuration adds to the set or gives a vote. `known` has Raft's
// members and the new members that have answered.
static void find_joining(const struct repl *r, const bson_t *config, const struct members *known,
                         const struct members *moves, struct members *joining) {
  for (const struct member *x = known->list; x < known->list + known->n; x++) {
    struct config_member before, after;
    if (members_by_host(moves, x->address)) continue;
    bool is_new = !members_by_host(consensus_members(r->consensus), x->address);
    bool gets_vote = config_find_member(r->config, x->address, &before) && !before.votes &&
                     config_find_member(config, x->address, &after) && after.votes;
    if (is_new || (gets_vote && status_is_healthy(r, x->id))) members_add(joining, x->id, x->address, x->role);
  }
}

[[nodiscard]] static bool ask_new(struct operation *op, struct repl *r, const bson_t *config,
                                  const struct members *moves, bool force, struct members *joining, struct error *err) {
  struct config_walk walk = {0};
  struct config_member m;
  struct members known = {0};
  while (config_next_member(config, &walk, &m)) {
    const struct member *x = members_by_host(consensus_members(r->consensus), m.host);
    if (!x) x = members_by_host(moves, m.host);
    if (x) members_add(&known, x->id, x->address, x->role);
  }
  bool ok = ask_each(op, r, config, &known, force, err);
  if (ok && !force) find_joining(r, config, &known, moves, joining);
  members_free(&known);
  return ok;
}

// Waits until Raft counts the votes as the configuration does, because the user may stop any member after the reply.
// A member gets its vote only when it has caught up, so the members in `joining` get up to JOIN_MS to do that.
bool reconfig_await_votes(struct operation *op, struct repl *r, uint64_t term, const struct members *joining,
                          struct error *err) {
  int64_t until = loop_now_ms(r->loop) + JOIN_MS;
  while (!membership_in_force(r) || (loop_now_ms(r->loop) < until && membership_expects_soon(r, joining))) {
    bool timed_out = false;
    if (r->role.leading != term)
      return error_set(err, ERR_InterruptedDueToReplStateChange,
                       "the new configuration is written, but this member is not primary any more: the next one "
                       "brings it into force");
    event_signal(&r->members.due);
    if (!event_wait_for(op, &r->progressed, LOOK_MS, &timed_out, err) && !timed_out) return false;
  }
  return true;
}

// A forced configuration may have any version, which is then raised by a large random amount. The result supersedes the
// configuration of a member that was down, and it orders two configurations that are forced at the same time.
[[nodiscard]] static bool raise_version(const struct repl *r, bson_t *config, struct error *err) {
  int64_t old = doc_i64(r->config, "version", 1), version = doc_i64(config, "version", 1);
  version = (version > old ? version : old) + FORCED_VERSIONS + (int64_t)(random_u64() % FORCED_VERSIONS);
  bson_iter_t it;
  if (version > INT32_MAX || !bson_iter_init_find(&it, config, "version"))
    return error_set(err, ERR_InvalidReplicaSetConfig, "version field value of %lld is out of range",
                     (long long)version);
  bson_iter_overwrite_int32(&it, (int32_t)version);
  return true;
}

[[nodiscard]] static bool check_version(const struct repl *r, const bson_t *config, struct error *err) {
  int64_t old = doc_i64(r->config, "version", 1), version = doc_i64(config, "version", 1);
  return version > old ||
         error_set(err, ERR_NewReplicaSetConfigurationIncompatible,
                   "New replica set configuration version must be greater than old, but %lld is not greater than "
                   "%lld for replica set %s",
                   (long long)version, (long long)old, r->set_name);
}

// Replaces the former set id with the current one, because a user may pass an edited copy of a configuration that was
// read before a forced reconfiguration.
static void renew_id(const struct repl *r, bson_t *config) {
  bson_oid_t given, own;
  if (r->forced.has_former && config_set_id(config, &given) && bson_oid_equal(&given, &r->forced.former) &&
      config_set_id(r->config, &own))
    config_put_set_id(config, &own);
}

[[nodiscard]] static bool names_self(const struct repl *r, const bson_t *config, struct error *err) {
  struct error why = {0};
  if (config_elects(r, config, r->self, &why) || why.code != ERR_NodeNotFound) return true;
  *err = why;
  return false;
}

struct watch {
  struct repl *r;
  int64_t version; // of the configuration that the command has forced
};

// Only the member that ran the command watches, because two recoveries at once could create two primaries. The current
// configuration may already be that of a later command on another member.
static void watch_replacements(struct operation *op, void *arg) {
  struct watch w = *(struct watch *)arg;
  free(arg);
  while (move_await_replacements(op, w.r, w.version)) {
    struct error err = {0};
    if (repl_reconfig(op, w.r, config_as_shown(op->arena, w.r->config), true, &err)) return;
    log_warn("REPL", "Failed to continue with members that have started without data", "error:e", &err);
  }
}

static void start_watch(struct repl *r, const bson_t *config) {
  struct watch *w = object_new(sizeof *w);
  *w = (struct watch){r, doc_i64(config, "version", 0)};
  if (!repl_job(r, "replReplacements", watch_replacements, w)) free(w);
}

// A replacement does not vote until it has the data. If several voters were replaced at once, the primary alone could
// acknowledge majority writes meanwhile.
[[nodiscard]] static bool check_one_voter_leaves(const struct repl *r, const bson_t *config,
                                                 const struct members *moves, struct error *err) {
  struct config_walk walk = {0};
  struct config_member m, next;
  size_t leaving = 0;
  while (config_next_member(r->config, &walk, &m)) {
    const struct member *known = members_by_host(consensus_members(r->consensus), m.host);
    if (!m.votes || !known) continue;
    const struct member *moved = members_find(moves, known->id);
    if (!config_find_member(config, moved ? moved->address : m.host, &next) || !next.votes) leaving++;
  }
  return leaving <= 1 || error_set(err, ERR_NewReplicaSetConfigurationIncompatible,
                                   "Without {force: true}, a reconfiguration can replace or remove at most 1 voting "
                                   "member. Change one member at a time");
}

// Checks and completes a configuration that takes effect through the log. Fills in `moves`. May yield on a primary.
[[nodiscard]] static bool prepare_entry(struct operation *op, struct repl *r, bson_t *config, bool force,
                                        struct members *moves, struct error *err) {
  if (!config_may_follow(r->config, config, force, err)) return false;
  if (repl_is_primary(r)) move_find_running(op, r, config, moves);
  const struct member *own = members_find(moves, r->id);
  // A forced configuration may make this member unelectable. It then transfers the leadership.
  if (!(force ? names_self(r, config, err) : config_elects(r, config, own ? own->address : r->self, err))) return false;
  if (!force && !check_one_voter_leaves(r, config, moves, err)) return false;
  addresses_append(r, moves, config);
  return true;
}

// The caller excludes other reconfigurations, because this function yields between the check of the version and the
// write.
[[nodiscard]] static bool reconfigure(struct operation *op, struct repl *r, const bson_t *given, bool force,
                                      struct error *err) {
  bson_t *config = arena_bson(op->arena);
  if (!config_normalize(r, op->arena, given, repl_term(r), config, err)) return false;
  renew_id(r, config);
  enum move_result moved = MOVE_NONE;
  if (!(force ? raise_version(r, config, err) && move_members(op, r, config, &moved, err)
              : check_version(r, config, err)))
    return false;
  // This precedes the next yield, because a command without force must never become a recovery.
  bool is_primary = repl_is_primary(r);
  struct members moves __attribute__((cleanup(members_free))) = {0};
  if (moved == MOVE_NONE && !prepare_entry(op, r, config, force, &moves, err)) return false;
  if (moved == MOVE_ADOPTED && !is_primary) { // the next primary writes it
    start_watch(r, config);
    return true;
  }
  INVARIANT(force || is_primary);
  if (!is_primary && !survivors_force(op, r, given, config, &is_primary, err)) return false;
  uint64_t term = r->role.leading; // 0 if another member has carried out the command
  struct members joining __attribute__((cleanup(members_free))) = {0};
  if (is_primary && moved == MOVE_NONE && !ask_new(op, r, config, &moves, force, &joining, err))
    return error_prefix(err, "a new member cannot be added");
  return (!is_primary || config_write(op, r, config, err)) &&
         (!term || reconfig_await_votes(op, r, term, &joining, err));
}

bool repl_reconfig(struct operation *op, struct repl *r, const bson_t *given, bool force, struct error *err) {
  if (!r->consensus || !r->config) return error_set(err, ERR_NotYetInitialized, "no replset config has been received");
  if (!repl_is_primary(r) && !force)
    return error_set(err, ERR_NotWritablePrimary,
                     "New config is rejected :: caused by :: replSetReconfig should only be run on a writable PRIMARY. "
                     "Current state %s;",
                     member_state_name(r->role.state));
  if (r->members.reconfiguring)
    return error_set(err, ERR_ConfigurationInProgress,
                     "Cannot run replSetReconfig because the node is currently updating its configuration");
  r->members.reconfiguring = true;
  bool ok = reconfigure(op, r, given, force, err);
  // Repeat a forced command that has failed because this primary had lost its majority without knowing it yet.
  if (!ok && force && error_is_not_primary(err->code) && !r->shutdown.stopping && op_check(op, NULL)) {
    *err = (struct error){0};
    ok = reconfigure(op, r, given, true, err);
  }
  r->members.reconfiguring = false;
  return ok;
}
