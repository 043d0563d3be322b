// The lock table. A lock exists only while it has an owner or a waiter.
//
// An insert takes a lock for each document, so locks must be cheap. They have their own hash table, and each lock is a
// single allocation that includes the space for its first hold.
#include "common/repl/writes/locks.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/breath.h"
#include "common/base/clock.h"
#include "common/base/fast_hash.h"
#include "common/base/invariant.h"
#include "common/base/memory.h"
#include "common/bson/doc_array.h"
#include "common/net/loop/trace.h"
#include "common/service/requests/command.h"

enum { FIRST_SLOTS = 64 };

struct hold {
  struct lock *lock;
  struct lock_owner *owner;
  enum lock_mode mode;
  bool repeated; // a later statement of the same owner has taken it again
  uint64_t number;
  struct hold *next_of_lock, **back_of_lock;
  struct hold *next_of_owner;
};

struct lock {
  struct lock *next; // in its slot
  uint64_t hash;
  struct hold *holds;
  struct hold first; // the space for one hold, which saves an allocation
  bool first_used;
  bool intent_is_patient;
  bool closed;     // a write has slept on it since `holds` was last empty
  uint64_t intent; // the writer that is waiting for exclusive access, or 0
  uint32_t waiters;
  uint32_t published; // the number of holds of published owners, which are not in `holds`
  struct event freed;
  uint8_t kind;
  size_t key_len;
  uint8_t key[]; // identifies the locked resource
};

void lock_table_init(struct lock_table *t) {
  *t = (struct lock_table){.n_slots = FIRST_SLOTS, .next_hold = 1};
  t->slots = object_new(FIRST_SLOTS * sizeof *t->slots);
}

void lock_table_free(struct lock_table *t) {
  for (size_t i = 0; i < t->n_slots; i++) {
    for (struct lock *l = t->slots[i], *next; l; l = next) {
      next = l->next;
      free(l);
    }
  }
  free(t->slots);
  *t = (struct lock_table){0};
}

size_t lock_count(const struct lock_table *t) {
  return t->n;
}

// --- the hash table ---

static uint64_t hash_of(enum lock_kind kind, const uint8_t *key, size_t len) {
  uint64_t h = hash_mix(len ^ kind), word = 0;
  for (; len >= sizeof word; key += sizeof word, len -= sizeof word) {
    memcpy(&word, key, sizeof word);
    h = hash_mix(h ^ word);
  }
  word = 0;
  memcpy(&word, key, len);
  return hash_mix(h ^ word);
}

static struct lock **slot_of(const struct lock_table *t, uint64_t hash) {
  return &t->slots[hash & (t->n_slots - 1)];
}

static struct lock *find(const struct lock_table *t, enum lock_kind kind, const void *key, size_t len, uint64_t hash) {
  struct lock *l = *slot_of(t, hash);
  while (l && (l->hash != hash || l->kind != kind || l->key_len != len || memcmp(l->key, key, len))) l = l->next;
  return l;
}

static void add(struct lock_table *t, struct lock *l) {
  struct lock **slot = slot_of(t, l->hash);
  l->next = *slot;
  *slot = l;
}

static void grow(struct lock_table *t) {
  struct lock_table old = *t;
  t->n_slots *= 2;
  t->slots = object_new(t->n_slots * sizeof *t->slots);
  for (size_t i = 0; i < old.n_slots; i++) {
    breath_tick();
    for (struct lock *l = old.slots[i], *next; l; l = next) {
      next = l->next;
      add(t, l);
    }
  }
  free(old.slots);
}

static struct lock *find_or_make(struct lock_table *t, enum lock_kind kind, const void *key, size_t len) {
  uint64_t hash = hash_of(kind, key, len);
  struct lock *l = find(t, kind, key, len, hash);
  if (l) return l;
  if (t->n == t->n_slots) grow(t);
  l = malloc(sizeof *l + len); // calloc() would bypass the allocator's cache of small blocks
  if (!l) memory_exhausted(sizeof *l + len);
  *l = (struct lock){.hash = hash, .kind = (uint8_t)kind, .key_len = len};
  memcpy(l->key, key, len);
  add(t, l);
  t->n++;
  return l;
}

static void drop_unused(struct lock_table *t, struct lock *l) {
  if (l->holds || l->published || l->waiters || l->intent) return;
  struct lock **at = slot_of(t, l->hash);
  while (*at != l) at = &(*at)->next;
  *at = l->next;
  t->n--;
  free(l);
}

// --- holds ---

static struct hold *hold_new(struct lock *l) {
  if (l->first_used) return object_new(sizeof(struct hold));
  l->first_used = true;
  return &l->first;
}

