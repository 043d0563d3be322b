// The registry of range deletions, and the worker that runs the ready tasks one at a time. range_deletion_work.c
// deletes the documents.
#include "shardd/ranges/range_deleter.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/buf.h"
#include "common/base/log.h"
#include "common/store/catalog/successor.h"
#include "common/bson/doc.h"
#include "common/service/faults/fail_points.h"
#include "shardd/metadata/metadata.h"
#include "shardd/ranges/range_deletion_work.h"
#include "shardd/ranges/range_ownership.h"

enum { RETRY_MS = 1000 }; // the pause after a failed deletion

struct range_task {
  struct arena *arena; // holds `doc` and the keys; replaced when the document changes
  struct range_deletion_doc doc;
  struct key min, max;
  int64_t ready_ms;  // the loop time at which this member first saw the task ready
  uint64_t ready_at; // the same moment as a cluster time, from the last applied entry
};

struct range_deleter {
  struct shard *sh;
  struct map *tasks; // migration id -> struct range_task
  struct event changed;
};

struct range_deleter *range_deleter_new(struct shard *sh) {
  struct range_deleter *d = object_new(sizeof *d);
  d->sh = sh;
  d->tasks = map_new();
  return d;
}

static void free_task(void *p) {
  struct range_task *t = p;
  arena_free(t->arena);
  free(t);
}

void range_deleter_free(struct range_deleter *d) {
  if (!d) return;
  map_free(d->tasks, free_task);
  free(d);
}

void range_deleter_wake(struct range_deleter *d) {
  if (map_count(d->tasks)) event_signal(&d->changed); // cheap, because every request calls this at its end
}

// --- the registry ---

// Extends a task's bounds if the shard key has been refined since the task was written.
static void refine_bounds(struct range_deleter *d, struct arena *a, struct range_deletion_doc *t) {
  const struct collection *c = store_collection_by_uuid(d->sh->node.store, t->collection);
  struct shard_key key;
  if (!c || bson_count_keys(c->shard_key) <= bson_count_keys(t->min) ||
      !shard_key_parse(a, doc_copy(a, c->shard_key), &key, NULL))
    return;
  t->min = shard_key_refined_bound(&key, a, t->min);
  t->max = shard_key_refined_bound(&key, a, t->max);
  t->key = key.pattern;
}

static void register_doc(struct range_deleter *d, const bson_t *doc) {
  struct arena *a = arena_new();
  struct range_deletion_doc parsed;
  struct error err = {0};
  if (!range_deletion_doc_parse(a, doc, &parsed, &err)) {
    log_warn("RANGEDEL", "Ignoring a range deletion task that cannot be read", "error:e", &err);
    arena_free(a);
    return;
  }
  refine_bounds(d, a, &parsed);
  struct range_task *t = map_get(d->tasks, parsed.id, sizeof parsed.id);
  bool was_ready = t && !t->doc.pending;
  if (!t) {
    t = object_new(sizeof *t);
    map_put(d->tasks, parsed.id, sizeof parsed.id, t);
  }
  arena_free(t->arena);
  t->arena = a;
  t->doc = parsed;
  t->min = bound_key(a, parsed.min);
  t->max = bound_end(a, parsed.max);
  if (was_ready || parsed.pending) return;
  t->ready_ms = loop_now_ms(d->sh->loop);
  t->ready_at = repl_last_applied(d->sh->node.repl).ts;
}

static bool is_donated(const struct range_deleter *d, const struct range_task *t) {
  return d->sh->name && !strcmp(t->doc.donor, d->sh->name);
}

void range_deleter_reread(struct range_deleter *d) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  const bson_t **docs;
  size_t n = local_find(&d->sh->node, a, RANGE_DELETIONS_NS, arena_bson(a), NULL, 0, &docs);
  for (size_t i = 0; i < n; i++) register_doc(d, docs[i]);
  event_signal(&d->changed);
}

void range_deleter_load(struct range_deleter *d) {
  map_free(d->tasks, free_task);
  d->tasks = map_new();
  range_deleter_reread(d);
}

// Protects a secondary's readers, because it applies the primary's deletions without waiting for them. When a task
// becomes ready, the range has left for good, so the cached routing table is discarded. When the primary marks the task
// as `processing`, the readers that still use such a table are killed.
static void follow_primary(struct range_deleter *d, const struct range_task *t, bool was_ready) {
  if (!was_ready && !t->doc.pending) metadata_change_applied(d->sh->metadata, t->doc.ns);
  if (t->doc.processing && !repl_is_primary(d->sh->node.repl))
    metadata_end_older_users(d->sh->metadata, t->doc.ns, t->min, t->max);
}

void range_deleter_applied(struct range_deleter *d, const bson_value_t *id, const bson_t *doc) {
  if (id->value_type != BSON_TYPE_BINARY || id->value.v_binary.data_len != 16) return;
  if (doc) {
    const struct range_task *t = map_get(d->tasks, id->value.v_binary.data, 16);
    bool was_ready = t && !t->doc.pending;
    register_doc(d, doc);
    t = map_get(d->tasks, id->value.v_binary.data, 16);
    if (t) follow_primary(d, t, was_ready);
  } else {
    struct range_task *t = map_remove(d->tasks, id->value.v_binary.data, 16);
    if (t) free_task(t);
  }
  event_signal(&d->changed);
}

