// Publishes the proposals of clients' writes while the set commits nothing, and follows their fate. See overlay.h.
#include <stdlib.h>

#include "common/base/clock.h"
#include "common/base/invariant.h"
#include "common/base/log.h"
#include "common/base/tunables.h"
#include "common/net/loop/atomic.h"
#include "common/repl/distance.h"
#include "common/repl/overlay/internal.h"
#include "common/repl/writes/limited.h"
#include "common/store/change_reader.h"

enum {
  CHECKS_PER_STALL = 4,
  QUIET_MS = 10000,
  // A published write counts this much more toward tunables.in_flight_bytes. Its locks and its version would otherwise
  // need many times the limit if the documents are small. With documents of up to 1 KB, a member at the limit of
  // 32 MiB has 70 to 110 MB of resident memory.
  WRITE_OVERHEAD_BYTES = 256,
};

bool overlay_is_enabled(const struct repl *r) {
  return r->publisher != NULL;
}

// --- the list ---

// A member with published entries stands for election early. Otherwise the returning secondaries could elect each other
// and lose writes that MongoDB keeps.
static void append(struct repl *r, struct published *p) {
  struct publisher *s = r->publisher;
  INVARIANT(!s->last || (s->last->index < p->index && s->last->entry->term == p->entry->term)); // rule U3
  if (!s->first) {
    s->since_ms = clock_wall_ms();
    s->episodes++;
    consensus_set_eager(r->consensus, true);
  }
  *(s->last ? &s->last->next : &s->first) = p;
  s->last = p;
  s->entries++;
  s->writes += p->writes;
  s->bytes += p->entry->len;
}

// Removes the entry that follows `before`, or the first entry if `before` is NULL.
static void remove_after(struct repl *r, struct published *before) {
  struct publisher *s = r->publisher;
  struct published **link = before ? &before->next : &s->first, *p = *link;
  *link = p->next;
  if (s->last == p) s->last = before;
  s->entries--;
  s->writes -= p->writes;
  s->bytes -= p->entry->len;
  entry_unref(p->entry);
  free(p);
  if (!s->first || s->first->index > s->skipping_index) s->skipping_index = 0;
  if (!s->first && r->consensus) consensus_set_eager(r->consensus, false);
}

static void remove_from(struct repl *r, uint64_t index) {
  struct publisher *s = r->publisher;
  if (!s->last || s->last->index < index) return;
  s->lost_term = s->last->entry->term;
  overlay_cache_discard(s); // rule U4
  struct published *kept = NULL;
  for (struct published *p = s->first; p->index < index; p = p->next) kept = p;
  while (s->last != kept) remove_after(r, kept);
}

// --- publishing ---

struct examination {
  struct store *store;
  bool publishable;
  uint32_t writes;
};

static bool examine_change(void *ctx, const struct change *c) {
  struct examination *x = ctx;
  switch (c->kind) {
  case CHANGE_SESSION: return true;
  case CHANGE_PUT:
  case CHANGE_DELETE:
    x->publishable = !c->patch.data && collection_is_publishable(store_collection_by_uuid(x->store, c->uuid));
    break;
  case CHANGE_COPY:
  case CHANGE_UNCOPY:
  case CHANGE_NOOP:
  case CHANGE_CREATE:
  case CHANGE_DROP:
  case CHANGE_RENAME:
  case CHANGE_OPTIONS:
  case CHANGE_SHARD_KEY:
  case CHANGE_INDEX:
  case CHANGE_BUILD:
  case CHANGE_READY:
  case CHANGE_RESPEC:
  case CHANGE_UNINDEX:
  case CHANGE_FILE:
  case CHANGE_ADOPT:
  case CHANGE_MERGE:
  case CHANGE_UNFILE:
  case CHANGE_RANGE:
  case CHANGE_DEPART:
  case CHANGE_UNKNOWN: x->publishable = false; break;
  }
  x->writes += change_is_write(c);
  return x->publishable;
}

static void publish(struct repl *r, struct proposal *p, struct entry *e) {
  struct proposals *ps = &r->proposals;
  INVARIANT(p->state == PROPOSAL_SENT && p->term == e->term && p->index > r->apply.index);
  struct published *added = object_new(sizeof *added);
  *added = (struct published){.entry = entry_ref(e), .index = p->index, .ts = p->ts, .writes = p->writes};
  append(r, added);
  overlay_cache_add(r, added);
  lock_publish(&p->owner);
  ps->unawaited_ts = BSON_MAX(ps->unawaited_ts, p->ts); // rule U7
  p->bytes += (size_t)p->writes * WRITE_OVERHEAD_BYTES;
  ps->bytes += (size_t)p->writes * WRITE_OVERHEAD_BYTES;
  event_signal(&p->done);
}

// Episodes are frequent if an arbiter supplies the majority or if the majority is distant, so the server log gets only some.
static void log_episode(struct repl *r) {
  struct publisher *s = r->publisher;
  s->logged = (!s->withheld && !s->skipping_index) || loop_now_ms(r->loop) >= s->quiet_until_ms;
  if (!s->logged) return;
  s->quiet_until_ms = loop_now_ms(r->loop) + QUIET_MS;
  log_warn("REPL", "Started to show writes that no majority has stored", "entries:l writes:l", s->entries, s->writes);
}

