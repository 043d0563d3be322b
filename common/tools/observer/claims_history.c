// Derives the claims about past elections from the members' records (claims.h).
//
// An election consists of the winner's records of one process and one term. Its cause and its duration are what the winner
// has recorded, so they do not depend on the observer.
#include <math.h>
#include <string.h>

#include "common/tools/control/list_text.h"
#include "common/tools/observer/claims.h"

enum {
  MAX_NAMED_REFUSALS = 2, // the JSON has all
  BACKLOG_MS = 1000,      // a resumed member reads the messages that have waited for it within this time
};

#define PUT CLAIM_PUT

struct search {
  struct arena *a;
  const struct evidence *e;
  const char *set;
  struct claims claims;
};

struct election_records {
  const struct daemon_state *winner;
  const struct record *first; // the winner's oldest
  const struct record *start; // its timeout or the handover, or NULL
  const struct record *won, *writable;
  int64_t term;
  double began_ms; // the former primary's last message, or else the oldest of these records
};

static bool has(const struct record *r, const char *field, const char *value) {
  return !strcmp(doc_str(r->fields, field, ""), value);
}

static bool is(const struct record *r, const char *kind) {
  return !strcmp(r->kind, kind);
}

static int64_t term_of(const struct record *r) {
  return doc_i64(r->fields, "term", 0);
}

static const struct records *records_of(const struct search *s, const char *id) {
  static const struct records none;
  const struct records *records = map_gets(s->e->records, id);
  return records ? records : &none;
}

// Returns the preceding record of the same process, or NULL.
static const struct record *before(const struct record *first, const struct record *r) {
  for (const struct record *other = r; other > first;)
    if ((--other)->run == r->run) return other;
  return NULL;
}

// Returns a daemon's first record of a kind in a term, or NULL.
static const struct record *find(const struct search *s, const char *id, const char *kind, int64_t term) {
  const struct records *all = records_of(s, id);
  for (size_t i = 0; i < all->n; i++)
    if (is(&all->items[i], kind) && term_of(&all->items[i]) == term) return &all->items[i];
  return NULL;
}

static const char *peer_name(const struct search *s, const struct record *r) {
  const char *host = doc_str(r->fields, "peer", NULL);
  return host ? evidence_name(s->e, host, host) : NULL;
}

// Returns true if the member, according to its records before `last`, had just resumed when it read a message at `read_ms`.
// That message can be much older.
static bool read_backlog(const struct record *first, const struct record *last, double read_ms) {
  for (const struct record *r = last; (r = before(first, r)) && r->time_ms >= read_ms - BACKLOG_MS;)
    if (is(r, "stood_still") && r->time_ms - doc_double(r->fields, "ms", 0) < read_ms) return true;
  return false;
}

// --- single records ---

// Returns CLAIM_KINDS if the record needs no sentence. `next` is the following record, or NULL.
static enum claim_kind kind_of(const struct record *r, const struct record *next) {
  static const struct {
    const char *record, *reason;
    enum claim_kind kind;
  } kinds[] = {{"last_append", NULL, CLAIM_LAST_ENTRY},
               {"connection_closed", NULL, CLAIM_CLOSED},
               {"connection_refused", NULL, CLAIM_REFUSED_PORT},
               {"timeout", "silence", CLAIM_SILENCE},
               {"postponed", "failover_time", CLAIM_POSTPONED},
               {"stood_still", NULL, CLAIM_STOOD_STILL},
               {"withheld", NULL, CLAIM_WITHHELD},
               {"transfer", NULL, CLAIM_TRANSFER},
               {"stepped_down", NULL, CLAIM_STEPPED_DOWN},
               {"vote_answered", NULL, CLAIM_REFUSAL},
               {"won", NULL, CLAIM_VOTES},
               {"committed", NULL, CLAIM_COMMITTED},
               {"primary_found", NULL, CLAIM_ROUTER_FOUND},
               {"started", NULL, CLAIM_STARTED},
               {"following", NULL, CLAIM_FOLLOWING},
               {"discarded", NULL, CLAIM_DISCARDED},
               {"caught_up", NULL, CLAIM_CAUGHT_UP}};
  bool is_repeated = doc_has(r->fields, "count") && (is(r, "withheld") || is(r, "vote_answered"));
  if (is_repeated || doc_bool(r->fields, "granted", false) || has(r, "reason", "arbiter")) return CLAIM_KINDS;
  if (is(r, "last_append") && next && is(next, "last_append")) return CLAIM_KINDS;
  if (is(r, "timeout") && !doc_has(r->fields, "silenceMs")) return CLAIM_KINDS;
  for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++)
    if (is(r, kinds[i].record) && (!kinds[i].reason || has(r, "reason", kinds[i].reason))) return kinds[i].kind;
  return CLAIM_KINDS;
}

