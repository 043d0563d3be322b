#include "common/tools/observer/claim_log.h"

#include <string.h>

#include "common/base/arena_map.h"
#include "common/tools/control/link_report.h"
#include "common/tools/observer/claims_regions.h"
#include "common/tools/observer/fault_fields.h"

enum {
  GATHER_MS = 500,     // a round of probes
  PROMPT_MS = 1000,    // from a repair to the next probe, unless the observation has a gap
  UNSETTLED_MS = 3000, // an election waits this long for the probe that shows its cause
  SPREAD_MS = 1500,    // the probes of all daemons show a common failure within this time
  START_MS = 3000,     // a launcher starts all daemons of a region within this time
  RETURN_MS = 8000,    // the return of a daemon or the cut of a link waits this long for the rest of its region
};

// A set of claims with its own memory.
struct generation {
  struct arena *arena;
  struct claims claims;
  struct map *by_key;
  uint64_t version; // of the records from which it was derived
};

struct change {
  struct arena *arena; // holds the claim
  struct claim *claim;
  int64_t found_ms; // the time of the first claim_log_awaits_links() that has found it, or -1
};

struct claim_log {
  struct evidence *evidence;
  bool has_begun;
  struct generation present; // the claims that hold, and the unknown ones that may still end
  struct claims holding;
  struct map *histories; // a struct generation for each set
  struct change *queue;  // in the order of their times
  size_t n, capacity;
};

static struct generation generation_new(void) {
  struct arena *a = arena_new();
  return (struct generation){a, .by_key = map_in_arena(a)};
}

static void generation_add(struct generation *g, struct claim *c) {
  claims_append(g->arena, &g->claims, c);
  map_puts(g->by_key, c->key, c);
}

// --- the queue ---

static struct change *find_queued(const struct claim_log *l, const struct claim *c) {
  for (size_t i = l->n; i-- > 0;)
    if (!strcmp(l->queue[i].claim->id, c->id)) return l->queue[i].claim->state == c->state ? &l->queue[i] : NULL;
  return NULL;
}

static void dequeue(struct claim_log *l, struct change *change) {
  arena_free(change->arena);
  memmove(change, change + 1, (size_t)(l->queue + --l->n - change) * sizeof *change);
}

static void enqueue(struct claim_log *l, const struct claim *c) {
  if (claim_rules[c->kind].place == IN_SUMMARY) return;
  size_t at = l->n;
  while (at > 0 && l->queue[at - 1].claim->when.latest_ms > c->when.latest_ms &&
         strcmp(l->queue[at - 1].claim->key, c->key) != 0)
    at--;
  l->queue = arena_grow(l->evidence->arena, l->queue, l->n, &l->capacity, sizeof *l->queue);
  memmove(l->queue + at + 1, l->queue + at, (l->n++ - at) * sizeof *l->queue);
  struct arena *a = arena_new();
  l->queue[at] = (struct change){a, claim_copy(a, c), -1};
}

// Gives a queued claim its latest values. Returns false if it has left the queue.
static bool update_queued(const struct claim_log *l, const struct claim *c) {
  struct change *change = find_queued(l, c);
  if (!change) return false;
  bson_reinit(change->claim->values);
  (void)bson_concat(change->claim->values, c->values);
  change->claim->when = c->when;
  return true;
}

// --- ends ---

static bool serves(const struct daemon_state *d) {
  return daemon_reports(d) && !is_failure(d->state);
}

static bool misses(const struct daemon_state *d, const struct daemon_state *peer) {
  return link_report_lists(d->links, "unheard", peer->id) || link_report_lists(d->faults, "unreached", peer->id);
}

static enum claim_state ended_if(bool condition) {
  return condition ? CLAIM_ENDED : CLAIM_UNKNOWN;
}

static bool lacks_primary(const struct evidence *e, const struct daemon_state *d) {
  return !d->is_router && !evidence_primary(e, d->set);
}

static enum claim_state judge_link(const struct evidence *e, const struct claim *c) {
  const struct daemon_state *d = c->witness, *peer = c->peer;
  bool is_route = claim_rules[c->kind].ending == ENDS_WITH_ROUTE;
  // A route leads between primaries, so it would contradict the outage of either set.
  if (is_route && (lacks_primary(e, peer) || lacks_primary(e, d))) return CLAIM_UNKNOWN;
  if (!evidence_is_settled(e, d->set, NULL) || !evidence_is_settled(e, peer->set, NULL)) return c->state;
  bool has_reports = is_route || (!bson_empty(d->links) && !bson_empty(peer->links));
  return ended_if(serves(d) && serves(peer) && has_reports && !misses(d, peer) && !misses(peer, d) &&
                  !daemons_are_cut(d, peer));
}

