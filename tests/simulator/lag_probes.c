// Checks the rules of the majority commit point and of delayed members at the moments at which they apply.
//
// - A majority read on a primary has every acknowledged majority write, also of earlier terms and of arrived ranges.
// - A majority read on any member has no write beyond both the point and the collection's floor.
// - A delayed member applies nothing early, outside a replay or an initial sync.
#include <stdlib.h>
#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/net/loop/concern_state.h"
#include "common/net/remote/provenance.h"
#include "common/node/internal.h"
#include "common/repl/consensus/transport.h"
#include "common/repl/members/arbiter.h"
#include "common/repl/members/delay.h"
#include "common/repl/members/initial_sync.h"
#include "common/repl/repl_internal.h"
#include "common/repl/writes/majority_point.h"
#include "common/store/change_reader.h"
#include "common/store/mvcc/floor.h"
#include "common/store/mvcc/view.h"
#include "tests/simulator/kernel/control.h"
#include "tests/simulator/probes.h"
#include "tests/simulator/rules/lag.h"
#include "tests/simulator/rules/situations.h"

WRAPPED(repl_wait_write_concern);
WRAPPED(majority_point_note_entry);
WRAPPED(majority_point_advance);
WRAPPED(majority_point_tick);
WRAPPED(pacing_note_position);

// Each simulated process has its own copy of these variables.
static struct repl *member;      // NULL before the first entry
static uint64_t allowed_time;    // the point cannot be later
static uint8_t adopted_uuid[16]; // the collection of the last range that has arrived
static uint64_t adopted_time;    // the time of that arrival
static int64_t last_wall_offset; // of the machine at the last entry

static int own_set(void) {
  const char *name = machine_current()->name;
  return strncmp(name, "sh", 2) != 0 ? 0 : (int)strtol(name + 2, NULL, 10);
}

// --- the latest possible point ---

static uint64_t applied_by(const struct repl *r, const struct member *m) {
  if (m->id == r->id) return r->apply.last.ts;
  const struct machine *at = machine_at((int)strtol(strrchr(m->address, ':') + 1, NULL, 10));
  if (m->role != ROLE_VOTER || arbiter_is_at(r, m->address)) return 0;
  // A distant member counts as soon as it has stored the entries. promises.c checks its acknowledgements.
  const struct report *told = transport_report(r->transport, m->id);
  bool has_stored_all =
      told && told->prompt && r->role.leading && consensus_match(r->consensus, m->id) >= r->apply.index;
  return has_stored_all ? r->apply.last.ts : lag_applied_time(at->index);
}

static bool is_following(const struct repl *r) {
  return r->role.state == MEMBER_SECONDARY && !r->role.leading && majority_point_is_on(r);
}

// Computes the point from the entries that the members have applied, instead of from their reports.
static void raise_allowed_time(const struct repl *r) {
  if (is_following(r)) {
    allowed_time = BSON_MAX(allowed_time, lag_allowed_time(own_set()));
    return;
  }
  if (r->role.state != MEMBER_PRIMARY || !majority_point_is_on(r)) allowed_time = r->apply.last.ts;
  if (!r->role.leading && r->role.state != MEMBER_PRIMARY) return;
  const struct members *all = consensus_members(r->consensus);
  for (const struct member *m = all->list; m < all->list + all->n; m++) {
    uint64_t time = applied_by(r, m);
    int32_t n = 0;
    if (time <= allowed_time) continue;
    for (const struct member *other = all->list; other < all->list + all->n; other++) n += applied_by(r, other) >= time;
    if (n >= arbiter_count_votes(r).write_majority) allowed_time = time;
  }
  lag_note_allowed(own_set(), allowed_time);
}

void __wrap_majority_point_note_entry(struct repl *r) {
  member = r;
  raise_allowed_time(r);
  __real_majority_point_note_entry(r);
}

void __wrap_majority_point_advance(struct repl *r) {
  raise_allowed_time(r);
  __real_majority_point_advance(r);
}

void __wrap_majority_point_tick(struct repl *r) {
  raise_allowed_time(r);
  __real_majority_point_tick(r);
}

// --- entries ---

