// See check_contention.h.
#include "tests/chaos/check_contention.h"

#include <stdlib.h>

#include "common/base/arena.h"
#include "common/base/map.h"
#include "common/base/arena_map.h"

// Records that `key` belongs to `*value`. Returns false if it already belongs to a different number.
static bool assign(struct map *m, int64_t key, const int64_t *value) {
  const int64_t *known = map_get(m, &key, sizeof key);
  if (!known) (void)map_put(m, &key, sizeof key, (void *)value);
  return !known || *known == *value;
}

// --- the sequence ---

static bool check_values(const struct history *h, struct arena *a, struct verdict *v) {
  struct map *values = map_in_arena(a), *versions = map_in_arena(a);
  for (const struct op *o = h->ops; o != h->ops + h->n; o++) {
    if (!assign(values, o->version, &o->value) ||
        (o->kind == OP_WRITE && !assign(values, o->version - 1, &o->expected)))
      return verdict_set(v, "sequence: version %lld or its predecessor was reported with two values",
                         (long long)o->version);
    if (!assign(versions, o->value, &o->version))
      return verdict_set(v, "sequence: the increment %lld was applied twice", (long long)o->value);
  }
  return true;
}

// Newer versions come first, and the reads of a version precede its write.
static int by_age(const void *one, const void *other) {
  const struct op *x = one, *y = other;
  if (x->version != y->version) return x->version > y->version ? -1 : 1;
  if (x->kind != y->kind) return x->kind == OP_WRITE ? 1 : -1;
  return (x->called > y->called) - (x->called < y->called);
}

static bool check_order(const struct history *h, struct arena *a, struct verdict *v) {
  struct op *ops = arena_memdup(a, h->ops, h->n * sizeof *ops);
  qsort(ops, h->n, sizeof *ops, by_age);
  int64_t newer_done = NEVER, same_done = NEVER; // the earliest reports of a newer version, and of this one
  for (size_t i = 0; i < h->n; i++) {
    if (i && ops[i].version != ops[i - 1].version) newer_done = same_done;
    if ((ops[i].kind == OP_WRITE ? same_done : newer_done) < ops[i].called)
      return verdict_set(v, "sequence: worker %d got version %lld, which was outdated at its call", ops[i].worker,
                         (long long)ops[i].version);
    if (ops[i].done < same_done) same_done = ops[i].done;
  }
  return true;
}

bool check_sequence(const struct history *h, struct verdict *v) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  v->ok = true;
  return !h->n || (check_values(h, a, v) && check_order(h, a, v));
}

// --- the queue ---

bool check_queue(const struct history *h, struct verdict *v) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct map *claims = map_in_arena(a), *jobs = map_in_arena(a);
  v->ok = true;
  for (size_t i = 0; i < h->n; i++) {
    const struct op *o = &h->ops[i];
    if (o->kind != OP_READ) continue;
    (void)assign(claims, o->expected, &o->value);
    if (o->value && !assign(jobs, o->value, &o->expected))
      return verdict_set(v, "queue: the claim %lld has taken two jobs", (long long)o->value);
  }
  int64_t filled = NEVER, last_empty = 0;
  for (size_t i = 0; i < h->n; i++) {
    const struct op *o = &h->ops[i];
    if (o->kind == OP_CAS_MISSED && o->called > last_empty) last_empty = o->called;
    if (o->kind != OP_APPEND && o->kind != OP_CAS) continue;
    const int64_t *claim = map_get(claims, &o->expected, sizeof o->expected);
    if (!claim) return verdict_set(v, "queue: job %lld was reported, and is lost", (long long)o->expected);
    if (o->kind == OP_CAS && *claim != o->value)
      return verdict_set(v, "queue: worker %d got job %lld, which has another claim or none", o->worker,
                         (long long)o->expected);
    if (!*claim && o->done < filled) filled = o->done;
  }
  return last_empty <= filled || verdict_set(v, "queue: a claim has found nothing although a job was waiting");
}