static void hold_free(struct lock *l, struct hold *h) {
  if (h == &l->first)
    l->first_used = false;
  else
    free(h);
}

static void hold_add(struct lock_table *t, struct lock *l, struct lock_owner *o, enum lock_mode mode) {
  struct hold *h = hold_new(l);
  *h = (struct hold){.lock = l, .owner = o, .mode = mode, .number = t->next_hold++};
  h->next_of_lock = l->holds;
  h->back_of_lock = &l->holds;
  if (l->holds) l->holds->back_of_lock = &h->next_of_lock;
  l->holds = h;
  h->next_of_owner = o->holds;
  o->holds = h;
}

static void hold_unlink(const struct hold *h) {
  *h->back_of_lock = h->next_of_lock;
  if (h->next_of_lock) h->next_of_lock->back_of_lock = h->back_of_lock;
  if (!h->lock->holds) h->lock->closed = false;
}

// Returns true if the hold of another owner allows this writer to take the lock in `mode`.
static bool compatible(const struct hold *h, uint64_t writer, enum lock_mode mode) {
  if (h->owner->ended || (h->mode == LOCK_SHARED && mode == LOCK_SHARED)) return true;
  return h->owner->writer == writer && h->mode == LOCK_OWN && mode == LOCK_OWN;
}

static bool is_superseded(const struct hold *h, const struct lock_owner *by) {
  return h->owner->given_up && h->owner->given_up < by->supersedes;
}

// Returns true if one side is a transaction's shared lock and the other side is background work.
static bool coexists(const struct hold *h, const struct lock_owner *o, enum lock_mode mode) {
  return (o->patient && h->owner->held && h->mode == LOCK_SHARED) ||
         (h->owner->patient && o->held && mode == LOCK_SHARED);
}

static bool guards_data(const struct lock *l) {
  return l->kind == LOCK_DOCUMENT || l->kind == LOCK_UNIQUE;
}

static bool may_repeat(const struct lock *l, const struct lock_owner *o) {
  return o->speculates && guards_data(l);
}

// Returns true if `o` may build on the proposal that has the hold (rules W1 and W5).
static bool continues(const struct hold *h, const struct lock_owner *o) {
  bool is_shown = h->owner->writer == o->writer || lock_owner_is_shown(h->owner, o->shown_ts);
  return may_repeat(h->lock, o) && is_shown && !h->lock->closed;
}

// Returns true if the owner can have the lock in `mode`. Sets *own to the owner's existing hold, or to NULL.
static bool grantable(const struct lock *l, const struct lock_owner *o, enum lock_mode mode, struct hold **own) {
  uint64_t writer = o->writer;
  bool by_writer = false;
  *own = NULL;
  if (l->published && !(l->kind == LOCK_NAMESPACE ? mode == LOCK_SHARED : o->passes)) return false; // rule U2
  for (struct hold *h = l->holds; h; h = h->next_of_lock) {
    by_writer = by_writer || h->owner->writer == writer;
    if (h->owner == o)
      *own = h;
    else if (!compatible(h, writer, mode) && !is_superseded(h, o) && !coexists(h, o, mode) && !continues(h, o))
      return false;
  }
  return !l->intent || l->intent == writer || by_writer || (l->intent_is_patient && o->held);
}

bool lock_take(struct lock_table *t, struct lock_owner *o, enum lock_kind kind, const void *key, size_t len,
               enum lock_mode mode, struct lock **lock) {
  struct lock *l = find_or_make(t, kind, key, len);
  struct hold *own;
  *lock = l;
  bool granted = grantable(l, o, mode, &own), repeats = own && mode == LOCK_EXCLUSIVE && own->number < o->mark;
  if (!granted || (repeats && !may_repeat(l, o))) {
    if (kind == LOCK_NAMESPACE && mode == LOCK_EXCLUSIVE && !l->intent) {
      l->intent = o->writer;
      l->intent_is_patient = o->patient;
    }
    return false;
  }
  if (l->intent == o->writer) l->intent = 0;
  if (repeats) own->repeated = true;
  if (!own)
    hold_add(t, l, o, mode);
  else if (mode == LOCK_EXCLUSIVE)
    own->mode = LOCK_EXCLUSIVE;
  return true;
}

void lock_release_all(struct lock_table *t, struct lock_owner *o) {
  lock_release_some(t, o, SIZE_MAX);
}

