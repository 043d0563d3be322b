// See ddl_locks.h.
#include "shardd/ddl/ddl_locks.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/buf.h"
#include "common/base/invariant.h"
#include "common/net/loop/trace.h"
#include "common/net/remote/failover_time.h"

enum {
  STUCK_MS = 10000,      // counted from the first failed attempt, which may itself take 15 s
  STUCK_CHECK_MS = 2000, // the interval at which a waiter checks for a stuck holder
};

struct lock_request {
  struct arena *arena; // holds this struct
  const struct operation *op;
  struct ddl_scope scope;
  bool granted;
  struct event removed;
  struct error failure;     // the error of the holder's last attempt, without extra fields; code 0 = none
  int64_t failing_since_ms; // loop time
  struct error shared;      // ends the wait (ddl_fail_waiters()); code 0 = none
  struct lock_request *newer;
};

static bool names_overlap(const char *a, const char *b) {
  if (!a || !b) return false;
  size_t n = strcspn(a, ".");
  if (n != strcspn(b, ".") || memcmp(a, b, n) != 0) return false;
  return !a[n] || !b[n] || !strcmp(a, b);
}

bool ddl_scopes_overlap(struct ddl_scope a, struct ddl_scope b) {
  return names_overlap(a.ns, b.ns) || names_overlap(a.ns, b.target) || names_overlap(a.target, b.ns) ||
         names_overlap(a.target, b.target);
}

struct ddl_scope ddl_scope_copy(struct arena *a, struct ddl_scope scope) {
  return (struct ddl_scope){scope.ns ? arena_strdup(a, scope.ns) : NULL,
                            scope.target ? arena_strdup(a, scope.target) : NULL};
}

struct ddl_locks *ddl_locks_new(void) {
  return object_new(sizeof(struct ddl_locks));
}

void ddl_locks_free(struct ddl_locks *l) {
  free(l);
}

[[nodiscard]] static bool is_stuck(const struct lock_request *x, struct error *err) {
  if (!x->failure.code || loop_now_ms(x->op->loop) - x->failing_since_ms < STUCK_MS + failover_time_ms) return false;
  // A router would mistake the cause's own code for a failure of this member.
  error_set(err, ERR_FailedToSatisfyReadPreference,
            "A DDL operation on %s is blocked and will end as soon as it can :: caused by :: %s", x->scope.ns,
            x->failure.message);
  return true;
}

// Waits until no older request conflicts. The request keeps its place in the list, so no newer one can overtake it.
[[nodiscard]] static bool await_turn(struct operation *op, struct ddl_locks *l, const struct lock_request *request,
                                     struct error *err) {
  WAITING(op, ddl, "a DDL operation on {on}", .on = request->scope.ns);
  for (;;) {
    struct lock_request *ahead = NULL;
    if (request->shared.code) return error_set(err, request->shared.code, "%s", request->shared.message);
    for (struct lock_request *x = l->oldest; x != request; x = x->newer) {
      if (!ddl_scopes_overlap(x->scope, request->scope)) continue;
      if (is_stuck(x, err)) return false;
      ahead = x;
    }
    if (!ahead) return true;
    bool timed_out;
    if (!event_wait_for(op, &ahead->removed, STUCK_CHECK_MS, &timed_out, err) && !timed_out) return false;
  }
}

static void remove_request(struct ddl_locks *l, struct lock_request *request) {
  struct lock_request **link = &l->oldest;
  while (*link != request) link = &(*link)->newer;
  *link = request->newer;
  event_signal(&request->removed);
  arena_free(request->arena);
}

bool ddl_lock_scope(struct operation *op, struct ddl_locks *l, struct ddl_scope scope, struct error *err) {
  struct arena *a = arena_new();
  struct lock_request *request = arena_alloc(a, sizeof *request), **link = &l->oldest;
  *request = (struct lock_request){.arena = a, .op = op, .scope = ddl_scope_copy(a, scope)};
  while (*link) link = &(*link)->newer;
  *link = request;
  request->granted = await_turn(op, l, request, err);
  if (request->granted) return true;
  remove_request(l, request);
  return false;
}

void ddl_unlock_scope(struct ddl_locks *l, const char *ns) {
  struct lock_request *x = l->oldest;
  while (x && strcmp(x->scope.ns, ns) != 0) x = x->newer;
  INVARIANT(x && x->granted);
  remove_request(l, x);
}

void ddl_fail_waiters(struct ddl_locks *l, struct ddl_scope scope, const struct error *why) {
  for (struct lock_request *x = l->oldest; x; x = x->newer) {
    if (!x->granted && ddl_scopes_overlap(x->scope, scope))
      error_set(&x->shared, why->code, "An earlier DDL operation on %s failed :: caused by :: %s", scope.ns,
                why->message);
  }
}

static struct lock_request *held_by(const struct ddl_locks *l, const struct operation *op) {
  struct lock_request *x = l->oldest;
  while (x && !(x->granted && x->op == op)) x = x->newer;
  return x;
}

bool ddl_holds_lock(const struct ddl_locks *l, const struct operation *op) {
  return held_by(l, op) != NULL;
}

void ddl_note_stuck(struct ddl_locks *l, const struct operation *holder, const struct error *why) {
  struct lock_request *x = held_by(l, holder);
  INVARIANT(x);
  if (!x->failure.code) x->failing_since_ms = loop_now_ms(holder->loop);
  x->failure = why ? *why : (struct error){0};
  x->failure.extra = NULL;
}

bool ddl_is_stuck(const struct ddl_locks *l, const struct operation *holder, struct error *err) {
  const struct lock_request *x = held_by(l, holder);
  return x && is_stuck(x, err);
}
