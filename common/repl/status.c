// Describes a member and its set in the replies to hello and replSetGetStatus.
#include "common/repl/status.h"

#include <stdio.h>
#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/repl/members/arbiter.h"
#include "common/repl/members/initial_sync.h"
#include "common/repl/overlay/overlay.h"
#include "common/repl/full_disk.h"
#include "common/repl/repl_internal.h"
#include "common/repl/consensus/transport.h"
#include "common/repl/writes/majority_point.h"

enum { LEAST_HEALTHY_MS = 2000, STATE_ARBITER = 7 };

static void append_optime(bson_t *doc, const char *name, const struct optime *t) {
  bson_t *sub = DOC_BEGIN(doc, name);
  doc_append_ts(sub, "ts", t->ts);
  BSON_APPEND_INT64(sub, "t", t->ts ? t->term : -1);
  bson_append_document_end(doc, sub);
}

// Returns the address of the member with this Raft id, or NULL if it is unknown.
static const char *host_of(const struct repl *r, uint64_t id) {
  if (!r->consensus || !id) return NULL;
  const struct member *m = members_find(consensus_members(r->consensus), id);
  return m ? m->address : NULL;
}

const char *status_primary(const struct repl *r) {
  if (r->role.state == MEMBER_PRIMARY) return repl_is_primary(r) ? r->self : NULL;
  // This member can be the leader without being primary, because it may still be stepping up.
  return r->role.known_leader == r->id ? NULL : host_of(r, r->role.known_leader);
}

static void append_primary(const struct repl *r, bson_t *reply) {
  const char *primary = status_primary(r);
  const struct report *told = transport_report(r->transport, r->role.known_leader);
  bool caretaker = told && !told->electable && told->state != MEMBER_PRIMARY;
  if (primary && !caretaker) BSON_APPEND_UTF8(reply, "primary", primary);
}

// Returns true if the member's configured vote does not count yet. A member in its initial sync cannot know that.
static bool is_vote_pending(const struct repl *r, const struct config_member *m) {
  const struct member *x = members_by_host(consensus_members(r->consensus), m->host);
  return m->votes && r->role.state != MEMBER_STARTUP2 && (!x || x->role != ROLE_VOTER);
}

// --- hello ---

enum host_list { HOSTS, PASSIVES, ARBITERS, UNLISTED };

static enum host_list list_of(const struct config_member *m) {
  if (m->arbiter) return ARBITERS; // even if it is hidden, because routers must know of it for w: "majority"
  if (m->hidden || m->delay_s) return UNLISTED;
  return m->priority > 0 ? HOSTS : PASSIVES;
}

static void append_hosts(const struct repl *r, const char *name, enum host_list which, bson_t *reply) {
  struct config_walk walk = {0};
  struct config_member m;
  bson_t hosts = BSON_INITIALIZER;
  struct bson_array list = {.bson = &hosts};
  while (config_next_member(r->config, &walk, &m)) {
    if (list_of(&m) != which) continue;
    bson_array_add_str(&list, m.host);
  }
  if (list.n || which == HOSTS) BSON_APPEND_ARRAY(reply, name, &hosts);
  bson_destroy(&hosts);
}

static void append_arbiters(const struct repl *r, bson_t *reply) {
  append_hosts(r, "arbiters", ARBITERS, reply);
  if (arbiter_lowers_default(r->config)) BSON_APPEND_BOOL(reply, IMPLICIT_MAJORITY_FIELD, false);
}

