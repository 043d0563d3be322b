// See majority_point.h.
#include "common/repl/writes/majority_point.h"

#include <string.h>

#include "common/base/invariant.h"
#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/net/remote/provenance.h"
#include "common/net/remote/realistic.h"
#include "common/repl/consensus/transport.h"
#include "common/repl/distance.h"
#include "common/repl/members/arbiter.h"
#include "common/repl/members/delay.h"
#include "common/repl/repl_internal.h"
#include "common/store/mvcc/floor.h"

enum {
  MIN_SAMPLE_MS = 50,
  AGE_PRECISION = 64,    // the distance between two samples is this fraction of the point's age
  WARNING_AGE_MS = 1000, // one large entry can displace the history of a healthy set for a moment
};

static bool majority_means_applied(const struct repl *r) {
  return realistic_failures || r->delay.has_voter;
}

bool majority_write_waits(const struct repl *r, const char *provenance) {
  if (!r->consensus || !r->config || !strcmp(provenance, INTERNAL_PROVENANCE)) return false;
  return majority_means_applied(r) || (r->members.has_arbiter && strcmp(provenance, IMPLICIT_PROVENANCE) != 0);
}

bool majority_point_is_on(const struct repl *r) {
  return majority_means_applied(r) && r->consensus && r->config && strcmp(r->program, "configsvr") != 0;
}

static bool is_primary(const struct repl *r) {
  return r->role.state == MEMBER_PRIMARY;
}

static bool follows_primary(const struct repl *r) {
  return r->role.state == MEMBER_SECONDARY && !r->role.leading;
}

// Returns true if r->point is valid. Otherwise the point is the last applied entry.
static bool may_trail(const struct repl *r) {
  return majority_point_is_on(r) && (is_primary(r) || follows_primary(r));
}

static bool trails(const struct repl *r) {
  return r->point.at.index < r->apply.index && may_trail(r);
}

static bool awaits_secondaries(const struct repl *r) {
  return is_primary(r) && trails(r);
}

static struct optime last_applied(const struct repl *r) {
  return (struct optime){.ts = r->apply.last.ts, .term = r->apply.last.term, .index = r->apply.index};
}

struct optime majority_point(const struct repl *r) {
  return trails(r) ? r->point.at : last_applied(r);
}

int64_t majority_point_wall_ms(const struct repl *r) {
  return trails(r) ? r->point.wall_ms : r->apply.last_wall_ms;
}

uint64_t majority_read_time(const struct repl *r) {
  if (!trails(r)) return r->apply.last.ts;
  return BSON_MAX(BSON_MAX(r->point.at.ts, r->point.released.ts), store_history_start(r->store));
}

// --- the age ---

static int64_t age_ms(const struct repl *r) {
  return awaits_secondaries(r) && r->point.n_samples ? loop_now_ms(r->loop) - r->point.samples[0].ms : 0;
}

static void add_sample(struct repl *r) {
  struct repl_point *p = &r->point;
  int64_t now = loop_now_ms(r->loop), distance = BSON_MAX(age_ms(r) / AGE_PRECISION, MIN_SAMPLE_MS);
  if (p->n_samples == POINT_SAMPLES || (p->n_samples && now - p->samples[p->n_samples - 1].ms < distance)) return;
  p->samples[p->n_samples++] = (struct point_sample){.index = r->apply.index, .ms = now};
}

// Keeps the last sample that is not later than the entry after the point.
static void drop_samples(struct repl_point *p) {
  size_t n = 0;
  while (n + 1 < p->n_samples && p->samples[n + 1].index <= p->at.index + 1) n++;
  p->n_samples -= n;
  if (n) memmove(p->samples, p->samples + n, p->n_samples * sizeof *p->samples);
}

// --- advancing ---

static void catch_up(struct repl *r) {
  r->point.at = last_applied(r);
  r->point.wall_ms = r->apply.last_wall_ms;
  r->point.n_samples = 0;
  r->point.has_warned = false;
}

