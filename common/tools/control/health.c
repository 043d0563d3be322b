#include "common/tools/control/health.h"

#include <string.h>

#include "common/base/invariant.h"
#include "common/bson/doc_array.h"
#include "common/tools/control/link_report.h"
#include "common/service/faults/write_stall.h"
#include "common/tools/control/user_commands.h"

struct electorate {
  const struct roster *roster;
  struct daemon_list voters;
  size_t majority, write_majority;
};

static struct electorate electorate_of(const struct roster *r, const struct daemon_list *members) {
  struct electorate e = {.roster = r};
  size_t writers = 0;
  for (size_t i = 0; i < members->n; i++) {
    if (!daemon_votes(members->items[i])) continue;
    daemon_list_add(r->arena, &e.voters, members->items[i]);
    writers += !members->items[i]->member.arbiter;
  }
  e.majority = e.voters.n / 2 + 1;
  e.write_majority = BSON_MIN(e.majority, writers);
  return e;
}

static bool takes_part(const struct roster_daemon *d) {
  return daemon_is_available(d) && !d->mismatch;
}

// Returns true if `to` reports that the messages of `from` do not arrive, and no other cause is known. A member without
// a report has just started or is still joining the set, so it is not expected to send any.
static bool is_lost(const struct roster *r, const struct roster_daemon *from, const struct roster_daemon *to) {
  return r->doubts && takes_part(from) && takes_part(to) && from->links &&
         link_report_lists(to->links, "unheard", from->id) && !r->is_cut(from, to) && !r->doubts(to, from);
}

static bool is_broken(const struct roster *r, const struct roster_daemon *one, const struct roster_daemon *other) {
  return is_lost(r, one, other) || is_lost(r, other, one);
}

// Votes and replication need both directions. An injected cut needs no silence as evidence, because is_cut() reflects
// the members' own filters (common/net/remote/links.h).
static bool reaches(const struct electorate *e, const struct roster_daemon *from, const struct roster_daemon *to) {
  return takes_part(from) && takes_part(to) &&
         (from == to || (!e->roster->is_cut(from, to) && !is_broken(e->roster, from, to)));
}

static size_t votes_for(const struct electorate *e, const struct roster_daemon *d, bool with_arbiters) {
  size_t n = 0;
  for (size_t i = 0; i < e->voters.n; i++)
    n += reaches(e, d, e->voters.items[i]) && (with_arbiters || !e->voters.items[i]->member.arbiter);
  return n;
}

// A voter rejects a candidate that lacks some of its writes. If that voter reaches a majority, it can be elected itself
// and pass them on.
static bool can_win(const struct electorate *e, const struct roster_daemon *d) {
  size_t n = 0;
  for (size_t i = 0; i < e->voters.n; i++) {
    const struct roster_daemon *voter = e->voters.items[i];
    bool is_ahead = e->roster->doubts && link_report_lists(d->links, "ahead", voter->id);
    n += reaches(e, d, voter) && !voter->member.abstains && (!is_ahead || votes_for(e, voter, true) >= e->majority);
  }
  return n >= e->majority;
}

// A deposed primary may not know yet of its successor, which has a higher term.
static void find_primaries(const struct electorate *e, const struct daemon_list *members, struct set_health *v) {
  for (size_t i = 0; i < members->n; i++) {
    struct roster_daemon *d = members->items[i];
    if (!daemon_is(d, DAEMON_PRIMARY) || !takes_part(d)) continue;
    struct roster_daemon **best = votes_for(e, d, true) >= e->majority ? &v->primary : &v->minority_primary;
    if (!*best || d->member.term > (*best)->member.term) *best = d;
  }
}

static bool is_delayed(const struct roster_daemon *d) {
  return doc_has(d->faults, "secondaryDelaySecs");
}

static enum backlog_cause backlog_cause_of(const struct electorate *e, const struct roster_daemon *primary,
                                           const struct roster_daemon *d) {
  if (!reaches(e, primary, d)) return BACKLOG_UNREACHED;
  if (d->member.locked) return BACKLOG_LOCK;
  return is_delayed(d) ? BACKLOG_DELAY : BACKLOG_LAG;
}