// Returns true if the launcher has recorded the exit of a member that the claim describes as running.
static bool names_exited(const struct evidence *e, const struct claim *c) {
  for (size_t i = 0; i < e->n; i++) {
    const struct daemon_state *d = e->daemons[i];
    if ((d->state == DAEMON_KILLED || d->state == DAEMON_ENDED) && link_report_lists(c->values, "names", d->name))
      return true;
  }
  return false;
}

static enum claim_state judge_set(struct arena *a, const struct evidence *e, const struct claim *c, bson_t *changes) {
  const char *set = doc_str(c->values, "set", "");
  if (!evidence_is_settled(e, set, NULL)) return names_exited(e, c) ? CLAIM_UNKNOWN : c->state;
  for (size_t i = 0; i < e->n; i++) // Its older connections can stay open.
    if (e->daemons[i]->state == DAEMON_UNREACHABLE && link_report_lists(c->values, "names", e->daemons[i]->name) &&
        bson_empty(changes))
      BSON_APPEND_UTF8(changes, "_unreachable", e->daemons[i]->name);
  const struct daemon_state *primary = evidence_primary(e, set);
  enum claim_ending ending = claim_rules[c->kind].ending;
  if (ending == ENDS_WITH_HEALTH) return CLAIM_ENDED;
  if (ending == ENDS_WITH_RECOVERY) return ended_if(!primary || !evidence_has_open_silence(e, primary));
  struct set_health h = evidence_health(a, e, set);
  if (h.condition != SET_WRITABLE || !serves(h.primary->source)) return CLAIM_UNKNOWN;
  // While the cause lasts, the point of an idle set is current between two writes.
  return ended_if(ending != ENDS_WITH_CURRENT_POINT || !h.point.is_on || !h.majority_awaits.n);
}

// Returns true if the claim says what another router could reach than the one that observes now.
static bool is_of_former_observer(const struct evidence *e, const struct claim *c) {
  return e->observer && strcmp(doc_str(c->values, "_observer", e->observer->name), e->observer->name) != 0;
}

// A resumed primary has no role until it has learned whether it has a successor.
static enum claim_state judge_state(const struct evidence *e, const struct claim *c, bson_t *changes) {
  const struct daemon_state *d = c->witness;
  if (d->removed) return CLAIM_UNKNOWN;
  if (d->outdated || d->unconfirmed || (d->state == DAEMON_PRIMARY && evidence_primary(e, d->set) != d))
    return c->state;
  BCON_APPEND(changes, "state", BCON_UTF8(daemon_status_name(d->state)), "_returns", BCON_BOOL(d->was_down));
  // It may have run all the time, behind a cut that concerns only the former observer.
  if (d != e->observer && is_of_former_observer(e, c)) BSON_APPEND_UTF8(changes, "_other", e->observer->name);
  return ended_if(!d->peers_see);
}

// Returns the state of a claim that is no longer derived, and appends the values that have changed with its end.
static enum claim_state judge(struct arena *a, const struct evidence *e, const struct claim *c, bson_t *changes) {
  const struct daemon_state *d = c->witness;
  const struct claim_rules *rules = &claim_rules[c->kind];
  if (!evidence_is_complete(e)) return c->state;
  if (evidence_is_blind(e)) return rules->outlasts_blindness ? c->state : CLAIM_UNKNOWN;
  if (rules->end_has_state) BSON_APPEND_UTF8(changes, "state", daemon_status_name(d->state));
  if (rules->end_has_lag) BSON_APPEND_INT64(changes, "lagSeconds", d->lag_seconds);
  switch (rules->ending) {
  case ENDS_NEVER: return c->state;
  case ENDS_AT_ONCE: return CLAIM_ENDED;
  case ENDS_WITH_SIGHT: return ended_if(d == e->observer);
  case ENDS_WITH_STATE: return judge_state(e, c, changes);
  case ENDS_WITH_ANSWER: return ended_if(d == e->observer && serves(d));
  case ENDS_WITH_PROBE: return ended_if(c->peer == e->observer && daemon_reports(d));
  case ENDS_WITH_REPLY: return ended_if(daemon_reports(d));
  case ENDS_WITH_SAME_RUN: return ended_if(daemon_reports(d) && d->run == c->run);
  case ENDS_WITH_REPORT: return ended_if(!d || (daemon_reports(d) && d->run == c->run && d->probed == c->role));
  case ENDS_WITH_ROLE:
    return ended_if(serves(d) && d->run == c->run && (d->state == DAEMON_SECONDARY || d->state == DAEMON_PRIMARY));
  case ENDS_WITH_DEMOTION:
    if (d->state == DAEMON_PRIMARY) return c->state;
    return ended_if(serves(d) && d->run == c->run && d->state == DAEMON_SECONDARY);
  case ENDS_WITH_CATCH_UP: return ended_if(serves(d) && d->lag_seconds <= doc_i64(d->faults, "secondaryDelaySecs", 0));
  case ENDS_WITH_REPAIR: // The peer's last reply can precede the cut.
    return ended_if(d->row || daemon_reports(d) ||
                    (daemon_reports(c->peer) && BSON_MAX(c->peer->sent_ms, c->peer->faults_ms) > c->when.latest_ms));
  case ENDS_WITH_ROUTE:
  case ENDS_WITH_LINK: return judge_link(e, c);
  default: return judge_set(a, e, c, changes);
  }
}

