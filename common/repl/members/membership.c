// Maintains the membership of a set. It informs the members that do not know yet that they are in the set, and it makes
// Raft's member list match the configuration document, one change at a time. consensus_members.c states the rules.
//
// A new voter gets its vote only when it has caught up. The reconfiguration waits up to five seconds for that, unless the
// member is down or needs more than LONG_SYNC_BYTES of data.
#include <string.h>

#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/net/loop/period.h"
#include "common/repl/members/addresses.h"
#include "common/repl/members/initial_sync.h"
#include "common/repl/repl_internal.h"
#include "common/repl/consensus/transport.h"

enum {
  STEP_MS = 250,
  TELL_MS = 2000,
  ADD_MS = 1000,              // between two tries to reach members that are to be added
  SILENT_MS = 3000,           // after a silence of this length, the identity of a member is queried
  LAGGING_MS = 3000,          // the longest wait for a member to apply its removal
  FOUNDING_STEPS = 8,         // for this many steps, the founder keeps its short election timeout
  LONG_SYNC_BYTES = 16 << 20, // a reconfiguration does not wait for a member that needs more data
};

// --- informing members ---

// Returns a reference to the first entry of the log, or NULL if it has been removed. A founding member needs that
// entry, but a member that is added later does not.
static struct entry *founding_entry(struct operation *op, struct repl *r) {
  struct entry *e = raft_log_get(r->log, 1);
  if (e) return entry_ref(e);
  return raft_log_first(r->log) == 1 && raft_log_read(op, r->log, 1, 1, 1, &e) == 1 ? e : NULL;
}

bool membership_tell(struct operation *op, struct repl *r, const char *host, uint64_t id, struct error *err) {
  if (!r->config) return error_set(err, ERR_NotYetInitialized, "there is no configuration yet");
  // If the entry has been removed, the member gets the set's data from its leader.
  struct entry *first = founding_entry(op, r);
  // A configuration may have been forced while the entry was read.
  const char *moved = addresses_find(r->config, id);
  if (addresses_are_withheld(r, host) || (moved && strcmp(moved, host) != 0)) {
    entry_unref(first);
    return error_set(err, ERR_ConfigurationInProgress, "the configuration has changed");
  }
  struct members founders = {0};
  if (first && !members_decode(first->data, first->len, &founders))
    log_fatal("REPL", "The first entry of the Raft log is not a membership entry", NULL);
  bson_t body = BSON_INITIALIZER;
  BSON_APPEND_INT32(&body, "_raftBootstrap", 1);
  BSON_APPEND_UTF8(&body, "set", r->set_name);
  BSON_APPEND_UTF8(&body, "self", host);
  BSON_APPEND_INT64(&body, "id", (int64_t)id);
  BSON_APPEND_DOCUMENT(&body, "config", r->config);
  if (first && members_find(&founders, id))
    BSON_APPEND_BINARY(&body, "first", BSON_SUBTYPE_BINARY, first->data, first->len);
  struct remote_command cmd = {.db = "admin", .body = &body, .timeout_ms = TELL_MS};
  const bson_t *reply;
  bool ok = remote_call(op, r->remotes, host, &cmd, &reply, err);
  bson_destroy(&body);
  members_free(&founders);
  entry_unref(first);
  return ok;
}

static bool is_silent(const struct repl *r, uint64_t id, int64_t ms) {
  int64_t heard = transport_heard(r->transport, id);
  return heard < 0 || loop_now_ms(r->loop) - heard >= ms;
}