static void judge_point(const struct electorate *e, struct set_health *v) {
  bson_t point;
  if (!doc_doc(v->primary->faults, "majorityPoint", &point)) return;
  v->point.is_on = true;
  v->point.age_seconds = doc_i64(&point, "ageSeconds", 0);
  v->point.outlasts_history = doc_bool(&point, "historyExhausted", false);
  for (size_t i = 0; i < e->voters.n; i++) {
    struct roster_daemon *d = e->voters.items[i];
    if (link_report_lists(&point, "waitsFor", d->id))
      daemon_list_add(e->roster->arena, &v->point.awaits[backlog_cause_of(e, v->primary, d)], d);
  }
}

static void find_awaited(const struct electorate *e, struct set_health *v) {
  size_t current = 0;
  for (size_t i = 0; i < e->voters.n; i++) {
    struct roster_daemon *d = e->voters.items[i];
    if (d->member.arbiter) continue;
    bool reached = reaches(e, v->primary, d),
         behind = d != v->primary && (d->member.lagging || d->member.locked || is_delayed(d));
    current += reached && !behind;
    if (reached && behind) daemon_list_add(e->roster->arena, &v->majority_awaits, d);
    if (!reached || behind) daemon_list_add(e->roster->arena, &v->index_awaits, d);
  }
  if (current >= e->write_majority) v->majority_awaits.n = 0;
}

// Follows space_lacks_majority() in common/repl. The primary must reach a write majority.
static bool majority_has_space(const struct electorate *e, const struct roster_daemon *primary) {
  size_t voters = 0, writers = 0;
  for (size_t i = 0; i < e->voters.n; i++) {
    const struct roster_daemon *d = e->voters.items[i];
    if (!reaches(e, primary, d) || d->member.low_disk || !strcmp(d->member.ineligible, INELIGIBLE_DISK_FULL)) continue;
    voters++;
    writers += !d->member.arbiter;
  }
  return voters >= e->majority && writers >= e->write_majority;
}

static enum set_condition judge_with_primary(const struct electorate *e, struct set_health *v) {
  v->can_elect = true;
  judge_point(e, v);
  v->has_write_majority = votes_for(e, v->primary, false) >= e->write_majority;
  if (v->has_write_majority) find_awaited(e, v);
  if (v->primary->member.stalled) return SET_STALLED;
  if (v->primary->member.locked) return SET_LOCKED;
  if (v->primary->member.low_disk) return SET_DISK_FULL;
  if (!v->has_write_majority) return SET_NO_WRITE_MAJORITY;
  return majority_has_space(e, v->primary) ? SET_WRITABLE : SET_DISK_FULL;
}

// The members of a new set lack its configuration too, but only for a moment. A member therefore counts as emptied once a
// peer that has the configuration reports its long silence.
static bool is_emptied(const struct electorate *e, const struct roster_daemon *d) {
  if (!takes_part(d) || !doc_has(d->faults, "uninitiated")) return false;
  struct daemon_list peers = roster_set(e->roster, d->set);
  for (size_t i = 0; i < peers.n; i++) {
    const bson_t *links = takes_part(peers.items[i]) ? peers.items[i]->links : NULL;
    if (link_report_lists(links, "unheard", d->id)) return true;
  }
  return false;
}

static enum set_condition judge_without_primary(const struct electorate *e, struct set_health *v) {
  bool has_candidate = false;
  for (size_t i = 0; i < e->voters.n; i++)
    if (is_emptied(e, e->voters.items[i])) daemon_list_add(e->roster->arena, &v->emptied, e->voters.items[i]);
  if (v->emptied.n && e->voters.n - v->missing.n - v->emptied.n < e->majority)
    return v->mismatch ? SET_MISMATCHED : SET_NO_MAJORITY;
  for (size_t i = 0; i < e->voters.n; i++) {
    struct roster_daemon *d = e->voters.items[i];
    if (takes_part(d) && d->member.abstains) daemon_list_add(e->roster->arena, &v->abstaining, d);
    if (!takes_part(d) || d->member.passive) continue;
    bool stands = !*d->member.ineligible;
    has_candidate |= stands;
    if (!can_win(e, d)) continue;
    if (!stands) daemon_list_add(e->roster->arena, &v->ineligible, d);
    v->can_elect |= stands;
    v->has_write_majority |= votes_for(e, d, false) >= e->write_majority;
  }
  if (v->mismatch) return SET_MISMATCHED;
  if (e->voters.n - v->missing.n < e->majority) return SET_NO_MAJORITY;
  if (!has_candidate) return SET_NO_CANDIDATE;
  return v->can_elect ? SET_ELECTING : SET_PARTITIONED;
}