static struct claim *add_step(struct search *s, enum claim_kind kind, const struct daemon_state *d,
                              const struct record *r, const char *key) {
  struct claim *c = claims_add(s->a, &s->claims, kind, d, "%s %s", d->id, key);
  c->record_ms = r->time_ms;
  c->when = (struct span){(int64_t)r->time_ms, (int64_t)r->time_ms};
  BCON_APPEND(c->values, "set", BCON_UTF8(s->set), "name", BCON_UTF8(d->name), "host", BCON_UTF8(d->id));
  return c;
}

// Appends the members whose votes the winner has counted, if its records show all of them.
static void put_voters(struct search *s, struct claim *c, const struct record *first, const struct record *won) {
  struct bson_array all = {.bson = arena_bson(s->a)}, others = {.bson = arena_bson(s->a)};
  bson_array_add_str(&all, c->witness->name);
  for (size_t i = 0; i < s->e->n; i++) {
    const struct daemon_state *d = s->e->daemons[i];
    for (const struct record *r = won;
         d->set == c->witness->set && (r = before(first, r)) && term_of(r) == term_of(won);) {
      if (!is(r, "vote_received") || !has(r, "peer", d->id) || doc_i64(r->fields, "forTerm", 0) != term_of(won))
        continue;
      if (!doc_bool(r->fields, "granted", false) || doc_has(r->fields, "preVote") || doc_has(r->fields, "late"))
        continue;
      bson_array_add_str(&others, d->name);
      bson_array_add_str(&all, d->name);
      break;
    }
  }
  if (all.n != doc_i64(won->fields, "votes", 0)) return;
  PUT(c, "votedBy", all.bson);
  PUT(c, "_others", others.bson);
}

static void add_steps(struct search *s, const struct daemon_state *d) {
  const struct records *all = records_of(s, d->id);
  for (size_t i = 0; i < all->n; i++) {
    const struct record *r = &all->items[i];
    if (d->is_router && !has(r, "set", s->set)) continue;
    enum claim_kind kind = kind_of(r, i + 1 < all->n ? r + 1 : NULL);
    if (kind == CLAIM_KINDS) continue;
    struct claim *c =
        add_step(s, kind, d, r, arena_printf(s->a, "%s %lld", r->run, (long long)doc_i64(r->fields, "n", 0)));
    c->peer = map_gets(s->e->by_id, doc_str(r->fields, "peer", ""));
    PUT(c, "peer", peer_name(s, r));
    bool is_vague = read_backlog(all->items, r, r->time_ms - doc_double(r->fields, "silenceMs", 0));
    bson_copy_to_excluding_noinit(r->fields, c->values, "set", "peer", "kind", "n", "mono", "time", "role", "last",
                                  "lastTerm", "commit", "applied", "majority", "pending", is_vague ? "silenceMs" : NULL,
                                  NULL);
    if (kind == CLAIM_DISCARDED) PUT(c, "_one", (bool)(doc_i64(r->fields, "from", 0) == doc_i64(r->fields, "to", 0)));
    if (kind == CLAIM_VOTES) put_voters(s, c, all->items, r);
  }
}

// --- absences ---

static bool begins_absence(const struct record *r) {
  enum daemon_status state = daemon_status_parse(doc_str(r->fields, "state", NULL));
  if (is(r, "probe")) return is_probe_failure(state);
  return is(r, "process") && (state == DAEMON_KILLED || state == DAEMON_ENDED || state == DAEMON_PAUSED);
}

// An absence lasts until the next record of the same source, whichever state that has.
static void add_absences(struct search *s, const struct daemon_state *d) {
  const struct records *all = records_of(s, d->id);
  for (size_t i = 0; i < all->n; i++) {
    const struct record *r = &all->items[i], *next = r + 1, *end = all->items + all->n;
    if (!begins_absence(r)) continue;
    const char *key = arena_printf(s->a, "%s %lld", r->kind, (long long)r->time_ms);
    struct claim *away = add_step(s, CLAIM_AWAY, d, r, key);
    PUT(away, "state", doc_str(r->fields, "state", ""));
    while (next < end && next->kind != r->kind) next++;
    if (next == end) continue;
    struct record last = *next;
    last.time_ms = doc_double(next->fields, "returned", next->time_ms);
    struct claim *ended = add_step(s, CLAIM_AWAY_ENDED, d, &last, key);
    BCON_APPEND(ended->values, "away", BCON_UTF8(away->id), "state", BCON_UTF8(doc_str(r->fields, "state", "")));
    if (has(next, "state", "unknown") && !doc_has(next->fields, "returned")) PUT(ended, "unknown", true);
  }
}