void majority_point_note_entry(struct repl *r) {
  if (may_trail(r))
    add_sample(r);
  else
    catch_up(r);
}

static bool is_other_writable_voter(const struct repl *r, const struct member *m) {
  return m->id != r->id && m->role == ROLE_VOTER && !arbiter_is_at(r, m->address);
}

// Fills `reports` with those of the other data-bearing voters that are beyond the point, newest first. Returns their
// number. A member that does not know the time of its copied data counts only after its next entry.
static size_t sort_reports(const struct repl *r, const struct report *reports[CONSENSUS_MAX_MEMBERS]) {
  const struct members *all = consensus_members(r->consensus);
  size_t n = 0;
  for (const struct member *m = all->list; m < all->list + all->n; m++) {
    const struct report *report = is_other_writable_voter(r, m) ? transport_report(r->transport, m->id) : NULL;
    if (!report || report->applied <= r->point.at.index || report->last.ts < r->point.at.ts) continue;
    size_t at = n++;
    for (; at && reports[at - 1]->applied < report->applied; at--) reports[at] = reports[at - 1];
    reports[at] = report;
  }
  return n;
}

static void move_to(struct repl *r, struct optime to, int64_t wall_ms) {
  if (to.index >= r->apply.index) {
    catch_up(r);
  } else {
    r->point.at = to;
    r->point.wall_ms = wall_ms;
    drop_samples(&r->point);
  }
  repl_tell_news(r);
}

// Counts the other data-bearing voters that have applied the last entry or are about to.
static size_t count_current(const struct repl *r) {
  const struct members *all = consensus_members(r->consensus);
  size_t n = 0;
  for (const struct member *m = all->list; m < all->list + all->n; m++) {
    const struct report *report = transport_report(r->transport, m->id);
    bool is_current = report && (report->applied >= r->apply.index || distance_will_apply(r, m->id, r->apply.index));
    n += is_current && is_other_writable_voter(r, m);
  }
  return n;
}

static void follow_reports(struct repl *r) {
  const struct report *reports[CONSENSUS_MAX_MEMBERS];
  size_t others = (size_t)BSON_MAX(arbiter_count_votes(r).write_majority - 1, 0);
  if (count_current(r) >= others)
    move_to(r, last_applied(r), r->apply.last_wall_ms);
  else if (sort_reports(r, reports) >= others)
    move_to(r, reports[others - 1]->last, reports[others - 1]->wall_ms);
}

static void tell_secondaries(struct repl *r) {
  uint64_t index = majority_point(r).index, floors = store_floors_raised(r->store);
  if (index == r->point.sent_index && floors == r->point.sent_floors) return;
  r->point.sent_index = index;
  r->point.sent_floors = floors;
  transport_tell(r->transport, 0);
}

void majority_point_advance(struct repl *r) {
  if (r->apply.mid_entry || !may_trail(r)) return;
  if (is_primary(r)) {
    if (trails(r)) follow_reports(r);
    tell_secondaries(r);
  } else if (trails(r) && r->point.told.index > r->point.at.index) {
    move_to(r, r->point.told, r->point.told_wall_ms);
  }
  INVARIANT(majority_point(r).index <= r->apply.index);
}

// A primary whose point is off sends it too, because a secondary may have been started with realisticFailures.
bool majority_point_write_message(const struct repl *r, bson_t *message) {
  if (!is_primary(r)) return false;
  struct optime point = majority_point(r);
  BSON_APPEND_INT64(message, "index", (int64_t)point.index);
  doc_append_ts(message, "ts", point.ts);
  BSON_APPEND_INT64(message, "term", point.term);
  BSON_APPEND_INT64(message, "wall", majority_point_wall_ms(r));
  bson_t *floors = DOC_BEGIN(message, "floors");
  store_append_floors(r->store, floors);
  return bson_append_document_end(message, floors);
}

