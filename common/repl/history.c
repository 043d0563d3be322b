#include "common/repl/history.h"

#include <string.h>

#include "common/base/clock.h"
#include "common/base/fast_hash.h"
#include "common/base/log.h"
#include "common/bson/doc_array.h"
#include "common/net/loop/period.h"
#include "common/repl/overlay/overlay.h"
#include "common/repl/repl_internal.h"
#include "common/repl/writes/majority_point.h"

#define NUMBER(n) BCON_INT64((int64_t)(n))

enum {
  STALL_MS = 300, // a shorter delay is usual on a busy machine
  SHOWN_TERMS = 16,
  SHOWN_ENTRIES = 16,
};

// --- facts that the records and the state share ---

static const char *role_name(const struct repl *r) {
  if (consensus_role(r->consensus) != CONSENSUS_LEADER)
    return consensus_stands(r->consensus) ? "candidate" : "follower";
  bool in_office = r->role.state == MEMBER_PRIMARY && r->role.leading == consensus_term(r->consensus);
  return in_office ? "primary" : "elected";
}

static void append_position(const struct repl *r, bson_t *to) {
  const struct consensus *c = r->consensus;
  struct pending_range pending = overlay_pending(r);
  // A snapshot includes only committed entries, but Raft learns that only after its first step.
  uint64_t commit = BSON_MAX(consensus_commit(c), r->apply.index);
  BCON_APPEND(to, "term", NUMBER(consensus_term(c)), "role", BCON_UTF8(role_name(r)), "last", NUMBER(consensus_last(c)),
              "lastTerm", NUMBER(consensus_term_of(c, consensus_last(c))), "commit", NUMBER(commit), "applied",
              NUMBER(r->apply.index), "majority", NUMBER(majority_point(r).index));
  if (pending.first) BCON_APPEND(to, "pending", "[", NUMBER(pending.first), NUMBER(pending.last), "]");
}

// Returns NULL if the member is unknown.
static const char *host_of(const struct repl *r, uint64_t id) {
  const struct member *m = members_find(consensus_members(r->consensus), id);
  return m ? m->address : NULL;
}

static void append_if_noop(bson_t *to, const struct entry *e) {
  if (!entry_has_effect(e)) BSON_APPEND_BOOL(to, "noop", true);
}

// --- records ---

static uint64_t hash_text(uint64_t hash, const char *text) {
  return text ? fnv1a_64(hash, text, strlen(text) + 1) : hash;
}

static void add_record(struct repl *r, int64_t now_us, const struct consensus_note *note) {
  uint64_t numbers[] = {consensus_term(r->consensus), note->subject};
  uint64_t key = fnv1a_64(FNV1A_64_BASIS, numbers, sizeof numbers);
  key = hash_text(hash_text(hash_text(key, note->kind), note->peer), note->reason);
  vote_log_add(&r->history.votes, note, key, now_us / 1000);
  bson_t record = BSON_INITIALIZER;
  BSON_APPEND_UTF8(&record, "kind", note->kind);
  append_position(r, &record);
  if (note->peer) BSON_APPEND_UTF8(&record, "peer", note->peer);
  if (note->reason) BSON_APPEND_UTF8(&record, "reason", note->reason);
  if (note->fields) (void)bson_concat(&record, note->fields);
  record_ring_add(&r->history.ring, now_us, key, &record);
  bson_destroy(&record);
}

static void copy_slot(struct repl *r, int64_t now_us, struct append_slot *slot) {
  if (!slot->index || slot->copied) return;
  slot->copied = true;
  const struct entry *e = raft_log_get(r->log, slot->index);
  bson_t *fields = BCON_NEW("index", NUMBER(slot->index), "entryTerm", NUMBER(slot->term), "receivedAgo",
                            BCON_DOUBLE(record_ms(now_us - slot->arrived_us)));
  if (slot->stored_us) BSON_APPEND_DOUBLE(fields, "storedAgo", record_ms(now_us - slot->stored_us));
  record_append_ts(fields, slot->ts);
  if (e && e->term == slot->term) append_if_noop(fields, e);
  const char *sender = slot->leader == r->id ? NULL : host_of(r, slot->leader);
  add_record(r, now_us, &(struct consensus_note){"last_append", sender, .subject = slot->index, .fields = fields});
  bson_destroy(fields);
}

static bool may_begin_failover(const struct repl *r, const char *kind) {
  static const char *const kinds[] = {"connection_closed", "timeout",  "postponed",   "transfer",
                                      "transfer_received", "new_term", "stepped_down"};
  for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++)
    if (!strcmp(kind, kinds[i])) return true;
  return r->role.leading && (!strcmp(kind, "stood_still") || !strcmp(kind, "stopping"));
}