// --- elections ---

// Returns the record that began the winner's last round, or NULL if it stood on request or the record is gone.
static const struct record *find_start(const struct election_records *x) {
  for (const struct record *r = x->won; (r = before(x->first, r)) && term_of(r) >= x->term - 1;) {
    if (is(r, "timeout") || (is(r, "transfer_received") && doc_bool(r->fields, "accepted", false))) return r;
    if (is(r, "following") || is(r, "won")) break;
  }
  return NULL;
}

// Returns the term in which the winner last followed the former primary, or 0.
static int64_t find_former_term(const struct election_records *x) {
  if (is(x->start, "transfer_received")) return x->term - 1;
  for (const struct record *r = x->start; (r = before(x->first, r));)
    if (is(r, "following")) return has(r, "peer", doc_str(x->start->fields, "peer", "")) ? term_of(r) : 0;
  return 0;
}

// Returns false if a record shows that the set had no primary before the winner got the former one's last message.
static bool bounds_outage(const struct search *s, const struct election_records *x, int64_t former_term) {
  const char *former = doc_str(x->start->fields, "peer", "");
  const struct record *won = find(s, former, "won", former_term), *left = find(s, former, "stepped_down", former_term);
  if ((left && left->time_ms < x->began_ms) || (won && !find(s, former, "writable", former_term))) return false;
  return !read_backlog(x->first, x->won, x->began_ms);
}

// Returns the next claim of a kind from position *i on whose record lies within the election, or NULL.
static const struct claim *next_step(const struct search *s, const struct election_records *x, enum claim_kind kind,
                                     size_t *i) {
  while (*i < s->claims.n) {
    const struct claim *c = s->claims.items[(*i)++];
    if (c->kind == kind && c->record_ms >= x->began_ms && c->record_ms <= x->won->time_ms) return c;
  }
  return NULL;
}

static const char *put_handover(struct search *s, const struct election_records *x, struct claim *c) {
  const char *former = doc_str(x->start->fields, "peer", "");
  const struct record *won = find(s, former, "won", x->term - 1);
  bool is_caretaker = won && doc_has(won->fields, "caretaker") && !find(s, former, "writable", x->term - 1);
  const struct records *all = records_of(s, former);
  const char *reason = is_caretaker ? "ineligible" : NULL;
  for (const struct record *r = all->items; !is_caretaker && r && r < all->items + all->n; r++)
    if (is(r, "transfer") && term_of(r) == x->term - 1 && has(r, "peer", x->winner->id))
      reason = doc_str(r->fields, "reason", NULL);
  BCON_APPEND(c->values, "cause", "handover", "_handover", BCON_BOOL(true));
  PUT(c, "handoverReason", reason);
  return claim_phrase(s->a, "cause", is_caretaker ? "caretaker" : "handover", c->values);
}

static const char *put_notice(struct search *s, const struct election_records *x, struct claim *c) {
  static const enum claim_kind notices[] = {CLAIM_CLOSED, CLAIM_SILENCE, CLAIM_POSTPONED};
  const struct claim *first = NULL, *step;
  const char *text = NULL;
  bool has_closed = false; // Another member's connection can close for a reason of its own.
  for (size_t i = 0; (step = next_step(s, x, CLAIM_CLOSED, &i));) has_closed |= step->witness == x->winner;
  for (size_t k = has_closed ? 0 : 1; k < sizeof notices / sizeof *notices; k++)
    for (size_t i = 0; (step = next_step(s, x, notices[k], &i));)
      if (step->peer && has(x->start, "peer", step->peer->id) && doc_has(step->values, "silenceMs") &&
          (!first || step->record_ms < first->record_ms))
        first = step;
  PUT(c, "stoodAfterMs", (int64_t)llround(doc_double(x->start->fields, "silenceMs", 0)));
  if (first) {
    BCON_APPEND(c->values, "cause", BCON_UTF8(first->kind == CLAIM_CLOSED ? "closed connection" : "silence"),
                "noticedBy", BCON_UTF8(first->witness->name), "noticedAfterMs",
                BCON_INT64(llround(doc_double(first->values, "silenceMs", 0))));
    text = claim_text(s->a, first);
  }
  for (enum claim_kind kind = CLAIM_STOOD_STILL; kind <= CLAIM_WITHHELD; kind++) {
    struct election_records period = *x;
    size_t i = 0;
    if (kind == CLAIM_STOOD_STILL) period.began_ms -= BACKLOG_MS;
    while ((step = next_step(s, &period, kind, &i)) && step->witness != x->winner) continue;
    if (step) text = join_sentences(s->a, text, claim_text(s->a, step));
  }
  return text;
}

