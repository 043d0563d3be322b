// The connections to one host: the idle ones (most recently used first), the busy ones, and those that are being
// opened.
#include "common/net/remote/pool.h"

#include <stdlib.h>

struct pool {
  struct channel *idle, *busy;
  struct opening *openings;
  size_t n_idle, n_busy, n_openings, n_created;
  bool silent;
};

static void list_add(struct channel **list, struct channel *c) {
  c->prev = NULL;
  c->next = *list;
  if (c->next) c->next->prev = c;
  *list = c;
}

static void list_remove(struct channel **list, struct channel *c) {
  if (c->next) c->next->prev = c->prev;
  if (c->prev)
    c->prev->next = c->next;
  else
    *list = c->next;
}

struct pool *pool_new(void) {
  return object_new(sizeof(struct pool));
}

void pool_free(void *pool) {
  free(pool);
}

// Removes an idle connection that has failed.
static void idle_failed(void *ctx, struct channel *c) {
  struct pool *p = ctx;
  list_remove(&p->idle, c);
  p->n_idle--;
  channel_close(c);
}

// Returns true if the connection has not failed and has no unexpected bytes. With such bytes, the two sides would
// disagree about where a message ends.
static bool clean(const struct channel *c) {
  return !c->fail_code && !c->early.len && !c->frame.bytes.len;
}

static void add_busy(struct pool *p, struct channel *c) {
  c->on_fail = NULL;
  list_add(&p->busy, c);
  p->n_busy++;
}

struct channel *pool_take_idle(struct pool *p) {
  while (p->idle && !clean(p->idle)) idle_failed(p, p->idle);
  struct channel *c = p->idle;
  if (!c) return NULL;
  list_remove(&p->idle, c);
  p->n_idle--;
  add_busy(p, c);
  return c;
}

void pool_add_busy(struct pool *p, struct channel *c) {
  add_busy(p, c);
  p->n_created++;
}

void pool_add_opening(struct pool *p, struct opening *o) {
  o->prev = NULL;
  o->next = p->openings;
  if (o->next) o->next->prev = o;
  p->openings = o;
  p->n_openings++;
}

void pool_remove_opening(struct pool *p, struct opening *o) {
  if (o->next) o->next->prev = o->prev;
  if (o->prev)
    o->prev->next = o->next;
  else
    p->openings = o->next;
  p->n_openings--;
}

void pool_check_in(struct pool *p, struct channel *c, bool usable) {
  list_remove(&p->busy, c);
  p->n_busy--;
  if (usable) p->silent = false;
  if (usable && clean(c) && p->n_idle < POOL_IDLE_MAX) {
    c->idle_since_ms = loop_now_ms(c->loop);
    c->ctx = p;
    c->on_fail = idle_failed;
    list_add(&p->idle, c);
    p->n_idle++;
  } else {
    channel_close(c);
  }
}

void pool_close_idle(struct pool *p) {
  while (p->idle) idle_failed(p, p->idle);
}

void pool_close_unused(struct pool *p, int64_t since_ms) {
  for (struct channel *c = p->idle, *next; c; c = next) {
    next = c->next;
    if (c->idle_since_ms <= since_ms) idle_failed(p, c);
  }
}

static bool is_patient(const struct channel *c) {
  return c->patient && !(c->patience_has_ended && *c->patience_has_ended);
}

void pool_fail_busy(struct pool *p, enum pool_victims victims, int32_t code, const char *text) {
  p->silent = true;
  for (struct channel *c = p->busy; c; c = c->next)
    if (victims == POOL_ALL || (!is_patient(c) && (victims == POOL_IMPATIENT || c->movable)))
      channel_fail(c, code, text);
  for (struct opening *o = p->openings; o; o = o->next)
    if (victims == POOL_ALL || !o->patient) opening_fail(o, code, text);
}

bool pool_is_silent(const struct pool *p) {
  return p->silent;
}

size_t pool_busy(const struct pool *p) {
  return p->n_busy + p->n_openings;
}

struct pool_counts pool_counts(const struct pool *p) {
  return (struct pool_counts){p->n_idle, p->n_busy, p->n_openings, p->n_created};
}