// A link that is lost in both directions belongs to the member with more lost links, which keeps the groups few.
static void find_lost_links(const struct roster *r, const struct daemon_list *members, struct set_health *v) {
  size_t *degree = arena_zalloc(r->arena, (members->n + 1) * sizeof *degree);
  struct lost_links **end = &v->lost_links;
  for (size_t i = 0; i < members->n; i++)
    for (size_t j = 0; j < members->n; j++) degree[i] += is_lost(r, members->items[i], members->items[j]);
  for (size_t i = 0; i < members->n; i++) {
    struct roster_daemon *d = members->items[i];
    struct daemon_list peers[2] = {{0}}; // by one_way
    if (v->primary && !d->member.arbiter && is_broken(r, v->primary, d)) daemon_list_add(r->arena, &v->detached, d);
    for (size_t j = 0; degree[i] && j < members->n; j++) {
      struct roster_daemon *peer = members->items[j];
      bool one_way = !is_lost(r, peer, d), owns = degree[i] == degree[j] ? i < j : degree[i] > degree[j];
      if (is_lost(r, d, peer) && (one_way || owns)) daemon_list_add(r->arena, &peers[one_way], peer);
    }
    for (int one_way = 0; one_way <= 1; one_way++) {
      if (!peers[one_way].n) continue;
      *end = arena_alloc(r->arena, sizeof **end);
      **end = (struct lost_links){.member = d, .peers = peers[one_way], .one_way = one_way};
      end = &(*end)->next;
    }
  }
}

// A daemon without a link report has just started, so the other daemon may not have tried to reach it since.
static bool misses(const struct roster *r, const struct roster_daemon *from, const struct roster_daemon *to) {
  return r->is_cut(from, to) ||
         (r->doubts && to->links && link_report_lists(from->faults, "unreached", to->id) && !r->doubts(from, to));
}

static bool is_newest_primary(const struct roster *r, const struct roster_daemon *d) {
  for (size_t i = 0; i < r->all.n; i++) {
    const struct roster_daemon *rival = r->all.items[i];
    if (daemon_is(rival, DAEMON_PRIMARY) && !strcmp(rival->set, d->set) && rival->member.term > d->member.term)
      return false;
  }
  return true;
}

// Sets send their requests to each other's primaries, so only those links matter.
static void find_unreached(const struct roster *r, struct set_health *v) {
  for (size_t i = 0; i < r->all.n; i++) {
    struct roster_daemon *d = r->all.items[i];
    if (!daemon_is(d, DAEMON_PRIMARY) || !takes_part(d) || d->retired || !strcmp(d->set, v->primary->set)) continue;
    if (!misses(r, v->primary, d) || !is_newest_primary(r, d)) continue;
    daemon_list_add(r->arena, &v->unreached, d);
    if (misses(r, d, v->primary)) daemon_list_add(r->arena, &v->unreached_by, d);
  }
}

struct set_health health_judge(const struct roster *r, const char *set) {
  struct daemon_list members = roster_set(r, set);
  struct electorate e = electorate_of(r, &members);
  struct set_health v = {.voters = (int)e.voters.n};
  for (size_t i = 0; i < members.n; i++) {
    struct roster_daemon *d = members.items[i];
    if (!v.mismatch) v.mismatch = d->mismatch;
    if (daemon_votes(d) && !takes_part(d)) daemon_list_add(r->arena, &v.missing, d);
    if (d->retired) continue;
    v.members++;
    if (takes_part(d) && daemon_is(d, DAEMON_STARTING)) daemon_list_add(r->arena, &v.starting, d);
    if (takes_part(d) && d->member.low_disk) daemon_list_add(r->arena, &v.low_disk, d);
  }
  find_primaries(&e, &members, &v);
  find_lost_links(r, &members, &v);
  if (v.primary && !v.primary->retired) find_unreached(r, &v);
  v.condition = v.primary ? judge_with_primary(&e, &v) : judge_without_primary(&e, &v);
  INVARIANT(!v.can_elect || 2 * v.missing.n < e.voters.n);
  return v;
}

const char *health_blocked_text(struct arena *a, enum set_condition condition, const char *set) {
  if (condition == SET_LOCKED)
    return arena_printf(a, "The primary of %s is locked by fsyncLock. Writes wait until fsyncUnlock.", set);
  INVARIANT(condition == SET_STALLED);
  return arena_printf(a,
                      "The primary of %s is stalled. Writes wait until the stall ends, and no election follows. "
                      "'%s' ends it at once.",
                      set, user_command(a, "continue"));
}