// Returns true if later evidence can still end an unknown claim.
static bool may_still_end(const struct claim *c) {
  if (c->witness && c->witness->removed) return false;
  return !claim_rules[c->kind].stays_unknown;
}

// A condition that ends before its line is due leaves no trace, unless it deserves a line however short it was.
static void announce_end(struct claim_log *l, const struct claim *before, struct claim *end, bool is_replaced) {
  struct change *queued = find_queued(l, before);
  const struct claim_rules *rules = &claim_rules[before->kind];
  bool is_passing = before->patience_ms || (is_replaced && rules->is_provisional) ||
                    (rules->is_of_observer && is_of_former_observer(l->evidence, before));
  if (queued && is_passing && before->state == CLAIM_HOLDS)
    dequeue(l, queued);
  else if (end)
    enqueue(l, end);
}

static struct claim *end_of(struct arena *a, const struct evidence *e, const struct claim *before,
                            enum claim_state state, const bson_t *changes) {
  struct claim *end = claim_copy(a, before);
  const struct launcher_row *row = before->witness ? before->witness->row : NULL;
  end->state = state;
  end->is_old = false;
  end->patience_ms = 0;
  end->values = fields_override(a, before->values, changes);
  end->when = (struct span){0, BSON_MAX(e->latest_ms, before->when.latest_ms)};
  if (state == CLAIM_ENDED && before->witness && claim_rules[before->kind].ending == ENDS_WITH_REPLY)
    end->when.latest_ms = before->witness->faults_ms;
  if (row && claim_rules[before->kind].ending == ENDS_WITH_STATE && row->since.earliest_ms > before->when.latest_ms) {
    // The role comes from a later probe, so the return gets the launcher's time only if nothing can have happened in between.
    const struct daemon_state *d = before->witness;
    bool is_prompt =
        d->is_router || (d->sent_ms - row->since.latest_ms < PROMPT_MS && d->elected_ms < row->since.latest_ms);
    end->when = (struct span){row->since.earliest_ms, is_prompt ? row->since.latest_ms : end->when.latest_ms};
  }
  const char *end_record = claim_rules[before->kind].end_record;
  const struct records *records = end_record ? map_gets(e->records, before->witness->id) : NULL;
  for (size_t i = 0; records && i < records->n; i++) {
    const struct record *r = &records->items[i];
    if (!strcmp(r->kind, end_record) && r->time_ms > (double)before->when.latest_ms)
      end->when.latest_ms = BSON_MIN(end->when.latest_ms, (int64_t)r->time_ms + 1);
  }
  return end;
}

// --- the present ---

static void carry_over(struct claim_log *l, struct generation *g, const struct claim *before) {
  if (claim_rules[before->kind].place == IN_SUMMARY) return; // It must not outlast its evidence for a moment.
  bson_t *changes = arena_bson(g->arena);
  enum claim_state state = judge(g->arena, l->evidence, before, changes);
  bool is_kept = state == CLAIM_HOLDS || (state == CLAIM_UNKNOWN && may_still_end(before));
  if (state == before->state) {
    if (is_kept) generation_add(g, claim_copy(g->arena, before));
    return;
  }
  struct claim *end =
      end_of(g->arena, l->evidence, before, state, state == CLAIM_ENDED ? changes : arena_bson(g->arena));
  bool was_announced = before->patience_ms == 0 || !find_queued(l, before);
  announce_end(l, before, end, false);
  if (is_kept && was_announced) generation_add(g, end);
}