static void append_own_traits(const struct repl *r, bson_t *reply) {
  struct config_walk walk = {0};
  struct config_member m;
  bson_t tags;
  while (config_next_member(r->config, &walk, &m)) {
    if (strcmp(m.host, r->self) != 0) continue;
    if (m.priority == 0) BSON_APPEND_BOOL(reply, m.arbiter ? "arbiterOnly" : "passive", true);
    if (m.hidden) BSON_APPEND_BOOL(reply, "hidden", true);
    if (m.delay_s) BSON_APPEND_INT32(reply, "secondaryDelaySecs", (int32_t)m.delay_s);
    if (r->role.state == MEMBER_SECONDARY && is_vote_pending(r, &m)) BSON_APPEND_BOOL(reply, "votePending", true);
    const bson_t *doc = ITER_DOC(&walk.it);
    if (doc_doc(doc, "tags", &tags) && !bson_empty(&tags)) BSON_APPEND_DOCUMENT(reply, "tags", &tags);
    return;
  }
}

// Builds an electionId that grows with the term, so that clients can tell a new primary from an old one.
static void election_id(uint64_t term, bson_oid_t *oid) {
  oid->bytes[0] = 0x7f;
  memset(oid->bytes + 1, 0xff, 3);
  for (int i = 0; i < 8; i++) oid->bytes[4 + i] = (uint8_t)(term >> (56 - 8 * i));
}

void repl_append_write_position(const struct repl *r, bson_t *reply) {
  bson_oid_t id;
  election_id((uint64_t)r->apply.last.term, &id);
  BSON_APPEND_OID(reply, "electionId", &id);
  append_optime(reply, "opTime", &r->apply.last);
}

static void append_last_write(const struct repl *r, bson_t *reply) {
  bson_t *sub = DOC_BEGIN(reply, "lastWrite");
  append_optime(sub, "opTime", &r->apply.last);
  BSON_APPEND_DATE_TIME(sub, "lastWriteDate", r->apply.last_wall_ms);
  struct optime point = majority_point(r);
  append_optime(sub, "majorityOpTime", &point);
  BSON_APPEND_DATE_TIME(sub, "majorityWriteDate", majority_point_wall_ms(r));
  bson_append_document_end(reply, sub);
}

void repl_hello(const struct repl *r, bson_t *reply) {
  bool primary = repl_is_primary(r);
  if (!r->config || r->forced.left_behind) {
    BSON_APPEND_BOOL(reply, "isWritablePrimary", false);
    BSON_APPEND_BOOL(reply, "ismaster", false);
    BSON_APPEND_BOOL(reply, "secondary", false);
    BSON_APPEND_BOOL(reply, "isreplicaset", true);
    BSON_APPEND_UTF8(reply, "info", "Does not have a valid replica set config");
    return;
  }
  append_hosts(r, "hosts", HOSTS, reply);
  append_hosts(r, "passives", PASSIVES, reply);
  if (r->members.has_arbiter) append_arbiters(r, reply);
  BSON_APPEND_UTF8(reply, "setName", r->set_name);
  BSON_APPEND_INT32(reply, "setVersion", (int32_t)doc_i64(r->config, "version", 1));
  BSON_APPEND_BOOL(reply, "isWritablePrimary", primary);
  BSON_APPEND_BOOL(reply, "ismaster", primary);
  BSON_APPEND_BOOL(reply, "secondary", r->role.state == MEMBER_SECONDARY && !r->members.arbiter);
  append_primary(r, reply);
  append_own_traits(r, reply);
  BSON_APPEND_UTF8(reply, "me", r->self);
  if (primary) {
    bson_oid_t id;
    election_id(r->role.leading, &id);
    BSON_APPEND_OID(reply, "electionId", &id);
  }
  append_last_write(r, reply);
}

// --- replSetGetStatus ---

static void append_optimes(const struct repl *r, bson_t *reply) {
  bson_t *sub = DOC_BEGIN(reply, "optimes");
  struct optime point = majority_point(r), readable = {.ts = majority_read_time(r), .term = point.term};
  append_optime(sub, "lastCommittedOpTime", &point);
  BSON_APPEND_DATE_TIME(sub, "lastCommittedWallTime", majority_point_wall_ms(r));
  append_optime(sub, "readConcernMajorityOpTime", &readable);
  append_optime(sub, "appliedOpTime", &r->apply.last);
  append_optime(sub, "durableOpTime", &r->apply.last);
  append_optime(sub, "writtenOpTime", &r->apply.last);
  BSON_APPEND_DATE_TIME(sub, "lastAppliedWallTime", r->apply.last_wall_ms);
  BSON_APPEND_DATE_TIME(sub, "lastDurableWallTime", r->apply.last_wall_ms);
  BSON_APPEND_DATE_TIME(sub, "lastWrittenWallTime", r->apply.last_wall_ms);
  bson_append_document_end(reply, sub);
}

