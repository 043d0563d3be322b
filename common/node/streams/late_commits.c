// Looking ahead for commits of prepared transactions. See late_commits.h.
#include "common/node/streams/late_commits.h"

#include <stdlib.h>
#include <string.h>
#include <utlist.h>

#include "common/base/buf.h"
#include "common/bson/doc.h"
#include "common/node/internal.h"
#include "common/node/local.h"
#include "common/node/streams/log_events.h"
#include "common/node/transactions/prepared.h"

struct late_commit {
  struct late_commit *next, *prev;
  uint64_t index;
  struct stream_place place;
  char name[]; // the place's
};

struct late_commits {
  struct node *node;
  const struct stream_spec *spec;
  struct arena *scratch;
  struct late_commit *list; // by place
  uint64_t next;            // index of the first entry that was not looked at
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
  *l = (struct late_commits){.node = n, .spec = spec, .scratch = arena_child(a)};
  arena_on_free(a, free_list, l);
  return l;
}

// They come nearly in order: the place is looked for from the end.
static void add(struct late_commits *l, uint64_t index, const struct stream_place *p) {
  size_t bytes = strlen(p->shard) + 1;
  struct late_commit *c = object_new(sizeof *c + bytes), *before = l->list ? l->list->prev : NULL;
  c->index = index;
  c->place = *p;
  c->place.shard = memcpy(c->name, p->shard, bytes);
  while (before && place_compare(&before->place, p) > 0) before = before == l->list ? NULL : before->prev;
  DL_APPEND_ELEM(l->list, before, c);
}

static bool look_at(void *ctx, uint64_t index, int64_t term, const bson_t *entry) {
  struct late_commits *l = ctx;
  bool late;
  arena_reset(l->scratch);
  struct stream_place p = log_events_place(l->scratch, l->spec, entry, &late);
  if (late) add(l, index, &p);
  l->next = index + 1;
  return true;
}

static bool is_watched(const struct stream_spec *spec, const bson_t *prepared) {
  bson_t list;
  bson_iter_t it;
  if (doc_bool(prepared, "forClient", false) || !doc_doc(prepared, "ns", &list)) return false;
  for (bson_iter_init(&it, &list); bson_iter_next(&it);)
    if (BSON_ITER_HOLDS_UTF8(&it) && stream_spec_watches(spec, bson_iter_utf8(&it, NULL))) return true;
  return false;
}

// invariant: a decision's time is later than that of every entry by which a shard prepared for it.
static uint64_t decided_up_to(struct late_commits *l, uint64_t applied) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  const bson_t **docs;
  uint64_t least = applied, time;
  size_t n = local_find(l->node, a, PREPARED_NS, arena_bson(a), NULL, 0, &docs);
  for (size_t i = 0; i < n; i++)
    if (doc_timestamp(docs[i], "time", &time) && time < least && is_watched(l->spec, docs[i])) least = time;
  return least;
}

bool late_commits_find(struct operation *op, struct late_commits *l, uint64_t from, uint64_t *settled,
                       struct error *err) {
  *settled = repl_last_applied(l->node->repl).ts;
  if (!l->spec->shard || !store_collection(l->node->store, PREPARED_NS)) return true; // none was ever prepared here
  *settled = decided_up_to(l, *settled);
  return repl_read_log(op, l->node->repl, from > l->next ? from : l->next, look_at, l, err);
}

uint64_t late_commits_take(struct late_commits *l, const struct stream_place *before) {
  return l->list && place_compare(&l->list->place, before) < 0 ? take_first(l) : 0;
}