struct search {
  const uint8_t *collection, *but;
  struct key min, max;
  bool found;
};

static bool overlaps(void *ctx, const void *key, size_t len, void *value) {
  struct search *s = ctx;
  const struct range_task *t = value;
  if (s->but && !memcmp(t->doc.id, s->but, 16)) return true;
  s->found = !memcmp(t->doc.collection, s->collection, 16) && key_compare(t->min, s->max) < 0 &&
             key_compare(s->min, t->max) < 0;
  return !s->found;
}

bool range_deleter_overlaps(struct range_deleter *d, const uint8_t collection[16], struct key min, struct key max,
                            const uint8_t *but) {
  struct search s = {.collection = collection, .but = but, .min = min, .max = max};
  map_each(d->tasks, overlaps, &s);
  return s.found;
}

bool range_deleter_wait_clear(struct operation *op, struct range_deleter *d, const uint8_t collection[16],
                              struct key min, struct key max, int64_t ms, bool *timed_out, struct error *err) {
  int64_t end = loop_now_ms(op->loop) + ms;
  *timed_out = false;
  range_deleter_wake(d); // orphanCleanupDelaySecs may have been lowered while the worker was sleeping
  while (range_deleter_overlaps(d, collection, min, max, NULL)) {
    int64_t left = end - loop_now_ms(op->loop);
    if (left <= 0) {
      *timed_out = true;
      return false;
    }
    bool woke_late = false;
    if (!event_wait_for(op, &d->changed, left, &woke_late, err) && !woke_late) return false;
  }
  return true;
}

bool range_deleter_wait_task(struct operation *op, struct range_deleter *d, const uint8_t id[16], struct error *err) {
  while (map_get(d->tasks, id, 16))
    if (!event_wait(op, &d->changed, err)) return false;
  return true;
}

bool range_deleter_wait_change(struct operation *op, struct range_deleter *d, struct error *err) {
  return event_wait(op, &d->changed, err);
}

bool range_deleter_task(struct range_deleter *d, struct arena *a, const uint8_t id[16],
                        struct range_deletion_doc *out) {
  const struct range_task *t = map_get(d->tasks, id, 16);
  if (!t) return false;
  *out = t->doc;
  out->ns = arena_strdup(a, t->doc.ns);
  out->donor = arena_strdup(a, t->doc.donor);
  out->min = doc_copy(a, t->doc.min);
  out->max = doc_copy(a, t->doc.max);
  out->key = t->doc.key ? doc_copy(a, t->doc.key) : NULL;
  out->left_at = is_donated(d, t) ? t->ready_at : 0;
  return true;
}

struct donating {
  const struct range_deleter *d;
  const char *ns;
  bool found;
};

static bool is_undecided_donation(void *ctx, const void *key, size_t len, void *value) {
  struct donating *s = ctx;
  const struct range_task *t = value;
  s->found = t->doc.pending && is_donated(s->d, t) && !strcmp(t->doc.ns, s->ns);
  return !s->found;
}

bool range_deleter_is_donating(struct range_deleter *d, const char *ns) {
  struct donating s = {.d = d, .ns = ns};
  map_each(d->tasks, is_undecided_donation, &s);
  return s.found;
}

static bool is_of(void *ctx, const void *key, size_t len, void *value) {
  struct search *s = ctx;
  s->found = !memcmp(((const struct range_task *)value)->doc.collection, s->collection, 16);
  return !s->found;
}

bool range_deleter_has_any(struct range_deleter *d, const uint8_t collection[16]) {
  struct search s = {.collection = collection};
  map_each(d->tasks, is_of, &s);
  return s.found;
}

static bool is_ready_task_of(void *ctx, const void *key, size_t len, void *value) {
  return ((const struct range_task *)value)->doc.pending || is_of(ctx, key, len, value);
}

bool range_deleter_has_ready(struct range_deleter *d, const uint8_t collection[16]) {
  struct search s = {.collection = collection};
  map_each(d->tasks, is_ready_task_of, &s);
  return s.found;
}

struct sum {
  const uint8_t *collection;
  int64_t orphans;
};

static bool add_orphans(void *ctx, const void *key, size_t len, void *value) {
  struct sum *s = ctx;
  const struct range_task *t = value;
  if (!memcmp(t->doc.collection, s->collection, 16)) s->orphans += t->doc.orphans;
  return true;
}

int64_t range_deleter_orphans(const struct range_deleter *d, const uint8_t collection[16]) {
  struct sum s = {.collection = collection};
  map_each(d->tasks, add_orphans, &s);
  return s.orphans;
}

size_t range_deleter_count(const struct range_deleter *d) {
  return map_count(d->tasks);
}

// --- waiting tasks ---