static int32_t config_id(const struct repl *r, const char *host) {
  struct config_member m;
  return config_find_member(r->config, host, &m) ? m.id : -1;
}

// Reports the leader as the sync source, because every other member receives its entries from the leader.
static void append_sync_source(const struct repl *r, enum member_state state, const char *host, bson_t *doc) {
  const char *leader = host_of(r, r->role.known_leader);
  bool follows = state == MEMBER_SECONDARY || state == MEMBER_RECOVERING || state == MEMBER_STARTUP2;
  if (!follows || !leader || !strcmp(leader, host) || arbiter_is_at(r, host)) leader = "";
  BSON_APPEND_UTF8(doc, "syncSourceHost", leader);
  BSON_APPEND_INT32(doc, "syncSourceId", config_id(r, leader));
  BSON_APPEND_UTF8(doc, "infoMessage", "");
}

static void append_progress(bson_t *doc, const struct optime *last, int64_t wall_ms, bool self) {
  int64_t date = (int64_t)(last->ts >> 32) * 1000;
  append_optime(doc, "optime", last);
  if (!self) append_optime(doc, "optimeDurable", last);
  append_optime(doc, "optimeWritten", last);
  BSON_APPEND_DATE_TIME(doc, "optimeDate", date);
  if (!self) BSON_APPEND_DATE_TIME(doc, "optimeDurableDate", date);
  BSON_APPEND_DATE_TIME(doc, "optimeWrittenDate", date);
  BSON_APPEND_DATE_TIME(doc, "lastAppliedWallTime", wall_ms);
  BSON_APPEND_DATE_TIME(doc, "lastDurableWallTime", wall_ms);
  BSON_APPEND_DATE_TIME(doc, "lastWrittenWallTime", wall_ms);
}

// Appends the time of the election. If another member has won, it is the time at which this member learned of that.
static void append_election(const struct repl *r, bson_t *doc) {
  doc_append_ts(doc, "electionTime", (uint64_t)(r->role.elected_ms / 1000) << 32 | 1);
  BSON_APPEND_DATE_TIME(doc, "electionDate", r->role.elected_ms);
}

static int32_t shown_state(enum member_state state, bool arbiter) {
  return arbiter && state == MEMBER_SECONDARY ? STATE_ARBITER : (int32_t)state;
}

static void append_state(bson_t *doc, enum member_state state, bool arbiter) {
  int32_t shown = shown_state(state, arbiter);
  const char *name = shown == STATE_ARBITER ? "ARBITER" : member_state_name(state);
  BSON_APPEND_INT32(doc, "state", shown);
  BSON_APPEND_UTF8(doc, "stateStr", state == MEMBER_DOWN ? "(not reachable/healthy)" : name);
}

static void append_self(const struct repl *r, bson_t *doc) {
  BSON_APPEND_DOUBLE(doc, "health", 1);
  append_state(doc, r->role.state, r->members.arbiter);
  BSON_APPEND_INT32(doc, "uptime", (int32_t)((clock_mono_ms() - r->started_ms) / 1000));
  if (!r->members.arbiter) append_progress(doc, &r->apply.last, r->apply.last_wall_ms, true);
  append_sync_source(r, r->role.state, r->self, doc);
  if (r->role.state == MEMBER_PRIMARY) append_election(r, doc);
}