static void check_delay(struct repl *r, uint64_t index, const bson_t *entry) {
  int64_t delay_ms = delay_of_member(r, r->self) * 1000;
  bson_iter_t wall;
  // The later parts of a group follow its first part at once.
  if (!delay_ms || r->role.leading || doc_has(entry, "part") || !doc_get(entry, "wall", &wall)) return;
  if (index <= r->apply.replay_target || initial_sync_under_way(r)) return;
  if (raft_log_bytes_after(r->log, index - 1) > 1 << 20) return; // the log or the disk may be too small for the delay
  int64_t age_ms = clock_wall_ms() - bson_iter_date_time(&wall);
  bool clock_has_stepped = machine_current()->wall_offset != last_wall_offset;
  if (age_ms >= delay_ms || clock_has_stepped) return;
  // A founding member's delay begins with its stored configuration, which arrives one entry after its collection.
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  if (!config_load(r, a)) return;
  run_fail("%s has a delay of %lld ms, but it applies entry %llu after %lld ms", machine_current()->name,
           (long long)delay_ms, (unsigned long long)index, (long long)age_ms);
}

static bool note_adoption(void *entry, const struct change *c) {
  if (c->kind != CHANGE_ADOPT) return true;
  memcpy(adopted_uuid, c->uuid, sizeof adopted_uuid);
  adopted_time = entry_ts(entry);
  return true;
}

void probe_lag_entry(uint64_t index, const bson_t *entry) {
  if (member) check_delay(member, index, entry);
  last_wall_offset = machine_current()->wall_offset;
  lag_note_applied(machine_current()->index, own_set(), index, entry_ts(entry));
  changes_each(entry, note_adoption, (void *)entry);
}

// An initial sync gives the member the data of entries that it never applies.
void __wrap_pacing_note_position(struct repl *r, const struct log_position *p) {
  if (initial_sync_under_way(r)) lag_note_applied(machine_current()->index, own_set(), p->optime.index, p->optime.ts);
  __real_pacing_note_position(r, p);
}

// --- requests ---

bool __wrap_repl_wait_write_concern(struct operation *op, struct repl *r, uint64_t index, const bson_t *concern,
                                    struct error *err) {
  if (!__real_repl_wait_write_concern(op, r, index, concern, err)) return false;
  bool is_internal = !strcmp(doc_str(concern, "provenance", ""), INTERNAL_PROVENANCE);
  if (!is_internal && !strcmp(doc_str(concern, "w", ""), "majority") && r->role.leading && index <= r->apply.index)
    lag_note_acknowledged(machine_current()->index, own_set(), (int64_t)r->role.leading, index);
  return true;
}

static bool is_majority_query(const struct request *r, const char *ns) {
  bool is_for_write = operation_concern(r->op)->reads_for_write || doc_has(r->body, FOR_WRITE_FIELD);
  return r->read_level >= LEVEL_MAJORITY && !r->at_cluster_time && !r->transaction && !is_for_write &&
         command_is(r->command, TRAIT_QUERIES) && namespace_has_history(ns) && !doc_has(r->body, "tailable");
}

void probe_lag_read(const struct request *request, const struct access *x) {
  const struct node *n = request_node(request);
  const struct repl *r = n->repl;
  bool is_primary = r->role.state == MEMBER_PRIMARY && majority_point_is_on(r);
  if ((!is_primary && !is_following(r)) || !is_majority_query(request, x->ns)) return;
  const struct collection *c = store_collection(n->store, x->ns);
  uint64_t time = x->view ? view_time(x->view) : r->apply.last.ts;
  uint64_t required = lag_acknowledged_time(own_set(), (int64_t)r->role.leading);
  if (c && !memcmp(c->uuid, adopted_uuid, sizeof adopted_uuid)) required = BSON_MAX(required, adopted_time);
  if (is_primary && time < required)
    run_fail("%s reads %s at %llx, before an acknowledged majority write or the arrival of a range at %llx",
             machine_current()->name, x->ns, (unsigned long long)time, (unsigned long long)required);
  uint64_t allowed = BSON_MAX(allowed_time, BSON_MAX(view_floor(n->store, x->ns), r->point.released.ts));
  if (time > allowed)
    run_fail("%s reads %s at %llx, although a majority has applied only %llx", machine_current()->name, x->ns,
             (unsigned long long)time, (unsigned long long)allowed);
  if (time < r->apply.last.ts) situations_note(SITUATION_READ_AT_POINT);
}