// Returns the rest of a ready task's delay, or 0.
static int64_t remaining_delay_ms(const struct range_deleter *d, const struct range_task *t) {
  // A task whose collection is gone needs no delay. It must end soon, because the same collection may return to this
  // shard.
  if (t->doc.now || !store_collection_by_uuid(d->sh->node.store, t->doc.collection)) return 0;
  return BSON_MAX(t->ready_ms + d->sh->parameters.orphan_cleanup_delay_secs * 1000 - loop_now_ms(d->sh->loop), 0);
}

struct longest_delay {
  const struct range_deleter *d;
  struct search search;
  int64_t ms;
};

static bool note_delay(void *ctx, const void *key, size_t len, void *value) {
  struct longest_delay *l = ctx;
  const struct range_task *t = value;
  if (!t->doc.pending && !overlaps(&l->search, key, len, value)) l->ms = BSON_MAX(l->ms, remaining_delay_ms(l->d, t));
  return true;
}

int64_t range_deleter_delay_ms(const struct range_deleter *d, const uint8_t collection[16], struct key min,
                               struct key max) {
  struct longest_delay l = {d, {.collection = collection, .min = min, .max = max}};
  map_each(d->tasks, note_delay, &l);
  return l.ms;
}

struct waiting {
  const struct range_deleter *d;
  const uint8_t *collection;
  int64_t patience_ms;
  void (*fn)(void *ctx, const struct range_deletion_doc *task, int64_t delay_ms);
  void *ctx;
};

static bool visit_waiting(void *ctx, const void *key, size_t len, void *value) {
  const struct waiting *w = ctx;
  const struct range_task *t = value;
  if (t->doc.pending || memcmp(t->doc.collection, w->collection, 16) != 0) return true;
  int64_t ms = remaining_delay_ms(w->d, t);
  if (ms ? ms > w->patience_ms : metadata_has_older_users(w->d->sh->metadata, t->doc.ns, t->min, t->max))
    w->fn(w->ctx, &t->doc, ms);
  return true;
}

void range_deleter_each_waiting(const struct range_deleter *d, const uint8_t collection[16], int64_t patience_ms,
                                void (*fn)(void *ctx, const struct range_deletion_doc *task, int64_t delay_ms),
                                void *ctx) {
  map_each(d->tasks, visit_waiting, &(struct waiting){d, collection, patience_ms, fn, ctx});
}

// --- the worker ---

struct pick {
  struct range_deleter *d;
  const struct range_task *task; // the task to run next
  int64_t wait_ms;               // the time until the next delay ends
};

static bool pick_ready(void *ctx, const void *key, size_t len, void *value) {
  struct pick *p = ctx;
  const struct range_task *t = value;
  if (t->doc.pending) return true;
  const struct collection *c = store_collection_by_uuid(p->d->sh->node.store, t->doc.collection);
  if (c && namespace_is_aside(c->ns)) return true; // a resharding has replaced it, so it is dropped soon
  int64_t left = remaining_delay_ms(p->d, t);
  if (left > 0) {
    if (left < p->wait_ms) p->wait_ms = left;
    return true;
  }
  // leave() in version_check.c wakes the worker.
  if (metadata_has_older_users(p->d->sh->metadata, t->doc.ns, t->min, t->max)) return true;
  p->task = t;
  return false;
}

// Runs one task. It uses a copy of the document, because applied entries can change the registry while it yields.
[[nodiscard]] static bool work_on(struct operation *op, struct range_deleter *d, const struct range_task *t,
                                  struct error *err) {
  struct range_deletion_doc doc;
  bool owned;
  range_deleter_task(d, op->arena, t->doc.id, &doc);
  if (!fail_point_pause(op, FAIL_suspendRangeDeletion, err) || !range_is_owned(op, d->sh, &doc, &owned, err))
    return false;
  if (!owned) return range_deletion_work(op, d->sh, &doc, err);
  log_warn("RANGEDEL", "Abandoning a range deletion because this shard owns the range", "namespace:s range:s", doc.ns,
           range_text(op->arena, doc.min, doc.max));
  bson_value_t id = value_uuid(doc.id);
  return local_delete_now(op, &d->sh->node, RANGE_DELETIONS_NS, &id, err);
}

void range_deleter_run(struct operation *op, void *deleter) {
  struct range_deleter *d = deleter;
  struct error err = {0};
  while (op_check(op, &err)) {
    struct pick p = {.d = d, .wait_ms = 60000};
    map_each(d->tasks, pick_ready, &p);
    bool timed_out = false;
    if (!p.task) {
      (void)event_wait_for(op, &d->changed, p.wait_ms, &timed_out, &err);
    } else if (!work_on(op, d, p.task, &err)) {
      log_warn("RANGEDEL", "Failed to delete an orphaned range; retrying", "error:e", &err);
      arena_reset(op->arena); // also releases the locks that the failed attempt still holds
      (void)op_sleep(op, RETRY_MS, &err);
    }
    arena_reset(op->arena);
    err = (struct error){0};
  }
}