// Appends the cause and the duration, and returns the sentences about the cause.
static const char *put_cause(struct search *s, const struct election_records *x, struct claim *c) {
  if (!x->start) return NULL;
  bool is_handover = is(x->start, "transfer_received");
  if (!doc_has(x->start->fields, "peer") || (!is_handover && !doc_has(x->start->fields, "silenceMs"))) {
    PUT(c, "cause", "no primary");
    return claim_phrase(s->a, "cause", "no primary", c->values);
  }
  int64_t former_term = find_former_term(x);
  double own_ms = doc_double(x->writable->fields, "mono", 0) - doc_double(x->start->fields, "mono", 0);
  c->when.earliest_ms = (int64_t)x->began_ms;
  PUT(c, "former", peer_name(s, x->start));
  if (former_term) PUT(c, "formerTerm", former_term);
  if (bounds_outage(s, x, former_term))
    PUT(c, "afterMs", (int64_t)ceil(doc_double(x->start->fields, "silenceMs", 0) + own_ms));
  return (is_handover ? put_handover : put_notice)(s, x, c);
}

static const char *put_votes(struct search *s, const struct election_records *x, struct claim *c) {
  struct bson_array rows = {.bson = arena_bson(s->a)};
  const struct claim *step;
  const char *text = NULL;
  bson_t voters;
  for (size_t i = 0; (step = next_step(s, x, CLAIM_VOTES, &i));) {
    if (doc_i64(step->values, "term", 0) != x->term) continue;
    text = claim_text(s->a, step);
    if (doc_doc(step->values, "votedBy", &voters)) PUT(c, "votedBy", &voters);
  }
  PUT(c, "votes", doc_i64(x->won->fields, "votes", 0));
  PUT(c, "voters", doc_i64(x->won->fields, "voters", 0));
  for (size_t i = 0; (step = next_step(s, x, CLAIM_REFUSAL, &i));) {
    // After a cut, a voter also answers the delayed requests of earlier elections.
    if (doc_i64(step->values, "forTerm", 0) <= doc_i64(c->values, "formerTerm", 0)) continue;
    bson_t *row =
        ARENA_BCON(s->a, "name", BCON_UTF8(step->witness->name), "candidate",
                   BCON_UTF8(doc_str(step->values, "peer", "")), "preVote", BCON_BOOL(doc_has(step->values, "preVote")),
                   "reason", BCON_UTF8(doc_str(step->values, "reason", "")));
    bson_array_add(&rows, row);
    if (rows.n <= MAX_NAMED_REFUSALS) text = join_sentences(s->a, text, claim_text(s->a, step));
  }
  if (rows.n) PUT(c, "refusals", rows.bson);
  return text;
}

// Returns the record of a kind that began a member's last absence which reaches into the election, or NULL.
static const struct record *find_absence(const struct records *all, const char *kind,
                                         const struct election_records *x) {
  const struct record *absence = NULL;
  for (const struct record *r = all->items; r && r < all->items + all->n && r->time_ms <= x->won->time_ms; r++) {
    enum daemon_status state = daemon_status_parse(doc_str(r->fields, "state", NULL));
    if (!is(r, kind)) continue;
    if (is_failure(state) || state == DAEMON_STOPPING || (is(r, "started") && r->time_ms > x->began_ms))
      absence = r;
    else if (r->time_ms <= x->began_ms)
      absence = NULL;
  }
  return absence;
}

// Returns true unless a later record or the member's present state shows that the absence has lasted into the outage.
static bool may_have_returned(const struct records *all, const struct record *absence, const struct daemon_state *d,
                              double began_ms) {
  bool is_current = !d->outdated && (!is(absence, "probe") || (double)d->received_ms >= began_ms);
  bool has_end = is_current && (is_failure(d->state) || d->state == DAEMON_STOPPING);
  for (const struct record *r = all->items; r < all->items + all->n; r++) {
    if (r->time_ms <= absence->time_ms) continue;
    bool is_active = is(r, "started") || is(r, "stood_still") || is(r, "following") || is(r, "caught_up");
    if (is_active && r->time_ms <= began_ms) return true;
    has_end |= is(r, absence->kind);
  }
  return absence->time_ms < began_ms && !has_end;
}

