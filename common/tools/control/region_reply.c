#include "common/tools/control/region_reply.h"

#include <string.h>

#include "common/bson/doc_array.h"
#include "common/tools/control/list_text.h"

const char *region_count_text(struct arena *a, const char *region, size_t n, const char *noun) {
  return arena_printf(a, "%zu %s%s in region %s", n, noun, n == 1 ? "" : "s", region);
}

void region_announce(const struct controller *c, const char *event, const char *region, const char *text) {
  const struct roster_daemon whole = {.name = arena_printf(c->roster->arena, "region:%s", region), .set = ""};
  controller_announce(c, event, &whole, text);
}

// --- the outcomes of the sets ---

static struct set_outcome *outcome_of(const struct set_outcomes *all, const char *set) {
  for (size_t i = 0; i < all->n; i++)
    if (!strcmp(all->items[i].set, set)) return &all->items[i];
  return nullptr;
}

void set_outcomes_put(struct arena *a, struct set_outcomes *all, const char *set, struct election election) {
  if (!outcome_of(all, set)) ARENA_PUSH(a, all->items, all->n, all->capacity, (struct set_outcome){set});
  election.text = election.text && *election.text ? arena_strdup(a, election.text) : nullptr;
  outcome_of(all, set)->election = election;
}

struct settling {
  const struct controller *controller;
  struct daemon_list firsts; // one daemon of each set
  struct disturbance change;
  bool waits;
  struct arena *arena;
  struct set_outcomes all;
};

static void settle_set(struct operation *op, size_t i, void *ctx) {
  struct settling *x = ctx;
  struct election outcome = {};
  x->controller->settle(op, x->controller, x->firsts.items[i], x->change, x->waits ? &outcome : nullptr);
  set_outcomes_put(x->arena, &x->all, x->firsts.items[i]->set, outcome);
}

struct set_outcomes set_outcomes_settle(struct operation *op, const struct controller *c,
                                        const struct daemon_list *daemons, struct disturbance change, bool waits) {
  struct settling x = {.controller = c, .change = change, .waits = waits, .arena = op->arena};
  for (size_t i = 0; i < daemons->n; i++) {
    if (outcome_of(&x.all, daemons->items[i]->set)) continue;
    set_outcomes_put(x.arena, &x.all, daemons->items[i]->set, (struct election){});
    daemon_list_add(x.arena, &x.firsts, daemons->items[i]);
  }
  if (x.firsts.n) op_parallel(op, x.firsts.n, settle_set, &x);
  return x.all;
}

// The formats take a list of primaries, or of sets if they have none.
static const struct {
  const char *one, *several;
} sentences[] = {
    [ELECTION_NEW] = {"%s is the new primary.", "%s are the new primaries."},
    [ELECTION_UNCHANGED] = {"%s is still the primary.", "%s are still the primaries."},
    [ELECTION_SOME_PRIMARY] = {"%s is the primary.", "%s are the primaries."},
    [ELECTION_NO_MAJORITY] = {"%s has no majority, so it cannot elect a primary.",
                              "%s have no majority, so they cannot elect a primary."},
};

static const char *group_text(struct arena *a, const struct set_outcomes *all, enum election_result result) {
  struct bson_array names = {.bson = arena_bson(a)};
  for (const struct set_outcome *o = all->items; o < all->items + all->n; o++)
    if (o->election.result == result) bson_array_add_str(&names, o->election.primary ? o->election.primary : o->set);
  if (!names.n) return nullptr;
  return arena_printf(a, names.n == 1 ? sentences[result].one : sentences[result].several, list_text(a, names.bson));
}

void set_outcomes_append(struct arena *a, const struct set_outcomes *all, const char *text, bson_t *reply) {
  struct bson_array rows = {.bson = arena_bson(a)};
  const char *more = nullptr;
  for (enum election_result result = ELECTION_NEW; all->n && result <= ELECTION_NO_MAJORITY; result++)
    more = join_sentences(a, more, group_text(a, all, result));
  for (size_t i = 0; i < all->n; i++) {
    const struct election *e = &all->items[i].election;
    bool is_routers = !strcmp(all->items[i].set, ROUTER_SET);
    if (!e->text || (is_routers && e->primary)) continue;
    if (e->result == ELECTION_OTHER && !(more && strstr(more, e->text))) more = join_sentences(a, more, e->text);
    if (is_routers) continue;
    bson_t *row = ARENA_BCON(a, "set", BCON_UTF8(all->items[i].set), "afterMs", BCON_INT64(e->after_ms), "text",
                             BCON_UTF8(e->text));
    if (e->primary) BSON_APPEND_UTF8(row, "leads", e->primary);
    bson_array_add(&rows, row);
  }
  if (rows.n) BSON_APPEND_ARRAY(reply, "sets", rows.bson);
  BSON_APPEND_UTF8(reply, "text", more ? arena_printf(a, "%s. %s", text, more) : text);
}

// --- cut links ---

// Returns the number of the region's daemons, or 0 unless it is a result for region_of_cuts().
static size_t size_if_cut(const struct roster *r, const char *region) {
  size_t size = 0;
  for (size_t i = 0; i < r->all.n; i++) {
    const struct roster_daemon *d = r->all.items[i];
    bool is_inside = daemon_is_in_region(d, region), has_cut = false;
    for (size_t k = 0; k < r->all.n; k++) {
      if (!r->is_cut(d, r->all.items[k])) continue;
      if (daemon_is_in_region(r->all.items[k], region) == is_inside) return 0;
      has_cut = true;
    }
    if (is_inside && !has_cut && !d->retired && !d->external) return 0;
    size += is_inside && has_cut;
  }
  return size;
}

const char *region_of_cuts(const struct roster *r) {
  const char *best = nullptr;
  size_t least = SIZE_MAX;
  for (size_t i = 0; i < r->all.n; i++) {
    const char *region = daemon_region(r->all.items[i]);
    size_t first = 0;
    while (region && !daemon_is_in_region(r->all.items[first], region)) first++;
    size_t size = region && first == i ? size_if_cut(r, region) : 0;
    if (!size || size >= least) continue;
    least = size;
    best = region;
  }
  return best;
}