// Sends the configuration to the members that may lack it. A member that has never sent a message may not know that it
// is in the set, because it or the founder may have crashed. A silent member may not know of a forced reconfiguration
// or of new addresses. Every such member is tried, even if an earlier one is down.
static void tell_silent(struct operation *op, struct repl *r) {
  bool moved = addresses_have_moved(r->config), unwritten = moved && config_is_unwritten(r, config_load(r, op->arena));
  // If this member has taken the configuration from a delayed entry, only its own data lacks it.
  if (r->delay.scanned > r->apply.index && r->role.known_leader) unwritten = false;
  const struct members *m = consensus_members(r->consensus);
  for (size_t i = 0; i < m->n; i++) {
    uint64_t id = m->list[i].id;
    bool uninformed = transport_heard(r->transport, id) < 0 || unwritten || (moved && is_silent(r, id, SILENT_MS));
    if (id == r->id || !(uninformed || (r->forced.has_former && is_silent(r, id, SILENT_MS)))) continue;
    const char *host = arena_strdup(op->arena, m->list[i].address);
    if (addresses_are_withheld(r, host)) continue;
    struct error err;
    int64_t began_ms = loop_now_ms(r->loop);
    if (r->forced.has_former && r->role.leading) survivors_tell(op, r, host, id);
    if (uninformed && !membership_tell(op, r, host, id, &err))
      log_debug("REPL", "A member does not answer yet", "host:s error:e", host, &err);
    // The list may have changed during the calls. The next round reaches any member that this one skips.
    m = consensus_members(r->consensus);
    // This fiber also sends the reports. After several timeouts in a row, their absence would look like a lost link.
    if (loop_now_ms(r->loop) - began_ms >= TELL_MS / 2 && !r->shutdown.stopping) {
      transport_keep(r->transport, m);
      transport_tell(r->transport, 0);
    }
  }
}

// --- changing ---

// Proposes to give one member another role, or to remove it if `remove` is set. Returns false if Raft rejects the
// change.
static bool change_one(struct repl *r, uint64_t id, bool remove, enum member_role role) {
  const struct members *now = consensus_members(r->consensus);
  struct members next = {0};
  struct error err;
  for (size_t i = 0; i < now->n; i++) {
    const struct member *m = &now->list[i];
    if (m->id != id)
      members_add(&next, m->id, m->address, m->role);
    else if (!remove)
      members_add(&next, m->id, m->address, role);
  }
  bool ok = consensus_change(r->consensus, drive_now(), &next, &err);
  if (ok)
    drive_settle(r);
  else
    log_debug("REPL", "Failed to change the members; retrying", "error:e", &err);
  members_free(&next);
  return ok;
}

static void add_one(struct operation *op, struct repl *r, const char *host) {
  struct identity who;
  struct error err;
  uint64_t term = r->role.leading, configuration = r->members.config_index, id;
  if (!identity_ask_id(op, r, host, &who, &id, &err)) {
    if (r->members.told_absent != configuration)
      log_warn("REPL", "A new member does not respond; it will be added when it does", "host:s error:e", host, &err);
    return;
  }
  struct config_member m;
  if (r->role.leading != term || !consensus_can_change(r->consensus) || !config_find_member(r->config, host, &m))
    return;
  const struct members *now = consensus_members(r->consensus);
  if (members_by_host(now, host) || members_find(now, id)) return;
  struct members next = {0};
  for (size_t i = 0; i < now->n; i++) members_add(&next, now->list[i].id, now->list[i].address, now->list[i].role);
  members_add(&next, id, host, ROLE_STANDBY);
  if (consensus_change(r->consensus, drive_now(), &next, &err)) drive_settle(r);
  members_free(&next);
}

// Queries the identity of each member of the configuration that Raft does not know yet, and adds it. This is a separate
// fiber, because the other steps must not wait for a member that does not reply.
static void add_fiber(struct operation *op, void *arg) {
  struct repl *r = arg;
  uint64_t configuration = r->members.config_index;
  struct config_walk walk = {0};
  struct config_member c;
  const char **hosts = arena_alloc(op->arena, (config_members(r->config) + 1) * sizeof *hosts);
  size_t n = 0;
  while (config_next_member(r->config, &walk, &c))
    if (!members_by_host(consensus_members(r->consensus), c.host)) hosts[n++] = arena_strdup(op->arena, c.host);
  for (size_t i = 0; i < n && repl_is_primary(r) && op_check(op, NULL); i++) add_one(op, r, hosts[i]);
  r->members.told_absent = configuration;
  r->members.add_at = loop_now_ms(r->loop) + ADD_MS;
  r->members.adding = false;
}

// --- members whose data directory was emptied ---