// Publishes the sent proposals that have not been examined, as far as they are publishable.
static void publish_sent(struct repl *r) {
  ATOMIC_SECTION();
  struct proposals *ps = &r->proposals;
  struct publisher *s = r->publisher;
  if (!repl_in_office(r) || !*ps->unexamined) return;
  bool was_empty = !s->first;
  for (struct proposal *p; (p = *ps->unexamined); ps->unexamined = &p->next) {
    ps->examined_ts = p->ts;
    if (!p->publishable) continue;
    struct entry *e = raft_log_get(r->log, p->index);
    if (e) {
      publish(r, p, e);
    } else { // It has committed, and a full disk keeps it from being applied.
      p->publishable = false;
      ps->hidden_ts = BSON_MAX(ps->hidden_ts, p->ts);
    }
  }
  event_signal(&ps->room);
  if (was_empty && s->first) log_episode(r);
}

static bool is_stalled(const struct repl *r) {
  const struct publisher *s = r->publisher;
  return s->stalled_at && s->stalled_term == r->role.leading && s->stalled_at == repl_first_uncommitted(r);
}

static void start_watching(struct repl *r);

// Runs while proposals are pending. It does not depend on their writers, which may have stopped waiting.
static void watch_for_stall(struct operation *op, void *repl) {
  struct repl *r = repl;
  struct publisher *s = r->publisher;
  int64_t period_ms = BSON_MAX(tunables.overlay_stall_ms / CHECKS_PER_STALL, 1);
  struct commit_stall stall = {.index = repl_first_uncommitted(r)};
  bool killed = false;
  while (!killed && (r->proposals.first || r->proposals.deferred)) {
    killed = !op_sleep(op, period_ms, NULL);
    arbiters_review(r);
    commit_stall_advance(&stall, r, period_ms);
    if (killed || stall.ms < tunables.overlay_stall_ms + distance_to_majority_ms(r)) continue;
    s->stalled_at = stall.index;
    s->stalled_term = r->role.leading;
    publish_sent(r);
  }
  s->watching = false;
  if (killed) start_watching(r);
}

static void start_watching(struct repl *r) {
  struct publisher *s = r->publisher;
  if (!s->watching) s->watching = repl_job(r, "replPendingWrites", watch_for_stall, r) != NULL;
}

void overlay_proposing(struct repl *r, struct proposal *p, const bson_t *entry) {
  struct examination x = {.store = r->store, .publishable = true};
  changes_each(entry, examine_change, &x); // rule U3
  p->publishable = x.publishable;
  p->writes = x.writes;
  if (p->publishable) r->publisher->withheld = arbiters_withhold_next(r);
}

// A write that reads the overlay has no speculative view. The writes that follow a w: 1 write must therefore be published
// too, or those to one document would each need a round trip.
void overlay_proposed(struct repl *r, struct proposal *p, bool skips_majority) {
  struct publisher *s = r->publisher;
  if (!p->publishable) return;
  if (p->state != PROPOSAL_SENT) overlay_release(r); // the next entry of the log may be another one (rule U8)
  if (p->state == PROPOSAL_SENT && skips_majority && repl_in_office(r)) s->skipping_index = p->index;
  start_watching(r);
  if (s->withheld || s->skipping_index || is_stalled(r)) publish_sent(r);
}

// --- the fate of the entries ---

void overlay_applying(struct repl *r, uint64_t index, const struct entry *e) {
  struct publisher *s = r->publisher;
  if (!s || !s->first) return;
  INVARIANT(index <= s->first->index);
  if (index < s->first->index) {
    if (entry_has_effect(e)) overlay_cache_discard(s); // rule U4
    return;
  }
  INVARIANT(e->term == s->first->entry->term); // a truncation would have removed it (rule U4)
  overlay_cache_applied(s, s->first);
  remove_after(r, NULL);
  if (s->first) return;
  overlay_cache_discard(s); // rule U4
  if (s->logged) log_info("REPL", "The pending writes have committed", NULL);
}

struct log_truncation *overlay_truncating(struct repl *r, uint64_t first) {
  if (!r->publisher) return NULL;
  remove_from(r, first);
  return r->members.arbiter ? NULL : rollback_begin(r->publisher->rollbacks);
}

void overlay_installing(struct repl *r) {
  const struct publisher *s = r->publisher;
  if (!s) return;
  if (!s->first) { // A restarted member does not know which of its entries it had published.
    if (raft_log_last(r->log) > consensus_commit(r->consensus))
      log_warn("REPL", "An initial sync discards log entries that may not have committed; no rollback file is written",
               NULL);
    return;
  }
  log_warn("REPL", "An initial sync discards writes that no majority had stored; no rollback file is written",
           "entries:l writes:l", s->entries, s->writes);
  remove_from(r, 0);
}

bool overlay_has_lost(const struct repl *r, uint64_t term) {
  return r->publisher && term <= r->publisher->lost_term;
}

// --- start and stop ---

void overlay_start(struct repl *r, const bson_t *note) {
  r->publisher = object_new(sizeof *r->publisher);
  *r->publisher = (struct publisher){.rollbacks = rollback_history_open(r, note)};
}

void overlay_stop(struct operation *op, struct repl *r) {
  if (!r->publisher) return;
  raft_log_sync(op, r->log);
  rollback_history_close(r, r->publisher->rollbacks);
  remove_from(r, 0);
  free(r->publisher);
  r->publisher = NULL;
}
