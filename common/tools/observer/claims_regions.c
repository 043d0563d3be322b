#include "common/tools/observer/claims_regions.h"

#include <string.h>

#include "common/base/arena_map.h"
#include "common/tools/control/user_commands.h"

#define PUT CLAIM_PUT

// `name` is the key of the phrases in claims.def. `timer` and `repair` name the commands that begin and end the fault.
static const struct fault {
  enum claim_kind kind;
  const char *name, *timer, *repair;
} faults[] = {{CLAIM_KILLED, "killed", "kill", "revive"},
              {CLAIM_EXITED, "exited", "kill", "revive"},
              {CLAIM_PAUSED, "paused", "pause", "continue"},
              {CLAIM_UNREACHABLE, "silent", "kill"},
              {CLAIM_UNRESPONSIVE, "silent", "pause"},
              {CLAIM_STOPPING, "stopping", "kill"},
              {CLAIM_RESTARTED, "restarted", ""},
              {CLAIM_STALL, "stall", "stall", "continue"},
              {CLAIM_CLIENT_CUT, "client cut", "cut", "join"},
              {CLAIM_CUT, "cut", "cut", "join"}},
  any_absence = {CLAIM_KINDS, "absence", ""};

struct folding {
  struct arena *a;
  const struct evidence *e;
  const struct claims *all;
  struct claim **summaries; // one for each claim
  struct map *timers;       // the places in `summaries` of the timers, by timer_key()
};

// The positions of the claims for which one summary stands.
struct parts {
  size_t *at, n, capacity;
};

// --- regions ---

// The evidence keeps one copy of each name, so pointers can be compared.
static bool is_in(const struct daemon_state *d, const char *region) {
  return !d->removed && d->region == region;
}

static size_t size_of(const struct evidence *e, const char *region) {
  size_t n = 0;
  for (size_t i = 0; i < e->n; i++) n += is_in(e->daemons[i], region);
  return n;
}

static bool starts_region(const struct evidence *e, size_t index) {
  const struct daemon_state *d = e->daemons[index];
  for (size_t i = 0; d->region && i < index; i++)
    if (is_in(e->daemons[i], d->region)) return false;
  return d->region && !d->removed;
}

bool evidence_has_regions(const struct evidence *e) {
  for (size_t i = 0; i < e->n; i++)
    if (e->daemons[i]->region) return true;
  return false;
}

bool regions_are_cut(const struct evidence *e, const struct daemon_state *a, const struct daemon_state *b) {
  if (!a->region || !b->region || size_of(e, a->region) < 2 || size_of(e, b->region) < 2) return false;
  for (size_t i = 0; i < e->n; i++)
    for (size_t k = 0; is_in(e->daemons[i], a->region) && k < e->n; k++)
      if (is_in(e->daemons[k], b->region) && !daemons_are_cut(e->daemons[i], e->daemons[k])) return false;
  return true;
}

// --- parts ---

static bool is_back(const struct claim *c) {
  return claim_rules[c->kind].ending == ENDS_WITH_STATE && c->state == CLAIM_ENDED && !doc_has(c->values, "_other");
}

bool claim_is_of_return(const struct claim *c) {
  return is_back(c) || (c->kind == CLAIM_STARTING && c->state == CLAIM_HOLDS);
}

// Returns NULL if the claim is never a part.
static const struct fault *fault_of(const struct claim *c) {
  if (is_back(c)) return &any_absence;
  if (c->continues || c->state == CLAIM_UNKNOWN) return nullptr;
  if (c->state == CLAIM_ENDED && claim_rules[c->kind].ending == ENDS_WITH_STATE) return nullptr;
  for (size_t i = 0; i < sizeof faults / sizeof *faults; i++)
    if (faults[i].kind == c->kind) return &faults[i];
  return nullptr;
}

static const char *first_peer(const struct claim *c) {
  struct array_reader peers = array_at(c->values, "peers");
  const char *peer;
  return array_next_str(&peers, &peer) ? peer : "";
}

static const char *timer_key(struct arena *a, const char *name, const char *fault, const char *from) {
  return arena_printf(a, "%s %s %s", name, fault, from);
}

// Either end of a link can report its timer.
static struct claim **timer_of(const struct folding *f, const struct claim *c) {
  const char *fault = fault_of(c)->timer;
  struct claim **place =
      map_gets(f->timers, timer_key(f->a, c->witness->name, fault, c->peer ? c->peer->name : first_peer(c)));
  return place || !c->peer ? place : map_gets(f->timers, timer_key(f->a, c->peer->name, fault, c->witness->name));
}