// Removes a silent member whose host replies with another identity. That member has lost its data and will never
// return. Its removal ensures that the new process never casts its vote, and the new process is then added like any
// other member.
static void remove_emptied(struct operation *op, struct repl *r) {
  const struct members *m = consensus_members(r->consensus);
  int64_t now = loop_now_ms(r->loop);
  uint64_t term = r->role.leading;
  for (size_t i = 0; i < m->n; i++) {
    uint64_t id = m->list[i].id;
    int64_t heard = transport_heard(r->transport, id);
    if (id == r->id || now - (heard < 0 ? r->started_ms : heard) < SILENT_MS) continue;
    const char *host = arena_strdup(op->arena, m->list[i].address);
    struct identity who;
    struct error err;
    uint64_t found;
    bool answered = identity_ask_id(op, r, host, &who, &found, &err);
    m = consensus_members(r->consensus); // the list may have changed during the call
    bool emptied = answered && !members_find(m, found);
    if (r->role.leading != term || !consensus_can_change(r->consensus)) return;
    if (!emptied || i >= m->n || m->list[i].id != id) continue;
    log_warn("REPL", "A member has restarted without its data; adding it again as a new member", "host:s", host);
    change_one(r, id, true, ROLE_STANDBY);
    return;
  }
}

// Returns true if the member may get its vote. It must be a secondary, because it would otherwise count for the
// majority without being able to contribute to it. A member that is silent or has a full disk cannot catch up, and
// waiting for it would block all other changes.
static bool is_ready(const struct repl *r, uint64_t id) {
  const struct report *told = transport_report(r->transport, id);
  return told && told->state == MEMBER_SECONDARY && !is_silent(r, id, SILENT_MS) &&
         (!told->disk_full || consensus_caught_up(r->consensus, id));
}

// Returns true if a removed member should get more time to apply its removal, because Raft sends it nothing afterwards.
// A silent or lagging member learns of its removal later, by asking the others (removal.c).
static bool awaits_configuration(const struct repl *r, uint64_t id) {
  const struct report *told = transport_report(r->transport, id);
  if (!told || is_silent(r, id, (int64_t)r->election.timeout_ms / 4)) return false;
  return told->applied < r->members.config_index && loop_now_ms(r->loop) - r->members.config_ms < LAGGING_MS;
}

// --- steps ---

// Returns the next member to remove or demote, or NULL. Silent members come first, because the others may be needed for
// a majority until then.
static const struct member *next_to_leave(const struct repl *r, const struct members *m) {
  const struct member *first = NULL;
  for (const struct member *x = m->list; x < m->list + m->n; x++) {
    struct config_member c;
    if (config_find_member(r->config, x->address, &c) && (c.votes || x->role != ROLE_VOTER)) continue;
    if (x->id != r->id && is_silent(r, x->id, SILENT_MS)) return x;
    if (!first) first = x;
  }
  return first;
}

// Returns true if a majority of the voters other than `leaving` has stored the configuration, and thus was running.
static bool majority_remains(const struct repl *r, const struct members *m, const struct member *leaving) {
  size_t voters = 0, running = 0;
  for (const struct member *x = m->list; x < m->list + m->n; x++) {
    if (x == leaving || x->role != ROLE_VOTER) continue;
    voters++;
    running += consensus_match(r->consensus, x->id) >= r->members.config_index;
  }
  return 2 * running > voters;
}

// Takes one step from Raft's member list toward the configuration. Removals and demotions come first, then promotions,
// and then additions. Returns false if there is nothing to do.
static bool step(struct repl *r) {
  const struct members *m = consensus_members(r->consensus);
  struct config_member c;
  const struct member *leaving = next_to_leave(r, m);
  if (leaving && leaving->id == r->id) {
    standing_hand_over(r); // A leader cannot remove or demote itself, so its successor does that.
    // Without a transfer, the successor may have to be promoted first.
    if (consensus_transferring(r->consensus)) return true;
  } else if (leaving) {
    bool wanted = config_find_member(r->config, leaving->address, &c);
    if (!wanted && awaits_configuration(r, leaving->id)) return true;
    // If too few of the remaining voters are running, the removal has to wait for the promotion of a new member.
    if (majority_remains(r, m, leaving) && change_one(r, leaving->id, !wanted, ROLE_STANDBY)) return true;
  }
  struct config_walk walk = {0};
  bool absent = false;
  while (config_next_member(r->config, &walk, &c)) {
    const struct member *x = members_by_host(m, c.host);
    absent = absent || !x;
    if (!x || !c.votes || x->role == ROLE_VOTER || !is_ready(r, x->id)) continue;
    if (consensus_caught_up(r->consensus, x->id))
      change_one(r, x->id, false, ROLE_VOTER);
    else
      (void)consensus_catch_up(r->consensus, drive_now(), x->id);
    return true;
  }
  if (absent && !r->members.adding &&
      (loop_now_ms(r->loop) >= r->members.add_at || r->members.told_absent != r->members.config_index))
    r->members.adding = repl_job(r, "replAdd", add_fiber, r) != NULL;
  return r->members.adding;
}

