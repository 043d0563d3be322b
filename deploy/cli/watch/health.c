#include "deploy/cli/watch/health.h"

#include <string.h>

#include "common/bson/doc_array.h"
#include "common/tools/control/link_report.h"
#include "common/workload/watch_database.h"
#include "deploy/cli/watch/fault_text.h"
#include "deploy/cli/watch/lost_links.h"
#include "deploy/cli/watch/majority_reads.h"
#include "deploy/cli/watch/output.h"

struct set_verdict set_judge(struct arena *a, const struct picture *p, const char *set) {
  return health_judge(picture_roster(a, p, set), set);
}

bool set_is_writable(const struct picture *p, const char *set) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  return set_judge(a, p, set).condition == SET_WRITABLE;
}

// Returns true if the observer reaches no member, and the cause is unknown.
static bool is_out_of_sight(const struct picture *p, const char *set) {
  for (size_t i = 0; i < p->n; i++) {
    const struct daemon_state *d = p->daemons[i];
    if (!d->removed && !d->is_router && !strcmp(d->set, set) && !is_probe_failure(d->state)) return false;
  }
  return true;
}

const char *set_text(const char *set) {
  return !strcmp(set, CONFIG_SET) ? "the config servers" : set;
}

// Returns the end of the sentence "There is no primary in SET".
static const char *no_primary_cause(struct arena *a, const struct set_verdict *v) {
  if (v->condition == SET_NO_CANDIDATE) return ", because no available member is electable";
  if (v->condition == SET_PARTITIONED) return ", because no member can reach a majority and be elected";
  if (v->condition == SET_NO_MAJORITY && v->emptied.n)
    return arena_printf(a, ", because %s %s no data and cannot vote%s. An election needs a majority",
                        names_text(a, &v->emptied), v->emptied.n > 1 ? "have" : "has",
                        v->missing.n ? arena_printf(a, ", and %s cannot be reached", names_text(a, &v->missing)) : "");
  if (v->condition == SET_NO_MAJORITY && v->members > 1)
    return arena_printf(a, ", and %zu of %d %smembers cannot be reached. An election needs a majority", v->missing.n,
                        v->voters, v->voters < v->members ? "voting " : "");
  if (v->starting.n)
    return arena_printf(
        a, ", and %s %s still starting. A member cannot be elected until it has the set's configuration and data",
        daemon_list_text(a, &v->starting), v->starting.n > 1 ? "are" : "is");
  return v->can_elect && v->members > 1 ? ", but enough members are available for an election" : "";
}

static const char *condition_text(struct arena *a, const struct set_verdict *v, const char *name) {
  if (v->mismatch) return arena_printf(a, "%s.", v->mismatch);
  if (v->condition == SET_WRITABLE) return NULL;
  if (v->condition == SET_STALLED || v->condition == SET_LOCKED) return health_blocked_text(a, v->condition, name);
  if (v->condition == SET_DISK_FULL && !v->primary->member.low_disk)
    return arena_printf(
        a, "Too few members of %s have disk space, so its primary rejects writes with OutOfDiskSpace (14031).", name);
  if (v->condition == SET_DISK_FULL)
    return arena_printf(a, "The primary of %s rejects writes with OutOfDiskSpace (14031), but reads continue.", name);
  if (v->primary || v->minority_primary)
    return arena_printf(a, "The primary of %s reaches too few members for a majority write%s.", name,
                        v->primary ? "" : ". It keeps its role only if it regains a majority in time");
  const char *text = arena_printf(a, "There is no primary in %s%s.", name, no_primary_cause(a, v));
  for (size_t i = 0; !v->can_elect && i < v->ineligible.n; i++) {
    const struct roster_daemon *d = v->ineligible.items[i];
    text = arena_printf(a, "%s %s cannot be elected, because %s.", text, d->name, d->member.ineligible);
  }
  return text;
}

const char *join_sentences(struct arena *a, const char *first, const char *second) {
  if (first && second) return arena_printf(a, "%s %s", first, second);
  return first ? first : second;
}

static const char *disk_text(struct arena *a, const struct set_verdict *v) {
  if (!v->low_disk.n) return NULL;
  return arena_printf(a, "%s %s too little disk space.%s", names_text(a, &v->low_disk),
                      v->low_disk.n > 1 ? "have" : "has",
                      v->condition == SET_DISK_FULL ? "" : " A secondary stops replicating when its disk is full.");
}

// The observer may be on the smaller side of a partition.
static const char *other_side_text(const struct set_verdict *v) {
  int silent = 0;
  for (size_t i = 0; i < v->missing.n; i++) silent += daemon_is(v->missing.items[i], "unresponsive");
  if (silent < 2 || 2 * silent <= v->voters) return NULL;
  return "If the unresponsive members are behind a partition, they may have a primary of their own.";
}

#define BETWEEN_SHARDS_TEXT                                                                                            \
  "Migrations between them, commits of transactions that write to both, and DDL commands and joins that need both "    \
  "wait or fail."

static const char *to_config_text(struct arena *a, const char *shard) {
  return arena_printf(
      a, "Migrations and DDL commands on %s wait or fail, and so do requests for which it must load a routing table.",
      shard);
}

static const char *cut_text(struct arena *a, const struct roster_daemon *from, const struct roster_daemon *to) {
  const char *effect = BETWEEN_SHARDS_TEXT;
  if (to->is_config) effect = to_config_text(a, from->set);
  if (from->is_config)
    effect = arena_printf(a, "The migrations and other commands that it sends to %s wait or fail.", to->set);
  return arena_printf(a, "The primary of %s cannot reach the primary of %s. %s", set_text(from->set), set_text(to->set),
                      effect);
}