void lock_release_some(struct lock_table *t, struct lock_owner *o, size_t most) {
  for (struct hold *h; most && (h = o->holds); most--) {
    struct lock *l = h->lock;
    o->holds = h->next_of_owner;
    if (o->published)
      l->published--;
    else
      hold_unlink(h);
    hold_free(l, h);
    // This only marks the waiters as ready, so none of them runs before all these locks are released.
    event_signal(&l->freed);
    drop_unused(t, l);
    breath_tick();
  }
}

void lock_continue(struct lock_table *t, struct lock_owner *from, struct lock_owner *to) {
  struct hold **at = &from->holds;
  for (struct hold *h; (h = *at);) {
    uint8_t kind = h->lock->kind;
    bool for_both = h->repeated || kind == LOCK_SESSION || kind == LOCK_NAMESPACE || kind == LOCK_NAME;
    if (h->number >= from->mark) {
      *at = h->next_of_owner;
      h->owner = to;
      h->next_of_owner = to->holds;
      to->holds = h;
      continue;
    }
    if (for_both) hold_add(t, h->lock, to, h->mode);
    at = &h->next_of_owner;
  }
}

void lock_publish(struct lock_owner *o) {
  INVARIANT(!o->published && !o->held);
  o->published = true;
  for (const struct hold *h = o->holds; h; h = h->next_of_owner) {
    struct lock *l = h->lock;
    INVARIANT(l->kind != LOCK_NAME && (l->kind != LOCK_NAMESPACE || h->mode == LOCK_SHARED)); // rule U3
    hold_unlink(h);
    l->published++;
    event_signal(&l->freed);
  }
}

// --- waiting ---

struct lock *lock_ref(struct lock *l) {
  l->waiters++;
  return l;
}

void lock_forget(struct lock_table *t, struct lock *l, uint64_t writer) {
  l->waiters--;
  if (l->intent == writer) {
    l->intent = 0;
    event_signal(&l->freed);
  }
  drop_unused(t, l);
}

bool lock_intended(const struct lock *l, uint64_t writer) {
  return l->intent == writer;
}

// Names the lock without its key, which can contain a document's values.
static void describe_wait(struct wait_scope *s, struct arena *a, const struct lock *l) {
  s->detail = lock_is_held(l) ? LOCK_HOLDER_TRANSACTION : "another operation";
  s->condition = l->kind == LOCK_DOCUMENT  ? "the lock on a document, which {detail} holds"
                 : l->kind == LOCK_UNIQUE  ? "the lock on a unique index key, which {detail} holds"
                 : l->kind == LOCK_SESSION ? "the lock on the session, which {detail} holds"
                                           : "the lock on {on}, which {detail} holds";
  bool has_name = l->kind == LOCK_NAMESPACE || l->kind == LOCK_NAME;
  if (has_name) s->on = arena_strndup(a, (const char *)l->key, l->key_len);
}

bool lock_wait_as(struct operation *op, struct lock *l, const struct lock_owner *o, enum lock_mode mode, int64_t ms,
                  bool *timed_out, struct error *err) {
  struct hold *own;
  int64_t until = loop_now_ms(op->loop) + ms;
  for (bool slept = false; !grantable(l, o, mode, &own); slept = true) {
    // An earlier waiter has taken the lock. Sleeping again would give each waiter a round trip of its own.
    if (slept && o->may_speculate && lock_is_passable(l, o->writer)) break;
    l->closed = l->holds != NULL; // rule W5
    int64_t left = until - loop_now_ms(op->loop);
    WAITING(op, lock, NULL);
    describe_wait(&waiting, op->arena, l);
    bool freed =
        ms < 0 ? event_wait(op, &l->freed, err) : event_wait_for(op, &l->freed, left > 0 ? left : 0, timed_out, err);
    if (!freed) return false;
  }
  return op_check(op, err);
}

bool lock_wait(struct operation *op, struct lock *l, uint64_t writer, enum lock_mode mode, int64_t ms, bool *timed_out,
               struct error *err) {
  return lock_wait_as(op, l, &(struct lock_owner){.writer = writer}, mode, ms, timed_out, err);
}

bool lock_is_namespace(const struct lock *l) {
  return l->kind == LOCK_NAMESPACE;
}

bool lock_is_unique_key(const struct lock *l) {
  return l->kind == LOCK_UNIQUE;
}

bool lock_is_passable(const struct lock *l, uint64_t writer) {
  bool has_others = false;
  if (!guards_data(l) || l->closed || l->published) return false;
  for (const struct hold *h = l->holds; h; h = h->next_of_lock) {
    if (h->owner->writer == writer) continue;
    if (!h->owner->shared_ts) return false;
    has_others = true;
  }
  return has_others;
}

bool lock_has_writer(const struct lock *l, uint64_t writer) {
  const struct hold *h = l->holds;
  while (h && h->owner->writer != writer) h = h->next_of_lock;
  return h != NULL;
}