bool health_check_unblocked(struct arena *a, const bson_t *faults, const char *set, struct error *err) {
  struct member_facts facts = {0};
  member_facts_read(&facts, "", (struct member_replies){.faults = faults});
  if (!facts.stalled && !facts.locked) return true;
  return error_set(err, ERR_OperationFailed, "The command was not run. %s",
                   health_blocked_text(a, facts.stalled ? SET_STALLED : SET_LOCKED, set));
}

const char *health_condition_name(enum set_condition condition) {
  static const char *const names[] = {
      [SET_MISMATCHED] = "mismatched",
      [SET_NO_MAJORITY] = "no majority",
      [SET_NO_CANDIDATE] = "no candidate",
      [SET_PARTITIONED] = "partitioned",
      [SET_ELECTING] = "electing",
      [SET_STALLED] = "stalled",
      [SET_LOCKED] = "locked",
      [SET_DISK_FULL] = "disk full",
      [SET_NO_WRITE_MAJORITY] = "no write majority",
      [SET_WRITABLE] = "writable",
  };
  return names[condition];
}

static void lost_links_append(struct arena *a, const struct lost_links *links, bson_t *out) {
  BSON_APPEND_UTF8(out, "name", links->member->name);
  daemon_list_append(a, &links->peers, "peers", out);
  if (links->one_way) BSON_APPEND_BOOL(out, "oneWay", true);
}

const char *backlog_cause_name(enum backlog_cause cause) {
  static const char *const names[BACKLOG_CAUSES] = {"lag", "delay", "lock", "unreached"};
  return names[cause];
}

void point_health_append(struct arena *a, const struct point_health *point, bson_t *out) {
  struct bson_array rows = {.bson = arena_bson(a)};
  for (enum backlog_cause cause = 0; cause < BACKLOG_CAUSES; cause++) {
    for (size_t i = 0; i < point->awaits[cause].n; i++) {
      bson_t *row = ARENA_BCON(a, "name", BCON_UTF8(point->awaits[cause].items[i]->name), "cause",
                               BCON_UTF8(backlog_cause_name(cause)));
      bson_array_add(&rows, row);
    }
  }
  BCON_APPEND(out, "ageSeconds", BCON_INT64(point->age_seconds), "waitsFor", BCON_ARRAY(rows.bson));
  if (point->outlasts_history) BSON_APPEND_BOOL(out, "historyExhausted", true);
}

void health_append(struct arena *a, const struct set_health *v, bson_t *out) {
  BCON_APPEND(out, "condition", BCON_UTF8(health_condition_name(v->condition)), "canElect", BCON_BOOL(v->can_elect),
              "members", BCON_INT32(v->members), "voters", BCON_INT32(v->voters));
  daemon_list_append(a, &v->missing, "missing", out);
  daemon_list_append(a, &v->majority_awaits, "majorityAwaits", out);
  daemon_list_append(a, &v->index_awaits, "indexAwaits", out);
  if (v->starting.n) daemon_list_append(a, &v->starting, "starting", out);
  if (v->emptied.n) daemon_list_append(a, &v->emptied, "emptied", out);
  if (v->ineligible.n) daemon_list_append(a, &v->ineligible, "ineligible", out);
  struct bson_array groups = {.bson = arena_bson(a)};
  for (const struct lost_links *links = v->lost_links; links; links = links->next) {
    bson_t *group = arena_bson(a);
    lost_links_append(a, links, group);
    bson_array_add(&groups, group);
  }
  if (groups.n) BSON_APPEND_ARRAY(out, "lostLinks", groups.bson);
  if (v->detached.n) daemon_list_append(a, &v->detached, "detached", out);
  if (v->low_disk.n) daemon_list_append(a, &v->low_disk, "lowDiskSpace", out);
  if (v->primary) BSON_APPEND_UTF8(out, "primary", v->primary->name);
  if (v->minority_primary) BSON_APPEND_UTF8(out, "minorityPrimary", v->minority_primary->name);
  if (v->mismatch) BSON_APPEND_UTF8(out, "mismatch", v->mismatch);
  if (v->unreached.n) daemon_list_append(a, &v->unreached, "unreachedPrimaries", out);
  if (v->point.is_on) BSON_APPEND_BOOL(out, "hasMajorityPoint", true);
  if (!v->point.age_seconds) return;
  bson_t *reads = arena_bson(a);
  point_health_append(a, &v->point, reads);
  BSON_APPEND_DOCUMENT(out, "majorityReads", reads);
}