// Appends the reason why a member counts as unreachable, or "" if it is healthy.
static void append_contact(bson_t *doc, bool healthy, int64_t silent_ms, const char *mismatch) {
  char text[64] = "";
  if (!healthy && silent_ms < 0)
    (void)snprintf(text, sizeof text, "nothing was heard of it since this member started");
  else if (!healthy)
    (void)snprintf(text, sizeof text, "nothing was heard of it for %lld ms", (long long)silent_ms);
  BSON_APPEND_UTF8(doc, "lastHeartbeatMessage", !healthy && mismatch ? mismatch : text);
}

bool status_is_healthy(const struct repl *r, uint64_t id) {
  int64_t heard = transport_heard(r->transport, id),
          patience = BSON_MAX((int64_t)r->election.timeout_ms, LEAST_HEALTHY_MS);
  return heard >= 0 && transport_report(r->transport, id) && loop_now_ms(r->loop) - heard < patience &&
         transport_is_connected(r->transport, id);
}

// Describes another member from its last report and the time of its last message. Members send reports several times a
// second.
static void append_other(const struct repl *r, uint64_t id, const char *host, bson_t *doc) {
  static const struct report nothing = {.state = MEMBER_DOWN};
  int64_t heard = transport_heard(r->transport, id), now = loop_now_ms(r->loop);
  const struct report *told = transport_report(r->transport, id);
  bool healthy = status_is_healthy(r, id);
  if (!told) told = &nothing;
  BSON_APPEND_DOUBLE(doc, "health", healthy ? 1 : 0);
  bool arbiter = arbiter_is_at(r, host);
  append_state(doc, healthy ? told->state : MEMBER_DOWN, arbiter);
  BSON_APPEND_INT32(doc, "uptime", healthy ? (int32_t)((clock_mono_ms() - r->started_ms) / 1000) : 0);
  // MongoDB resets the optimes of an unreachable member, but it keeps the wall times.
  if (!arbiter) append_progress(doc, healthy ? &told->last : &nothing.last, told->wall_ms, false);
  int64_t date = heard >= 0 ? clock_wall_ms() - (now - heard) : 0;
  BSON_APPEND_DATE_TIME(doc, "lastHeartbeat", date);
  BSON_APPEND_DATE_TIME(doc, "lastHeartbeatRecv", date);
  BSON_APPEND_INT64(doc, "pingMs", transport_round_trip_ms(r->transport, id));
  append_contact(doc, healthy, heard >= 0 ? now - heard : -1, transport_mismatch(r->transport, id));
  append_sync_source(r, healthy ? told->state : MEMBER_DOWN, host, doc);
  if (healthy && told->state == MEMBER_PRIMARY && id == r->role.known_leader) append_election(r, doc);
}

static uint64_t id_of(const struct repl *r, const char *host) {
  const struct members *m = consensus_members(r->consensus);
  for (size_t i = 0; i < m->n; i++)
    if (!strcmp(m->list[i].address, host)) return m->list[i].id;
  return 0;
}

static void append_members(const struct repl *r, bson_t *reply) {
  struct config_walk walk = {0};
  struct config_member m;
  struct bson_array list = BSON_ARRAY_BEGIN(reply, "members");
  while (config_next_member(r->config, &walk, &m)) {
    bool self = !strcmp(m.host, r->self);
    bson_t *doc = BSON_ARRAY_BEGIN_DOC(&list);
    BSON_APPEND_INT32(doc, "_id", m.id);
    BSON_APPEND_UTF8(doc, "name", m.host);
    if (self)
      append_self(r, doc);
    else
      append_other(r, id_of(r, m.host), m.host, doc);
    if (is_vote_pending(r, &m)) BSON_APPEND_BOOL(doc, "votePending", true);
    if (m.delay_s) BSON_APPEND_INT64(doc, "secondaryDelaySecs", m.delay_s);
    BSON_APPEND_INT32(doc, "configVersion", (int32_t)doc_i64(r->config, "version", 1));
    BSON_APPEND_INT32(doc, "configTerm", (int32_t)doc_i64(r->config, "term", 1));
    if (self) {
      if (r->election.maintenance) BSON_APPEND_INT32(doc, "maintenanceMode", r->election.maintenance);
      BSON_APPEND_BOOL(doc, "self", true);
      BSON_APPEND_UTF8(doc, "lastHeartbeatMessage", "");
    }
    bson_array_end_doc(&list, doc);
  }
  bson_array_end(reply, &list);
}