// A cut in both directions belongs to the shard, whose text names the graver consequence, or else to the first shard.
static bool owns_cut(const struct set_verdict *v, const struct roster_daemon *peer) {
  if (!daemon_list_has(&v->unreached_by, peer) || peer->is_config) return true;
  return !v->primary->is_config && strverscmp(v->primary->set, peer->set) < 0;
}

const char *set_cut_text(struct arena *a, const struct set_verdict *v, const struct roster_daemon *peer) {
  return owns_cut(v, peer) ? cut_text(a, v->primary, peer) : NULL;
}

static const char *unreached_sets_text(struct arena *a, const struct set_verdict *v) {
  const char *text = NULL;
  for (size_t i = 0; i < v->unreached.n; i++) text = join_sentences(a, text, set_cut_text(a, v, v->unreached.items[i]));
  return text;
}

const char *set_condition_text(struct arena *a, const struct set_verdict *v, const char *set) {
  return join_sentences(a, join_sentences(a, condition_text(a, v, set_text(set)), other_side_text(v)), disk_text(a, v));
}

const char *set_verdict_text(struct arena *a, const struct set_verdict *v, const char *set) {
  const char *text = join_sentences(a, set_condition_text(a, v, set), lost_links_text(a, v, set_text(set)));
  return join_sentences(a, join_sentences(a, text, majority_reads_text(a, v, set)), unreached_sets_text(a, v));
}

const bson_t *set_verdict_row(struct arena *a, const struct set_verdict *v, const char *set, const char *text) {
  bson_t *row = arena_bson(a);
  BSON_APPEND_UTF8(row, "set", set);
  health_append(a, v, row);
  if (text) BSON_APPEND_UTF8(row, "text", text);
  return row;
}

const char *set_outage_text(struct arena *a, const struct picture *p, const char *set) {
  struct set_verdict v = set_judge(a, p, set);
  if (!is_out_of_sight(p, set)) return set_verdict_text(a, &v, set);
  if (!p->observer) return arena_printf(a, "No member of %s can be reached.", set);
  return arena_printf(a, "There is no primary in %s that %s can reach.", set_text(set), p->observer->name);
}

// --- client cuts ---

static bool find_writer_cut(const struct daemon_state *d, bson_t *cut) {
  for (struct array_reader r = array_at(d->faults, "clientCuts"); array_next_doc(&r, cut);)
    if (is_watch_application(doc_str(cut, "app", WATCH_APPLICATION))) return true;
  return false;
}

const char *writer_cut_text(struct arena *a, const struct daemon_state *d) {
  bson_t cut;
  return find_writer_cut(d, &cut) ? arena_printf(a, "%s is cut from %s", d->name, client_cut_peer(a, &cut)) : NULL;
}

// --- routers ---

bool router_misses(const struct picture *p, const struct daemon_state *router, const char *set) {
  const struct daemon_state *primary = picture_primary(p, set);
  if (!router || !primary) return false;
  if (daemons_are_cut(router, primary)) return true;
  if (router == p->observer) return primary->peers_see != NULL;
  return !failure_text(router->state) && link_report_lists(router->faults, "unreached", primary->id);
}

static bool serves_clients(const struct picture *p, const struct daemon_state *router) {
  bson_t cut;
  if (!router) return true;
  return !strcmp(router->state, "router") && !find_writer_cut(router, &cut) &&
         !(router == p->observer && picture_is_blind(p));
}

bool set_is_usable(const struct picture *p, const char *set) {
  return serves_clients(p, p->observer) && set_is_writable(p, set) && !router_misses(p, p->observer, set);
}

// Returns true if the observer reaches only a minority of the set, and the members that it misses may form a majority.
static bool sees_minority(const struct picture *p, const char *set) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  struct set_verdict v = set_judge(a, p, set);
  int unseen = 0;
  for (size_t i = 0; i < v.missing.n; i++) unseen += is_probe_failure(v.missing.items[i]->state);
  return 2 * unseen > v.voters && !is_out_of_sight(p, set);
}

const char *observer_minority_set(const struct picture *p) {
  for (size_t i = 0; p->observer && i < p->n; i++)
    if (picture_starts_set(p, i) && sees_minority(p, p->daemons[i]->set)) return p->daemons[i]->set;
  return NULL;
}

size_t router_handicap(const struct picture *p, const struct daemon_state *router) {
  size_t n = 0;
  if (!serves_clients(p, router)) return SIZE_MAX;
  for (size_t i = 0; i < p->n; i++) {
    const char *set = p->daemons[i]->set;
    if (!picture_starts_set(p, i)) continue;
    n += router_misses(p, router, set) || (router == p->observer && (is_out_of_sight(p, set) || sees_minority(p, set)));
  }
  return n;
}

const char *router_fault_text(struct arena *a, const struct picture *p, const struct daemon_state *router) {
  if (!router) return NULL;
  const char *name = router->name;
  if (router == p->observer && picture_is_blind(p)) return arena_printf(a, "%s reaches no other daemon", name);
  if (!strcmp(router->state, "cut off")) return arena_printf(a, "%s is cut off the network", name);
  struct bson_array sets = {.bson = arena_bson(a)};
  for (size_t i = 0; i < p->n; i++)
    if (picture_starts_set(p, i) && router_misses(p, router, p->daemons[i]->set))
      bson_array_add_str(&sets, set_text(p->daemons[i]->set));
  if (!sets.n) return writer_cut_text(a, router);
  return arena_printf(a, "%s cannot reach the %s of %s", name, sets.n > 1 ? "primaries" : "primary",
                      list_text(a, sets.bson));
}

const char *observer_fault_text(struct arena *a, const struct picture *p) {
  return router_fault_text(a, p, p->observer);
}