void majority_point_read_message(struct repl *r, const bson_t *message) {
  struct optime told = {.index = (uint64_t)doc_i64(message, "index", 0), .term = doc_i64(message, "term", 0)};
  bson_t floors;
  if (!doc_timestamp(message, "ts", &told.ts) || !doc_doc(message, "floors", &floors)) return;
  r->point.told = told;
  r->point.told_wall_ms = doc_i64(message, "wall", 0);
  for (bson_iter_t it = doc_iter(&floors); bson_iter_next(&it);) {
    uint32_t seconds, increment;
    bson_iter_timestamp(&it, &seconds, &increment);
    view_raise_floor(r->store, bson_iter_key(&it), (uint64_t)seconds << 32 | increment);
  }
  majority_point_advance(r);
}

bool majority_point_is_held(const struct repl *r) {
  if (!is_primary(r) || !may_trail(r)) return false;
  const struct members *all = consensus_members(r->consensus);
  int32_t prompt = 1;
  for (const struct member *m = all->list; m < all->list + all->n; m++)
    prompt += is_other_writable_voter(r, m) && status_is_healthy(r, m->id) && !delay_of_member(r, m->address);
  return prompt < arbiter_count_votes(r).write_majority;
}

bool majority_point_needs_announcement(const struct repl *r) {
  return r->point.announced < r->apply.index && awaits_secondaries(r);
}

void majority_point_announce(struct repl *r) {
  r->point.announced = r->apply.index;
  consensus_announce_commit(r->consensus, drive_now());
}

// --- a lag that outlasts the history ---

// Lets the readers pass the point before the log is cut behind the change streams that wait for it.
static void release_if_log_is_short(struct repl *r) {
  uint64_t bytes, limit, waiting_after = BSON_MAX(r->point.at.index, r->point.released.index);
  repl_log_bytes(r, &bytes, &limit);
  if (raft_log_bytes_after(r->log, waiting_after) <= limit / 2) return;
  r->point.released = last_applied(r);
  repl_tell_news(r);
}

static bool is_history_exhausted(const struct repl *r) {
  return awaits_secondaries(r) && majority_read_time(r) > r->point.at.ts;
}

void majority_point_tick(struct repl *r) {
  if (!may_trail(r)) catch_up(r); // a restart or an initial sync brings data without applying entries
  majority_point_advance(r);
  store_keep_history(r->store, may_trail(r) ? majority_point(r).ts : 0);
  if (trails(r)) release_if_log_is_short(r);
  if (r->point.has_warned || age_ms(r) < WARNING_AGE_MS || !is_history_exhausted(r)) return;
  r->point.has_warned = true;
  log_warn("REPL",
           "The replication lag has outlasted the history; majority reads and change streams now return writes that a "
           "majority has not applied yet",
           "lagMillis:l", age_ms(r));
}

// --- status ---

static void append_awaited(const struct repl *r, bson_t *doc) {
  const struct members *all = consensus_members(r->consensus);
  bson_t hosts;
  struct bson_array list = {.bson = &hosts};
  BSON_APPEND_ARRAY_BEGIN(doc, "waitsFor", &hosts);
  for (const struct member *m = all->list; awaits_secondaries(r) && m < all->list + all->n; m++) {
    const struct report *report = transport_report(r->transport, m->id);
    if (is_other_writable_voter(r, m) && (!report || report->applied <= r->point.at.index))
      bson_array_add_str(&list, m->address);
  }
  bson_append_array_end(doc, &hosts);
}

void majority_point_append_status(const struct repl *r, bson_t *reply) {
  if (!majority_point_is_on(r)) return;
  bson_t *doc = DOC_BEGIN(reply, "majorityPoint");
  BSON_APPEND_INT64(doc, "index", (int64_t)majority_point(r).index);
  BSON_APPEND_INT64(doc, "ageMillis", age_ms(r));
  append_awaited(r, doc);
  if (is_history_exhausted(r)) BSON_APPEND_BOOL(doc, "historyExhausted", true);
  bson_append_document_end(reply, doc);
}