// --- transactions ---

bool lock_held_by(struct lock_table *t, const struct lock_owner *o, enum lock_kind kind, const void *key, size_t len) {
  const struct lock *l = find(t, kind, key, len, hash_of(kind, key, len));
  const struct hold *h = l ? l->holds : NULL;
  while (h && h->owner != o) h = h->next_of_lock;
  return h != NULL;
}

void lock_each(const struct lock_owner *o,
               void (*fn)(void *ctx, enum lock_kind kind, enum lock_mode mode, const uint8_t *key, size_t len),
               void *ctx) {
  for (const struct hold *h = o->holds; h; h = h->next_of_owner)
    fn(ctx, (enum lock_kind)h->lock->kind, h->mode, h->lock->key, h->lock->key_len);
}

bool lock_is_held(const struct lock *l) {
  const struct hold *h = l->holds;
  while (h && (!h->owner->held || h->owner->ended)) h = h->next_of_lock;
  return h != NULL;
}

void lock_unwanted(struct lock *l) {
  for (struct hold *h = l->holds; h; h = h->next_of_lock) h->owner->unwanted = true;
}

void lock_step_back(struct lock *l, uint64_t writer) {
  if (l->intent != writer) return;
  l->intent = 0;
  event_signal(&l->freed);
}

void lock_intend(struct lock *l, uint64_t writer) {
  if (l->intent) return;
  l->intent = writer;
  l->intent_is_patient = false;
}

void lock_seal(struct lock_owner *o) {
  INVARIANT(o->held);
  o->sealed = true;
  o->sealed_ms = clock_mono_ms();
}

static const struct lock_owner *oldest_sealed(const struct lock *l) {
  const struct lock_owner *oldest = NULL;
  for (const struct hold *h = l->holds; h; h = h->next_of_lock)
    if (h->owner->sealed && !h->owner->ended && (!oldest || h->owner->sealed_ms < oldest->sealed_ms)) oldest = h->owner;
  return oldest;
}

bool lock_await_sealed(struct operation *op, struct lock_owner *o, int64_t limit_ms, bool *none_left,
                       struct error *err) {
  INVARIANT(o->patient && o->holds && !o->holds->next_of_owner && o->holds->mode == LOCK_EXCLUSIVE);
  struct lock *l = o->holds->lock;
  const struct lock_owner *oldest = oldest_sealed(l);
  int64_t until = oldest ? oldest->sealed_ms + limit_ms : 0;
  bool ok = true, timed_out = false;
  o->patient = false;
  for (int64_t left; ok && oldest_sealed(l) && (left = until - clock_mono_ms()) > 0;)
    ok = event_wait_for(op, &l->freed, left, &timed_out, err);
  o->patient = true;
  event_signal(&l->freed);
  *none_left = !oldest_sealed(l);
  return ok || timed_out;
}

// --- lockInfo ---

static void describe(const struct lock *l, struct bson_array *to) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct bson_array granted = {.bson = arena_bson(a)};
  bson_t *doc = arena_bson(a);
  for (const struct hold *h = l->holds; h; h = h->next_of_lock) {
    BCON_APPEND(doc, "mode", h->mode == LOCK_SHARED ? "IX" : "X", "inTransaction", BCON_BOOL(h->owner->held));
    bson_array_add(&granted, doc);
    bson_reinit(doc);
  }
  const char *name = arena_printf(a, "{Collection: %.*s}", (int)l->key_len, (const char *)l->key);
  BCON_APPEND(doc, "resourceId", BCON_UTF8(name), "granted", BCON_ARRAY(granted.bson), "numPending",
              BCON_INT64(l->waiters));
  bson_array_add(to, doc);
}

void lock_each_exclusive_namespace(const struct lock_table *t, void (*fn)(void *ctx, const char *ns, size_t len),
                                   void *ctx) {
  for (size_t i = 0; i < t->n_slots; i++)
    for (const struct lock *l = t->slots[i]; l; l = l->next)
      for (const struct hold *h = lock_is_namespace(l) ? l->holds : NULL; h; h = h->next_of_lock)
        if (h->mode == LOCK_EXCLUSIVE && !h->owner->ended) fn(ctx, (const char *)l->key, l->key_len);
}

void lock_table_describe(const struct lock_table *t, bson_t *array) {
  struct bson_array to = {.bson = array};
  for (size_t i = 0; i < t->n_slots; i++)
    for (const struct lock *l = t->slots[i]; l; l = l->next)
      if (lock_is_namespace(l)) describe(l, &to);
}