static void add_with_slots(struct repl *r, const struct consensus_note *note) {
  int64_t now_us = clock_mono_us();
  struct append_slot *slots = r->history.appends;
  for (size_t i = 0; i < 2; i++) {
    if (may_begin_failover(r, note->kind)) copy_slot(r, now_us, &slots[i]);
    // The next failover needs its own copies, even if nothing is written until then.
    if (!strcmp(note->kind, "following") || !strcmp(note->kind, "transfer_failed")) slots[i].copied = false;
  }
  add_record(r, now_us, note);
}

// The id changes some time after entries were discarded, when their rollback files are durable.
static void notice_rollback(struct repl *r) {
  int32_t id = rollback_id(r);
  if (id == r->history.rollback_id) return;
  r->history.rollback_id = id;
  bson_t *fields = BCON_NEW("id", NUMBER(id));
  add_with_slots(r, &(struct consensus_note){"rolled_back", .subject = (uint64_t)id, .fields = fields});
  bson_destroy(fields);
}

void repl_history_running(struct repl *r, uint64_t now_ms) {
  if (r->history.rollback_id) notice_rollback(r);
  uint64_t gap_ms = r->history.running_ms ? now_ms - r->history.running_ms : 0;
  r->history.running_ms = now_ms;
  if (gap_ms < STALL_MS || gap_ms < (uint64_t)period_effective_ms(HISTORY_RUNNING_MS) + STALL_MS) return;
  bson_t *fields = BCON_NEW("ms", NUMBER(gap_ms));
  add_with_slots(r, &(struct consensus_note){"stood_still", .fields = fields});
  bson_destroy(fields);
}

static const char *ineligibility(const struct repl *r) {
  struct config_member own;
  if (r->members.arbiter) return "arbiter";
  if (r->members.removed) return "removed";
  if (r->config && config_find_member(r->config, r->self, &own) && own.priority == 0) return "priority";
  if (loop_now_ms(r->loop) < r->election.frozen_until) return "frozen";
  if (r->election.maintenance) return "maintenance";
  if (r->shutdown.retiring) return "shutdown";
  if (r->pause.requested) return "locked";
  return r->pause.disk_full ? "disk_full" : "starting";
}

// Logs the steps of a failover for which MongoDB has a message. Repeated attempts at an election are left out.
static void log_step(const struct repl *r, const struct consensus_note *note) {
  const char *reason = note->reason ? note->reason : "";
  int64_t term = (int64_t)consensus_term(r->consensus);
  if (!strcmp(note->kind, "timeout") && r->election.electable && strcmp(reason, "retry") != 0) {
    if (strcmp(reason, "exit") != 0)
      log_info("ELECTION", "Starting an election, since we've seen no PRIMARY in election timeout period",
               "electionTimeoutPeriodMillis:l", (int64_t)r->election.timeout_ms);
    log_info("ELECTION", "Conducting a dry run election to see if we could be elected", "currentTerm:l", term);
  } else if (!strcmp(note->kind, "transfer_received") && doc_bool(note->fields, "accepted", false)) {
    log_info("ELECTION", "Starting an election due to step up request", NULL);
  } else if (!strcmp(note->kind, "transfer") && !strcmp(reason, "step_down")) {
    log_info("COMMAND", "Attempting to step down in response to replSetStepDown command", NULL);
  } else if (!strcmp(note->kind, "stepped_down") && !strcmp(reason, "no_majority")) {
    log_info("REPL", "Can't see a majority of the set, relinquishing primary", NULL);
  } else if (!strcmp(note->kind, "stepped_down") && !strcmp(reason, "higher_term")) {
    log_info("REPL", "Stepping down from primary, because a new term has begun", "term:l", term);
  }
}

void repl_history_add(void *repl, const struct consensus_note *note) {
  struct repl *r = repl;
  struct consensus_note complete = *note;
  if (!strcmp(note->kind, "withheld") && !strcmp(note->reason, NOTE_INELIGIBLE)) complete.reason = ineligibility(r);
  if (!strcmp(note->kind, "discarded") && !r->history.rollback_id && overlay_is_enabled(r))
    r->history.rollback_id = rollback_id(r);
  repl_history_running(r, (uint64_t)clock_mono_ms());
  add_with_slots(r, &complete);
  log_step(r, &complete);
}