bool membership_in_force(const struct repl *r) {
  const struct members *m = consensus_members(r->consensus);
  struct config_walk walk = {0};
  struct config_member c;
  if (consensus_members_pending(r->consensus)) return false;
  for (size_t i = 0; i < m->n; i++)
    if (m->list[i].role == ROLE_VOTER && !(config_find_member(r->config, m->list[i].address, &c) && c.votes))
      return false;
  while (config_next_member(r->config, &walk, &c)) {
    const struct member *x = members_by_host(m, c.host);
    if (x && c.votes && x->role != ROLE_VOTER && is_ready(r, x->id)) return false;
  }
  return true;
}

// Returns true if the member is known to need a long time to catch up.
static bool is_far_behind(const struct repl *r, uint64_t id) {
  const struct report *told = transport_report(r->transport, id);
  return copy_source_bytes(r, id) > LONG_SYNC_BYTES ||
         (told && (told->disk_full || raft_log_bytes_after(r->log, told->applied) > LONG_SYNC_BYTES));
}

bool membership_expects_soon(const struct repl *r, const struct members *joining) {
  for (size_t i = 0; i < joining->n; i++) {
    const struct member *x = members_by_host(consensus_members(r->consensus), joining->list[i].address);
    if (!x || (!is_ready(r, x->id) && !is_far_behind(r, x->id))) return true;
  }
  return false;
}

bool config_is_committed(const struct repl *r) {
  return !r->members.unwritten && membership_in_force(r);
}

// Writes a configuration with new addresses that this primary has adopted outside the log.
static void write_adopted(struct operation *op, struct repl *r) {
  struct error err;
  if (!addresses_have_moved(r->config) || !repl_is_primary(r) || r->members.reconfiguring) return;
  if (config_is_unwritten(r, config_load(r, op->arena)) && !config_write(op, r, doc_copy(op->arena, r->config), &err))
    log_debug("REPL", "Failed to write the configuration; retrying", "error:e", &err);
}

static void membership_fiber(struct operation *op, void *arg) {
  struct repl *r = arg;
  if (r->election.founder && r->remotes) tell_silent(op, r);
  bool timed_out;
  int64_t logged_version = 0;
  for (size_t steps = 1;
       event_wait_for(op, &r->members.due, period_remaining_ms(op, STEP_MS), &timed_out, NULL) || timed_out;
       steps += timed_out) {
    arena_reset(op->arena);
    if (steps > FOUNDING_STEPS) standing_founded(r);
    write_adopted(op, r);
    int64_t version = r->config ? doc_i64(r->config, "version", 1) : logged_version;
    if (version != logged_version) log_info("REPL", "New replica set config in use", "config:b", r->config);
    logged_version = version;
    bool several = consensus_members(r->consensus)->n > 1;
    if (several && r->remotes) tell_silent(op, r);
    transport_tell(r->transport, 0);
    transport_keep(r->transport, consensus_members(r->consensus));
    bool may = r->config && repl_is_primary(r) && consensus_can_change(r->consensus);
    if (may && !step(r) && several) remove_emptied(op, r);
    drive_settle(r);
  }
  if (!r->shutdown.stopping) membership_start(r); // Restart the fiber if its operation was killed.
}

void membership_start(struct repl *r) {
  (void)repl_job(r, "replMembers", membership_fiber, r);
}