// A probe can see a daemon's return before the launcher's records of its absence arrive, which repeat that return.
static void drop_later_end(struct claim_log *l, const struct claim *c) {
  for (size_t i = l->n; i-- > 0;) {
    const struct claim *end = l->queue[i].claim;
    if (!strcmp(end->key, c->key) && end->state == CLAIM_ENDED && end->when.latest_ms > c->when.latest_ms)
      dequeue(l, &l->queue[i]);
  }
}

static void begin(struct claim_log *l, struct generation *g, struct claim *c, const struct claim *before) {
  c->id = arena_printf(g->arena, "%s %s %lld", c->key, claim_kind_name(c->kind), (long long)c->when.latest_ms);
  c->is_old = !l->has_begun;
  // The launcher has recorded the same fault twice, so the process has run in between.
  if (before && before->kind == c->kind && claim_rules[c->kind].ending == ENDS_WITH_STATE && before->when.earliest_ms &&
      c->when.earliest_ms) {
    bson_t *changes = doc_of_str(g->arena, "state", c->witness->is_router ? "router" : "starting");
    struct claim *end = end_of(g->arena, l->evidence, before, CLAIM_ENDED, changes);
    end->when.earliest_ms = 0;
    enqueue(l, end);
  } else if (before) {
    announce_end(l, before, NULL, true);
  } else if (claim_rules[c->kind].ending == ENDS_WITH_STATE && c->when.earliest_ms) {
    drop_later_end(l, c);
  }
  if (!c->is_old || !claim_rules[c->kind].is_only_news) enqueue(l, c);
}

static void follow(struct claim_log *l, struct generation *g, struct claim *c) {
  const struct claim *before = map_gets(l->present.by_key, c->key);
  enum claim_keeping keeping = claim_rules[c->kind].keeping;
  // A probe and the launcher can report the same state, and only the launcher's has a variant.
  bool lacks_variant = before && claim_rules[c->kind].ending == ENDS_WITH_STATE && (!*before->variant || !*c->variant);
  bool is_same =
      before && before->kind == c->kind && (c->continues || lacks_variant || !strcmp(before->variant, c->variant));
  if (c->continues && !is_same) return;
  // A claim that returns from being unknown is repeated only if its absence has had a line.
  if (!is_same || (before->state != CLAIM_HOLDS && claim_rules[c->kind].unknown)) {
    begin(l, g, c, before);
  } else if (c->continues || keeping == KEEPS_VALUES || (keeping == KEEPS_ANNOUNCED && !find_queued(l, before))) {
    struct claim *kept = claim_copy(g->arena, before);
    kept->witness = keeping == KEEPS_ANNOUNCED ? kept->witness : c->witness;
    kept->run = c->run;
    kept->role = c->role;
    kept->state = CLAIM_HOLDS;
    c = kept;
  } else {
    c->id = arena_strdup(g->arena, before->id);
    c->when = before->when;
    c->is_old = before->is_old;
    // The links of a region are repaired one by one, and a claim that has had no line needs none for its end.
    if (claim_is_folded(before) && !claim_is_folded(c)) CLAIM_PUT(c, "_folded", true);
    if (claim_rules[c->kind].ending != ENDS_WITH_STATE) (void)update_queued(l, c);
  }
  generation_add(g, c);
}

static void on_observation(void *log) {
  struct claim_log *l = log;
  if (!l->has_begun && !evidence_is_complete(l->evidence)) return;
  struct generation g = generation_new();
  struct claims derived = claims_derive(g.arena, l->evidence);
  for (size_t i = 0; i < derived.n; i++) follow(l, &g, derived.items[i]);
  for (size_t i = 0; i < l->present.claims.n; i++)
    if (!map_gets(g.by_key, l->present.claims.items[i]->key)) carry_over(l, &g, l->present.claims.items[i]);
  arena_free(l->present.arena);
  l->present = g;
  l->holding = (struct claims){0};
  for (enum claim_kind kind = 0; kind < CLAIM_KINDS; kind++)
    for (size_t i = 0; i < g.claims.n; i++)
      if (g.claims.items[i]->kind == kind && g.claims.items[i]->state == CLAIM_HOLDS)
        claims_append(g.arena, &l->holding, g.claims.items[i]);
  l->has_begun = true;
}