static void add_absence(struct search *s, const struct election_records *x, const struct daemon_state *d) {
  const struct records *all = records_of(s, d->id);
  const struct record *r = find_absence(all, "process", x);
  if (!r) r = find_absence(all, "probe", x);
  if (!r) r = find_absence(all, "started", x);
  if (!r || has(r, "state", "not started") || (d->removed && r->time_ms < x->began_ms)) return;
  if (may_have_returned(all, r, d, x->began_ms)) return;
  struct claim *c = add_step(s, CLAIM_ABSENT, d, r, arena_printf(s->a, "%lld", (long long)x->term));
  BCON_APPEND(c->values, "term", BCON_INT64(x->term), "state", BCON_UTF8(doc_str(r->fields, "state", r->kind)));
  PUT(c, "_resumed", doc_bool(r->fields, "resumed", false));
  PUT(c, "_observer", s->e->observer ? s->e->observer->name : NULL);
}

static struct claim *add_elected(struct search *s, const struct daemon_state *d, int64_t term, int64_t at_ms) {
  struct claim *c = claims_add(s->a, &s->claims, CLAIM_ELECTED, d, "%s %lld", s->set, (long long)term);
  c->when.latest_ms = at_ms;
  BCON_APPEND(c->values, "name", BCON_UTF8(d->name), "set", BCON_UTF8(s->set), "term", BCON_INT64(term));
  return c;
}

// Returns the time of the first sign that the set had lost its former primary, or 0 if no record shows a former primary.
// The winner's log has an entry of the last primary that was writable, so the records of an earlier one do not count.
static double find_first_notice(const struct search *s, const struct election_records *x) {
  double led_ms = 0, notice_ms = INFINITY;
  for (size_t i = 0; i < s->claims.n; i++) {
    const struct claim *c = s->claims.items[i];
    int64_t term = doc_i64(c->values, "term", 0);
    if ((c->kind == CLAIM_FOLLOWING || c->kind == CLAIM_COMMITTED) && term < x->term &&
        term >= doc_i64(x->won->fields, "lastTerm", 0))
      led_ms = fmax(led_ms, c->record_ms);
  }
  for (size_t i = 0; i < s->claims.n; i++) {
    const struct claim *c = s->claims.items[i];
    if (c->kind >= CLAIM_CLOSED && c->kind <= CLAIM_STEPPED_DOWN && c->record_ms > led_ms)
      notice_ms = fmin(notice_ms, c->record_ms);
  }
  return led_ms > 0 && notice_ms < x->won->time_ms ? notice_ms : led_ms;
}

static void add_election(struct search *s, struct election_records *x) {
  struct claim *c = add_elected(s, x->winner, x->term, (int64_t)ceil(x->writable->time_ms));
  x->won = x->writable;
  while (x->won && !is(x->won, "won")) x->won = before(x->first, x->won);
  if (!x->won || term_of(x->won) != x->term || doc_i64(x->won->fields, "voters", 0) < 2) return;
  x->start = find_start(x);
  x->began_ms = x->start ? x->start->time_ms - doc_double(x->start->fields, "silenceMs", 0) : x->won->time_ms;
  const char *cause = put_cause(s, x, c), *votes = put_votes(s, x, c);
  PUT(c, "_cause", cause);
  PUT(c, "_votes", votes);
  PUT(c, "explanation", join_sentences(s->a, cause, votes));
  if (!doc_has(c->values, "former")) x->began_ms = find_first_notice(s, x);
  for (size_t i = 0; x->began_ms > 0 && i < s->e->n; i++)
    if (s->e->daemons[i]->set == x->winner->set) add_absence(s, x, s->e->daemons[i]);
}

static void add_elections(struct search *s, const struct daemon_state *d) {
  const struct records *all = records_of(s, d->id);
  for (const struct record *r = all->items; r && r < all->items + all->n; r++)
    if (is(r, "writable") && find(s, d->id, "writable", term_of(r)) == r)
      add_election(s, &(struct election_records){d, all->items, .writable = r, .term = term_of(r)});
  if (d->probed == DAEMON_PRIMARY && d->elected_ms && !find(s, d->id, "writable", d->term))
    (void)add_elected(s, d, d->term, d->elected_ms);
}

struct claims claims_derive_history(struct arena *a, const struct evidence *e, const char *set) {
  struct search s = {a, e, set};
  for (size_t i = 0; i < e->n; i++) {
    const struct daemon_state *d = e->daemons[i];
    if (d->is_router || !strcmp(d->set, set)) add_steps(&s, d);
    if (!strcmp(d->set, set)) add_absences(&s, d);
  }
  for (size_t i = 0; i < e->n; i++)
    if (!strcmp(e->daemons[i]->set, set)) add_elections(&s, e->daemons[i]);
  return s.claims;
}
