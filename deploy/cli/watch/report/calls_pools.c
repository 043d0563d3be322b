#include "deploy/cli/watch/report/calls_pools.h"

#include "common/net/loop/trace.h"

enum {
  HANDOVER_US = 20000, // a driver needs less to pass a connection to a waiting call
  SMALLEST_POOL = 2,   // a single connection would make every sequence of calls look like a queue
};

// A cursor that awaits data is slow in a healthy cluster too.
static bool is_request(const struct call_attempt *a) {
  return !(a->flags & (ATTEMPT_AWAITS | ATTEMPT_OF_STREAM));
}

static bool is_slow(const struct call_attempt *a) {
  return is_request(a) && a->end_us - a->start_us >= TRACE_SLOW_US;
}

static bool may_begin_call(const struct call_attempt *a) {
  return is_request(a) && (!(a->flags & ATTEMPT_IN_TRANSACTION) || a->flags & ATTEMPT_STARTS_TRANSACTION);
}

static void note_releases(struct pools *p, const struct call_attempt *ended, size_t n) {
  bool has_begun[CALLS_MAX_APPLICATIONS + 1] = {};
  for (size_t i = 0; i < n; i++) {
    const struct call_attempt *a = &ended[i];
    struct pool *pool = &p->of[a->application];
    if (!pool->looks_full || !is_slow(a)) continue;
    if (!has_begun[a->application]) pool->refill = (struct refill){pool->full_us, a->end_us};
    has_begun[a->application] = true;
    pool->refill.end_us = BSON_MAX(pool->refill.end_us, a->end_us + HANDOVER_US);
  }
}

static void note_refills(struct pools *p, const struct call_attempt *attempts, size_t n, struct call_tally *t) {
  for (size_t i = 0; i < n; i++) {
    const struct call_attempt *a = &attempts[i];
    struct refill *r = &p->of[a->application].refill;
    if (a->start_us < r->start_us || a->start_us >= r->end_us || !may_begin_call(a)) continue;
    call_tally_gap_of(t, a->application, r->full_us, a->start_us,
                      "may have had a full connection pool, so its waits and timeouts there are missing.");
    *r = (struct refill){};
  }
}

static void note_peaks(struct pools *p, const struct attempt_batch *batch) {
  struct load {
    size_t n;
    int64_t latest_us;
    bool has_slow;
  } loads[CALLS_MAX_APPLICATIONS + 1] = {};
  for (size_t i = 0; i < batch->n_running; i++) {
    const struct call_attempt *a = &batch->running[i];
    struct load *l = &loads[a->application];
    if (is_request(a)) *l = (struct load){l->n + 1, BSON_MAX(l->latest_us, a->start_us), l->has_slow || is_slow(a)};
  }
  for (size_t i = 0; i <= CALLS_MAX_APPLICATIONS; i++) {
    struct pool *pool = &p->of[i];
    const struct load *l = &loads[i];
    if (l->n > pool->peak) pool->full_us = l->latest_us;
    pool->peak = l->has_slow ? BSON_MAX(pool->peak, l->n) : 0;
    pool->looks_full = l->n == pool->peak && l->n >= SMALLEST_POOL && batch->now_us - pool->full_us >= TRACE_SLOW_US;
  }
}

void pools_examine(struct pools *p, const struct attempt_batch *batch, struct call_tally *t) {
  note_releases(p, batch->ended, batch->n_ended);
  note_refills(p, batch->ended, batch->n_ended, t);
  note_refills(p, batch->running, batch->n_running, t);
  if (!batch->has_more) note_peaks(p, batch);
}