// --- the past ---

// Returns a number that changes whenever claims_derive_history() may have another result.
static uint64_t history_version(const struct evidence *e, const char *set) {
  uint64_t version = 1;
  for (size_t i = 0; i < e->n; i++) {
    const struct daemon_state *d = e->daemons[i];
    const struct records *records = map_gets(e->records, d->id);
    if (d->is_router || d->set == set) version += (records ? records->added : 0) + (uint64_t)(d->elected_ms + d->term);
    if (d->set == set && is_failure(d->state)) version += (uint64_t)d->received_ms;
  }
  return version;
}

// Returns true if a record that the claim can rest on has been dropped, so that a new derivation would know less. An election
// rests on all members' records since the former primary's term.
static bool has_lost_records(const struct evidence *e, const struct claim *c) {
  int64_t first_term = doc_i64(c->values, "formerTerm", doc_i64(c->values, "term", INT64_MAX));
  for (size_t i = 0; i < e->n; i++) {
    const struct records *r = e->daemons[i]->set == c->witness->set ? map_gets(e->records, e->daemons[i]->id) : NULL;
    if (r && (r->dropped_term >= first_term || r->dropped_ms >= (double)c->when.latest_ms)) return true;
  }
  return false;
}

static void follow_history(struct claim_log *l, const char *set) {
  struct generation *before = map_gets(l->histories, set);
  uint64_t version = history_version(l->evidence, set);
  if (before && before->version == version) return;
  struct generation g = generation_new();
  struct claims derived = claims_derive_history(g.arena, l->evidence, set);
  g.version = version;
  for (size_t i = 0; i < derived.n; i++) {
    struct claim *c = derived.items[i];
    const struct claim *known = before ? map_gets(before->by_key, c->key) : NULL;
    if (known && (bson_equal(known->values, c->values) || has_lost_records(l->evidence, known))) {
      generation_add(&g, claim_copy(g.arena, known));
      continue;
    }
    c->is_update = known;
    if (!known || !update_queued(l, c)) enqueue(l, c);
    generation_add(&g, c);
  }
  if (before) arena_free(before->arena);
  if (!before) map_puts(l->histories, set, before = bson_malloc(sizeof *before));
  *before = g;
}

// --- the log ---

static void free_history(void *generation) {
  arena_free(((struct generation *)generation)->arena);
  bson_free(generation);
}

static void clear(void *log) {
  struct claim_log *l = log;
  while (l->n) dequeue(l, &l->queue[l->n - 1]);
  map_free(l->histories, free_history);
  arena_free(l->present.arena);
}

void claim_log_restart(struct claim_log *l) {
  clear(l);
  l->histories = map_new();
  l->present = generation_new();
  l->has_begun = false;
}

struct claim_log *claim_log_new(struct evidence *e) {
  struct claim_log *l = arena_alloc(e->arena, sizeof *l);
  *l = (struct claim_log){e};
  claim_log_restart(l);
  arena_on_free(e->arena, clear, l);
  e->on_observation = on_observation;
  e->ctx = l;
  return l;
}

const struct claims *claim_log_current(const struct claim_log *l) {
  return l->has_begun ? &l->holding : NULL;
}

// --- the changes that are due ---

static bool has_queued_return(const struct claim_log *l, const struct daemon_state *d) {
  for (size_t i = l->n; i-- > 0;)
    if (l->queue[i].claim->witness == d && claim_rules[l->queue[i].claim->kind].ending == ENDS_WITH_STATE &&
        claim_is_of_return(l->queue[i].claim))
      return true;
  return false;
}

// Returns true if the claim is about a daemon's return, and the rest of its region may be about to follow.
static bool awaits_region(const struct claim_log *l, const struct claim *c, int64_t waited_ms) {
  bool is_incomplete = false;
  if (waited_ms >= RETURN_MS || c->is_old || !claim_is_of_return(c) || !c->witness->region) return false;
  for (size_t i = 0; i < l->evidence->n; i++) {
    const struct daemon_state *d = l->evidence->daemons[i];
    if (d->removed || d->region != c->witness->region) continue;
    bool is_coming = d->outdated || d->unconfirmed || d->state == DAEMON_STARTING || d->state == DAEMON_RECOVERING ||
                     is_probe_failure(d->state) || (is_failure(d->state) && waited_ms < START_MS);
    if (!is_coming && (is_failure(d->state) || !has_queued_return(l, d))) return false;
    is_incomplete |= is_coming;
  }
  return is_incomplete;
}