static void append_won_election(const struct repl *r, bson_t *reply) {
  const struct won_election *won = &r->election.metrics.won;
  bson_t *doc = DOC_BEGIN(reply, "electionCandidateMetrics");
  BSON_APPEND_UTF8(doc, "lastElectionReason", won->reason);
  BSON_APPEND_DATE_TIME(doc, "lastElectionDate", r->role.elected_ms);
  BSON_APPEND_INT64(doc, "electionTerm", (int64_t)r->role.leading);
  append_optime(doc, "lastCommittedOpTimeAtElection", &won->applied);
  append_optime(doc, "lastSeenWrittenOpTimeAtElection", &won->applied);
  append_optime(doc, "lastSeenOpTimeAtElection", &won->applied);
  BSON_APPEND_INT32(doc, "numVotesNeeded", won->votes_needed);
  BSON_APPEND_DOUBLE(doc, "priorityAtElection", won->priority);
  BSON_APPEND_INT64(doc, "electionTimeoutMillis", config_shown_election_timeout(r->config));
  if (won->prior_primary >= 0) BSON_APPEND_INT32(doc, "priorPrimaryMemberId", won->prior_primary);
  BSON_APPEND_INT64(doc, "numCatchUpOps", 0);
  BSON_APPEND_DATE_TIME(doc, "newTermStartDate", r->role.state_since_ms);
  BSON_APPEND_DATE_TIME(doc, "wMajorityWriteAvailabilityDate", r->role.state_since_ms);
  bson_append_document_end(reply, doc);
}

void repl_status(const struct repl *r, bson_t *reply) {
  if (!r->consensus || !r->config) return;
  struct vote_counts votes = arbiter_count_votes(r);
  BSON_APPEND_UTF8(reply, "set", r->set_name);
  BSON_APPEND_DATE_TIME(reply, "date", clock_wall_ms());
  BSON_APPEND_INT32(reply, "myState", shown_state(r->role.state, r->members.arbiter));
  BSON_APPEND_INT64(reply, "term", repl_term(r));
  if (r->role.state == MEMBER_PRIMARY && !repl_is_primary(r)) BSON_APPEND_BOOL(reply, "unconfirmedPrimary", true);
  const char *leader = r->role.state == MEMBER_PRIMARY || r->members.arbiter ? NULL : host_of(r, r->role.known_leader);
  BSON_APPEND_UTF8(reply, "syncSourceHost", leader ? leader : "");
  BSON_APPEND_INT32(reply, "syncSourceId", leader ? config_id(r, leader) : -1);
  if (doc_bool(r->config, "configsvr", false)) BSON_APPEND_BOOL(reply, "configsvr", true);
  BSON_APPEND_INT64(reply, "heartbeatIntervalMillis", config_heartbeat_interval(r->config));
  BSON_APPEND_INT32(reply, "majorityVoteCount", votes.majority);
  BSON_APPEND_INT32(reply, "writeMajorityCount", votes.write_majority);
  BSON_APPEND_INT32(reply, "votingMembersCount", votes.voters);
  BSON_APPEND_INT32(reply, "writableVotingMembersCount", votes.writable);
  append_optimes(r, reply);
  majority_point_append_status(r, reply);
  doc_append_ts(reply, "lastStableRecoveryTimestamp", r->apply.last.ts);
  if (r->role.state == MEMBER_PRIMARY) append_won_election(r, reply);
  initial_sync_status(r, reply);
  rollback_append_status(r, reply);
  full_disk_append_status(r, reply);
  append_members(r, reply);
}