static void fold_timers(const struct folding *f, const struct parts *p, struct claim *summary) {
  int64_t remaining_ms = 0;
  for (size_t i = 0; i < p->n; i++)
    if (!timer_of(f, f->all->items[p->at[i]])) return;
  for (size_t i = 0; i < p->n; i++) {
    struct claim **place = timer_of(f, f->all->items[p->at[i]]);
    *place = summary;
    remaining_ms = BSON_MAX(remaining_ms, doc_i64(f->all->items[place - f->summaries]->values, "remainingMs", 0));
  }
  PUT(summary, "remainingMs", remaining_ms);
}

static struct claim *summarize(const struct folding *f, const char *region, const struct parts *p) {
  const struct claim *first = f->all->items[p->at[0]];
  const struct fault *fault = fault_of(first);
  struct bson_array names = {.bson = arena_bson(f->a)};
  struct claim *c = claims_add(f->a, &(struct claims){}, CLAIM_REGION, nullptr, "%s %s", region, fault->name);
  c->state = first->state;
  c->when = first->when;
  int64_t first_ms = first->when.latest_ms;
  for (size_t i = 0; i < p->n; i++) {
    const struct span when = f->all->items[p->at[i]]->when;
    c->when =
        (struct span){BSON_MIN(c->when.earliest_ms, when.earliest_ms), BSON_MAX(c->when.latest_ms, when.latest_ms)};
    first_ms = BSON_MIN(first_ms, when.latest_ms);
    f->summaries[p->at[i]] = c;
  }
  c->id = arena_printf(f->a, "%s %s", c->key, first->id);
  for (size_t i = 0; i < f->e->n; i++)
    if (is_in(f->e->daemons[i], region) && !(fault->kind == CLAIM_STALL && f->e->daemons[i]->is_router))
      bson_array_add_str(&names, f->e->daemons[i]->name);
  BCON_APPEND(c->values, "region", BCON_UTF8(region), "fault", BCON_UTF8(fault->name), "names", BCON_ARRAY(names.bson),
              "lasts", BCON_BOOL(c->state == CLAIM_HOLDS));
  if (c->state != CLAIM_HOLDS) return c;
  PUT(c, "_firstAt", first_ms);
  PUT(c, "_observer", doc_str(first->values, "_observer", nullptr));
  const char *target = user_shell_word(f->a, arena_printf(f->a, "region:%s", region));
  if (fault->repair) PUT(c, "repair", arena_printf(f->a, "%s %s", fault->repair, target));
  fold_timers(f, p, c);
  return c;
}

// --- the daemons of a region ---

static bool is_alike(const struct claim *a, const struct claim *b) {
  const struct fault *of_a = fault_of(a), *of_b = fault_of(b);
  return of_a && of_b && !strcmp(of_a->name, of_b->name) && a->state == b->state &&
         !strcmp(first_peer(a), first_peer(b));
}

// That a daemon is back also says that it has started.
static void fold_starts(const struct folding *f, size_t back) {
  for (size_t i = 0; i < back; i++)
    if (!f->summaries[i] && f->all->items[i]->witness == f->all->items[back]->witness &&
        claim_is_of_return(f->all->items[i]))
      f->summaries[i] = f->summaries[back];
}

// Summarizes the claim at `first` if each other daemon of its region has a like one after it.
static void fold_daemons(const struct folding *f, size_t first) {
  const struct claim *c = f->all->items[first];
  const char *region = c->witness->region;
  struct parts p = {};
  for (size_t i = 0; i < f->e->n; i++) {
    const struct daemon_state *d = f->e->daemons[i];
    if (!is_in(d, region) || (c->kind == CLAIM_STALL && d->is_router)) continue;
    size_t k = first;
    while (k < f->all->n && (f->summaries[k] || f->all->items[k]->witness != d || !is_alike(c, f->all->items[k]))) k++;
    if (k == f->all->n) return;
    ARENA_PUSH(f->a, p.at, p.n, p.capacity, k);
  }
  if (p.n < 2) return;
  struct claim *summary = summarize(f, region, &p);
  if (c->kind == CLAIM_CLIENT_CUT) {
    PUT(summary, "peers", doc_of_str(f->a, "0", first_peer(c)));
    PUT(summary, "_far", first_peer(c));
  }
  for (size_t i = 0; is_back(c) && i < p.n; i++) fold_starts(f, p.at[i]);
}

// --- the links of a region ---

// The daemons outside a region that are cut from all daemons in it, and the claims about these links.
struct far_side {
  const char *region;
  struct map *links; // a struct parts for each daemon outside, by its id
  size_t size, n;    // the numbers of daemons in the region, and of those that are cut from all of them
};

static const struct parts *links_to(const struct far_side *s, const struct daemon_state *d) {
  const struct parts *p = map_gets(s->links, d->id);
  return p && p->n == s->size ? p : nullptr;
}

static bool has_link(const struct folding *f, const struct parts *p, const struct claim *c) {
  for (size_t i = 0; i < p->n; i++)
    if (!strcmp(f->all->items[p->at[i]]->key, c->key)) return true;
  return false;
}