// Returns true if the change has waited for its own delay and for `gather_ms`.
static bool is_due(const struct claim_log *l, const struct change *change, int64_t now_ms, int64_t gather_ms) {
  const struct claim *c = change->claim;
  if (now_ms == INT64_MAX) return !c->patience_ms;
  if (awaits_region(l, c, now_ms - change->found_ms)) return false;
  bool awaits_cause = claim_rules[c->kind].awaits_cause && !evidence_is_settled(l->evidence, c->witness->set, NULL);
  return now_ms - change->found_ms >= BSON_MAX(c->patience_ms, awaits_cause ? UNSETTLED_MS : c->is_old ? 0 : gather_ms);
}

static bool probes_regions(const struct evidence *e) {
  return evidence_has_regions(e) && !map_count(e->launcher_rows);
}

bool claim_log_awaits_links(struct claim_log *l, int64_t now_ms) {
  int64_t first_ms = INT64_MAX, last_ms = INT64_MIN;
  for (size_t i = 0; i < l->n; i++) {
    struct change *change = &l->queue[i];
    if (change->found_ms < 0) change->found_ms = now_ms;
    if (change->claim->kind != CLAIM_CUT || change->claim->is_old) continue;
    first_ms = BSON_MIN(first_ms, change->found_ms);
    last_ms = BSON_MAX(last_ms, change->found_ms);
  }
  return now_ms < INT64_MAX && first_ms <= last_ms && now_ms - last_ms < SPREAD_MS && now_ms - first_ms < RETURN_MS &&
         probes_regions(l->evidence);
}

// Returns a flag for each change in the queue.
static bool *find_ready(const struct claim_log *l, struct arena *a, int64_t now_ms) {
  bool kinds[CLAIM_KINDS] = {0}; // those that are due, so that a claim does not miss the sentence which it can share
  bool *ready = arena_zalloc(a, l->n + 1);
  int64_t gather_ms = probes_regions(l->evidence) ? SPREAD_MS : GATHER_MS;
  size_t end = 0;
  for (size_t i = 0; i < l->n; i++) {
    enum claim_kind kind = l->queue[i].claim->kind;
    if (kinds[kind]) l->queue[i].claim->patience_ms = 0;
    if (!is_due(l, &l->queue[i], now_ms, kinds[kind] ? 0 : gather_ms) || (claim_rules[kind].step && now_ms < INT64_MAX))
      continue;
    end = i + 1;
    kinds[kind] = claim_rules[kind].merges;
  }
  for (size_t i = 0; i < l->n; i++) {
    const struct claim *c = l->queue[i].claim;
    const struct claim_rules *rules = &claim_rules[c->kind];
    ready[i] = rules->step || c->is_update ||
               (i < end && is_due(l, &l->queue[i], now_ms, rules->awaits_cause ? GATHER_MS : 0));
    if (!ready[i] && rules->awaits_cause) end = 0;
  }
  return ready;
}

// The changes for which one claim about a region stands leave the queue together.
static void complete_regions(const struct claim_log *l, struct arena *a, bool *ready) {
  struct claims queued = {0};
  for (size_t i = 0; i < l->n; i++) claims_append(a, &queued, l->queue[i].claim);
  struct claim **summaries = claims_summarize_regions(a, l->evidence, &queued);
  struct map *due = map_in_arena(a);
  for (size_t i = 0; i < l->n; i++)
    if (ready[i] && summaries[i]) (void)map_puts(due, summaries[i]->id, due);
  for (size_t i = 0; i < l->n; i++) ready[i] |= summaries[i] && map_gets(due, summaries[i]->id);
}

struct claims claim_log_take(struct claim_log *l, struct arena *a, int64_t now_ms) {
  struct claims due = {0};
  for (size_t i = 0; l->has_begun && i < l->evidence->n; i++)
    if (evidence_starts_set(l->evidence, i)) follow_history(l, l->evidence->daemons[i]->set);
  if (claim_log_awaits_links(l, now_ms)) return due;
  bool *ready = find_ready(l, a, now_ms);
  complete_regions(l, a, ready);
  for (size_t i = 0; i < l->n; ready++) {
    if (!*ready) {
      i++;
      continue;
    }
    claims_append(a, &due, claim_copy(a, l->queue[i].claim));
    dequeue(l, &l->queue[i]);
  }
  due = claims_fold_regions(a, l->evidence, &due);
  return claims_merge(a, &due, IN_LINES);
}