void repl_history_appended(struct repl *r, uint64_t index, uint64_t term, uint64_t ts) {
  struct append_slot *slots = r->history.appends;
  uint64_t leader = r->consensus ? consensus_leader(r->consensus) : 0;
  slots[0] = slots[1];
  slots[1] = (struct append_slot){index, term, ts, leader, .arrived_us = clock_mono_us()};
}

void repl_history_stored(struct repl *r) {
  for (struct append_slot *slot = r->history.appends; slot < r->history.appends + 2; slot++)
    if (slot->index && !slot->stored_us && slot->index <= raft_log_durable(r->log)) slot->stored_us = clock_mono_us();
}

// --- the state ---

static void append_terms(const struct repl *r, bson_t *state) {
  struct term_run runs[SHOWN_TERMS];
  size_t n = consensus_last_terms(r->consensus, runs, SHOWN_TERMS);
  struct bson_array list = BSON_ARRAY_BEGIN(state, "terms");
  for (size_t i = 0; i < n; i++) {
    const char *key = bson_array_next_key(&list);
    BCON_APPEND(list.bson, BCON_UTF8(key), "[", NUMBER(runs[i].first), NUMBER(runs[i].term), "]");
  }
  bson_array_end(state, &list);
}

static void append_entries(const struct repl *r, bson_t *state) {
  uint64_t last = raft_log_last(r->log);
  struct bson_array list = BSON_ARRAY_BEGIN(state, "entries");
  for (uint64_t index = last > SHOWN_ENTRIES ? last - SHOWN_ENTRIES + 1 : 1; index <= last; index++) {
    const struct entry *e = raft_log_get(r->log, index);
    bson_t doc;
    if (!e || e->type != ENTRY_COMMAND) continue;
    entry_doc(e, &doc);
    bson_t *row = BSON_ARRAY_BEGIN_DOC(&list);
    BSON_APPEND_INT64(row, "index", (int64_t)index);
    record_append_ts(row, entry_ts(&doc));
    append_if_noop(row, e);
    bson_array_end_doc(&list, row);
  }
  bson_array_end(state, &list);
}

static void append_rollbacks(const struct repl *r, bson_t *state) {
  if (!overlay_is_enabled(r)) return;
  bson_t status = BSON_INITIALIZER, rollback, row;
  rollback_append_status(r, &status);
  BSON_APPEND_INT64(state, "pendingWrites", overlay_pending(r).writes);
  struct bson_array list = BSON_ARRAY_BEGIN(state, "rollbacks");
  for (struct array_reader all = array_at(&status, "rollbacks.history"); array_next_doc(&all, &rollback);) {
    bson_array_begin_doc(&list, &row);
    bson_copy_to_excluding_noinit(&rollback, &row, "time", NULL); // A date is no plain JSON.
    bson_array_end_doc(&list, &row);
  }
  bson_array_end(state, &list);
  bson_destroy(&status);
}

static void append_members(const struct repl *r, bson_t *state) {
  struct config_walk walk = {0};
  struct config_member m;
  struct bson_array list = BSON_ARRAY_BEGIN(state, "members");
  while (config_next_member(r->config, &walk, &m)) {
    bson_t *row = BSON_ARRAY_BEGIN_DOC(&list);
    BCON_APPEND(row, "host", BCON_UTF8(m.host), "votes", NUMBER(m.votes), "priority", BCON_DOUBLE(m.priority));
    if (m.arbiter) BSON_APPEND_BOOL(row, "arbiter", true);
    if (m.delay_s) BSON_APPEND_INT64(row, "delaySecs", m.delay_s);
    bson_array_end_doc(&list, row);
  }
  bson_array_end(state, &list);
}

static void append_state(const struct repl *r, bson_t *state) {
  const char *leader = host_of(r, consensus_leader(r->consensus));
  append_position(r, state);
  if (leader) BSON_APPEND_UTF8(state, "primary", leader);
  BCON_APPEND(state, "first", NUMBER(consensus_first(r->consensus)), "stored", NUMBER(raft_log_durable(r->log)),
              "electionTimeoutMs", NUMBER(r->election.timeout_ms), "failoverTimeMs", NUMBER(r->election.failover_ms));
  if (majority_point_is_on(r)) BSON_APPEND_BOOL(state, "majorityLags", true);
  append_terms(r, state);
  append_entries(r, state);
  append_rollbacks(r, state);
  append_members(r, state);
}

void repl_history_reply(struct repl *r, const bson_t *request, bson_t *reply) {
  record_ring_reply(&r->history.ring, clock_mono_us(), request, reply);
  bson_t *state = DOC_BEGIN(reply, "state");
  if (r->consensus && r->config) append_state(r, state);
  bson_append_document_end(reply, state);
}