static struct far_side find_far_side(const struct folding *f, const char *region, enum claim_state state) {
  struct far_side s = {region, map_in_arena(f->a), size_of(f->e, region)};
  for (size_t i = 0; i < f->all->n; i++) {
    const struct claim *c = f->all->items[i];
    if (f->summaries[i] || c->kind != CLAIM_CUT || c->state != state) continue;
    if (is_in(c->witness, region) == is_in(c->peer, region)) continue;
    const char *far = (is_in(c->witness, region) ? c->peer : c->witness)->id;
    struct parts *p = map_gets(s.links, far);
    if (!p) (void)map_puts(s.links, far, p = arena_zalloc(f->a, sizeof *p));
    if (has_link(f, p, c)) continue;
    ARENA_PUSH(f->a, p->at, p->n, p->capacity, i);
    s.n += p->n == s.size;
  }
  return s;
}

static bool covers_region(const struct evidence *e, const struct far_side *s, const char *region) {
  for (size_t i = 0; region && i < e->n; i++)
    if (is_in(e->daemons[i], region) && !links_to(s, e->daemons[i])) return false;
  return region;
}

static void summarize_cut(const struct folding *f, const struct far_side *s) {
  struct bson_array peers = {.bson = arena_bson(f->a)}, far = {.bson = arena_bson(f->a)};
  struct parts all = {};
  bool is_complete = true;
  for (size_t i = 0; i < f->e->n; i++) {
    const struct daemon_state *d = f->e->daemons[i];
    const struct parts *p = links_to(s, d);
    is_complete &= p || d->removed || d->region == s->region;
    if (!p) continue;
    for (size_t k = 0; k < p->n; k++) ARENA_PUSH(f->a, all.at, all.n, all.capacity, p->at[k]);
    bson_array_add_str(&peers, d->name);
    if (!covers_region(f->e, s, d->region))
      bson_array_add_str(&far, d->name);
    else if (starts_region(f->e, i))
      bson_array_add_str(&far, arena_printf(f->a, "the region %s", d->region));
  }
  if (!all.n) return;
  struct claim *summary = summarize(f, s->region, &all);
  PUT(summary, "peers", peers.bson);
  PUT(summary, "_far", is_complete ? doc_of_str(f->a, "0", "all other daemons") : far.bson);
}

// A link has two ends, so the region with the most links goes first. Of two regions, that is the smaller one.
static void fold_cuts(const struct folding *f, enum claim_state state) {
  for (;;) {
    struct far_side best = {};
    for (size_t i = 0; i < f->e->n; i++) {
      if (!starts_region(f->e, i)) continue;
      struct far_side s = find_far_side(f, f->e->daemons[i]->region, state);
      size_t links = s.n * s.size, most = best.n * best.size;
      if (s.n > 1 && (links > most || (links == most && s.size < best.size))) best = s;
    }
    if (!best.region) return;
    summarize_cut(f, &best);
  }
}

// --- all claims ---

struct claim **claims_summarize_regions(struct arena *a, const struct evidence *e, const struct claims *all) {
  struct folding f = {a, e, all, arena_zalloc(a, (all->n + 1) * sizeof *f.summaries)};
  if (!all->n || !evidence_has_regions(e)) return f.summaries;
  f.timers = map_in_arena(a);
  for (size_t i = 0; i < all->n; i++) {
    const struct claim *c = all->items[i];
    if (c->kind != CLAIM_TIMER || c->state != CLAIM_HOLDS) continue;
    const char *key = timer_key(a, c->witness->name, doc_str(c->values, "fault", ""), doc_str(c->values, "from", ""));
    (void)map_puts(f.timers, key, &f.summaries[i]);
  }
  for (size_t i = 0; i < all->n; i++) {
    const struct claim *c = all->items[i];
    if (!f.summaries[i] && c->kind != CLAIM_CUT && fault_of(c) && c->witness->region) fold_daemons(&f, i);
  }
  fold_cuts(&f, CLAIM_HOLDS);
  fold_cuts(&f, CLAIM_ENDED);
  return f.summaries;
}

struct claims claims_fold_regions(struct arena *a, const struct evidence *e, const struct claims *all) {
  struct claim **summaries = claims_summarize_regions(a, e, all);
  struct claims result = {};
  struct map *listed = map_in_arena(a);
  for (size_t i = 0; i < all->n; i++) {
    struct claim *c = all->items[i];
    if (summaries[i]) {
      if (!map_puts(listed, summaries[i]->id, summaries[i])) claims_append(a, &result, summaries[i]);
      c = claim_copy(a, c);
      PUT(c, "_folded", true);
    }
    claims_append(a, &result, c);
  }
  return result;
}
