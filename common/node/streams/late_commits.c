// Looking ahead for commits of prepared transactions. See late_commits.h.
#include "common/node/streams/late_commits.h"

#include <stdlib.h>
#include <utlist.h>

#include "common/base/buf.h"
#include "common/base/tunables.h"
#include "common/bson/doc.h"
#include "common/node/internal.h"
#include "common/node/streams/late_index.h"
#include "common/node/streams/log_events.h"
#include "common/node/transactions/prepared.h"
#include "common/node/transactions/prepared_set.h"
#include "common/repl/writes/majority_point.h"

struct late_commit {
  struct late_commit *next, *prev;
  uint64_t index;
  struct stream_place place;
};

struct late_commits {
  struct node *node;
  const struct stream_spec *spec;
  struct late_commit *list;       // sorted by their place in the stream
  uint64_t next;                  // index of the first entry that was not looked at
  uint64_t end;                   // look_at() stops before this index
  uint64_t last_ts;               // the time of the last entry that was examined
  uint64_t window_end, window_ts; // the end of the entries that are being settled, and the time of the last one
};

static uint64_t take_first(struct late_commits *l) {
  struct late_commit *c = l->list;
  uint64_t index = c->index;
  DL_DELETE(l->list, c);
  free(c);
  return index;
}

static void free_list(void *arg) {
  struct late_commits *l = arg;
  for (struct late_commit *c = l->list, *next; c; c = next) {
    next = c->next;
    free(c);
  }
}

struct late_commits *late_commits_new(struct arena *a, struct node *n, const struct stream_spec *spec) {
  struct late_commits *l = arena_zalloc(a, sizeof *l);
  *l = (struct late_commits){.node = n, .spec = spec};
  arena_on_free(a, free_list, l);
  return l;
}

// Inserts a late commit into the sorted list. Commits arrive nearly in order, so the search starts at the end.
static void add(struct late_commits *l, uint64_t index, const struct stream_place *p) {
  struct late_commit *c = object_new(sizeof *c), *before = l->list ? l->list->prev : NULL;
  c->index = index;
  c->place = *p;
  while (before && place_compare(&before->place, p) > 0) before = before == l->list ? NULL : before->prev;
  DL_APPEND_ELEM(l->list, before, c);
}

static bool look_at(void *ctx, uint64_t index, int64_t term, const bson_t *entry) {
  struct late_commits *l = ctx;
  if (doc_has(entry, "at")) {
    struct entry_place p = log_events_place(l->spec, entry);
    if (p.late) add(l, index, &p.first);
  }
  l->next = index + 1;
  l->last_ts = entry_ts(entry);
  return l->next < l->end;
}

[[nodiscard]] static bool look_up_to(struct operation *op, struct late_commits *l, uint64_t end, struct error *err) {
  l->end = end;
  return l->next >= end || repl_read_log(op, l->node->repl, l->next, look_at, l, err);
}

static bool is_watched(const struct stream_spec *spec, const struct prepared *p) {
  for (bson_iter_t it = doc_iter(p->namespaces); bson_iter_next(&it);)
    if (BSON_ITER_HOLDS_UTF8(&it) && stream_spec_watches(spec, bson_iter_utf8(&it, NULL))) return true;
  return false;
}

// invariant: a decision's time is later than that of every entry by which a shard prepared for it.
static uint64_t decided_up_to(struct late_commits *l, uint64_t applied) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct prepared **list;
  uint64_t least = applied;
  size_t n = prepared_set_list(prepared_set_of(l->node), a, &list);
  for (size_t i = 0; i < n; i++)
    if (list[i]->time < least && is_watched(l->spec, list[i])) least = list[i]->time;
  return least;
}

bool late_commits_find(struct operation *op, struct late_commits *l, uint64_t from, uint64_t *settled, bool *more,
                       struct error *err) {
  struct optime applied = repl_last_applied(l->node->repl);
  uint64_t end;
  *settled = majority_read_time(l->node->repl);
  if (majority_point_needs_announcement(l->node->repl)) majority_point_announce(l->node->repl);
  *more = false;
  // no transaction was ever prepared on this member.
  if (!l->spec->shard || !store_collection(l->node->store, PREPARED_NS)) return true;
  *settled = decided_up_to(l, *settled);
  if (l->next < from) l->next = from;
  if (from >= l->window_end) {
    if (!look_up_to(op, l, l->next + (uint64_t)tunables.stream_window_entries, err)) return false;
    l->window_end = l->next;
    l->window_ts = l->next > applied.index && applied.ts > l->last_ts ? applied.ts : l->last_ts;
  }
  *more = l->window_ts < *settled;
  if (*more) *settled = l->window_ts;
  // This is repeated within a window, because a transaction that was undecided may have committed since.
  if (l->next > applied.index) return true;
  if (!late_index_end(op, l->node->own->late_index, l->next, *settled, &end, err)) return false;
  if (end) return look_up_to(op, l, end, err);
  *settled = 0; // any of the unread entries could be a late commit
  *more = true;
  return true;
}

uint64_t late_commits_next_time(const struct late_commits *l) {
  return l->list ? l->list->place.ts : UINT64_MAX;
}

uint64_t late_commits_take(struct late_commits *l, const struct stream_place *before) {
  return l->list && place_compare(&l->list->place, before) < 0 ? take_first(l) : 0;
}
