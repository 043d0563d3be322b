// See leases.h.
#include "mongos/cursors/leases.h"

#include <stdlib.h>
#include <utlist.h>

#include "common/base/buf.h"
#include "common/base/invariant.h"
#include "common/base/map.h"
#include "common/bson/doc_array.h"
#include "common/net/remote/cursor_owner.h"
#include "common/service/cursors/cursor_id.h"
#include "mongos/cursors/router_cursor_internal.h"

enum {
  RENEWAL_PERIOD_MS = 4000, // with two timeouts, well below ROUTER_SILENCE_MS in common/node/sessions/cursors.c
  RENEWAL_TIMEOUT_MS = 2000,
  SEARCH_PAUSE_MS = 500,
  SEARCH_LIMIT_MS = 600000, // for a host that stays unreachable; by default, its leases have expired by then
};

struct leases {
  struct router *rt;
  struct opened_cursor *opened;
  struct map *suspects; // host -> struct suspect
  struct event suspected;
};

// --- cursors that a request holds ---

struct opened_cursor {
  struct leases *leases;
  const char *host;
  int64_t id; // 0 after the handover
  struct opened_cursor *prev, *next;
};

void lease_hand_over(struct opened_cursor *o) {
  if (o == NULL) return;
  INVARIANT(o->id != 0);
  DL_DELETE(o->leases->opened, o);
  o->id = 0;
}

static void kill_opened(void *arg) {
  struct opened_cursor *o = arg;
  if (o->id == 0) return;
  shard_cursor_kill_id(o->leases->rt, o->host, o->id);
  DL_DELETE(o->leases->opened, o);
}

struct opened_cursor *lease_hold(struct router *rt, struct arena *a, const char *host, const bson_t *reply) {
  int64_t id = cursor_id_of_reply(reply);
  if (id == 0) return NULL;
  struct opened_cursor *o = arena_alloc(a, sizeof *o);
  *o = (struct opened_cursor){.leases = rt->cursors->leases, .host = host, .id = id};
  DL_APPEND(o->leases->opened, o);
  arena_on_free(a, kill_opened, o);
  return o;
}

// --- hosts that may have an abandoned cursor ---

struct suspect {
  int64_t until_ms; // the loop's time at which the search is given up
  bool again;       // a call has failed since the start of the current round
};

void leases_note_unanswered(void *router, const char *host) {
  const struct router *rt = router;
  if (rt->cursors == NULL) return; // the router is still starting
  struct leases *l = rt->cursors->leases;
  struct suspect *s = map_gets(l->suspects, host);
  if (s == NULL) {
    s = object_new(sizeof *s);
    s->until_ms = loop_now_ms(rt->loop) + SEARCH_LIMIT_MS;
    (void)map_puts(l->suspects, host, s);
  }
  s->again = true;
  event_signal(&l->suspected);
}

// --- a round of renewals ---

struct renewal {
  const char *host;
  struct bson_array sessions, ids;
};

struct round {
  struct leases *leases;
  struct arena *arena;
  bool all_hosts; // otherwise only the suspects are contacted
  struct map *by_host;
  struct renewal **renewals;
  size_t n, cap;
};

// Calls fn for each member's cursor that this router holds. `lsid` can be NULL.
static void each_held(const struct leases *l, void (*fn)(void *ctx, const char *host, int64_t id, const bson_t *lsid),
                      void *ctx) {
  for (const struct opened_cursor *o = l->opened; o != NULL; o = o->next) fn(ctx, o->host, o->id, NULL);
  for (const struct router_cursor *c = l->rt->cursors->existing; c != NULL; c = c->next) {
    for (size_t i = 0; i < c->n_streams; i++)
      if (c->streams[i]->id != 0) fn(ctx, c->streams[i]->host, c->streams[i]->id, c->session.lsid);
  }
}

static struct renewal *add_renewal(struct round *r, const char *host) {
  struct arena *a = r->arena;
  struct renewal *x = arena_alloc(a, sizeof *x);
  *x = (struct renewal){.host = arena_strdup(a, host), .sessions.bson = arena_bson(a), .ids.bson = arena_bson(a)};
  ARENA_PUSH(a, r->renewals, r->n, r->cap, x);
  (void)map_puts(r->by_host, host, x);
  return x;
}

static bool add_suspect(void *round, const void *host, size_t len, void *suspect) {
  struct round *r = round;
  ((struct suspect *)suspect)->again = false;
  (void)add_renewal(r, arena_strndup(r->arena, host, len));
  return true;
}

static void add_held(void *round, const char *host, int64_t id, const bson_t *lsid) {
  struct round *r = round;
  struct renewal *x = map_gets(r->by_host, host);
  if (x == NULL && !r->all_hosts) return;
  if (x == NULL) x = add_renewal(r, host);
  bson_array_add_value(&x->ids, value_int64(id));
  // The session must not expire on the member while the client's commands go to other shards.
  if (lsid != NULL) bson_array_add(&x->sessions, lsid);
}

static void spare_held(void *ids, const char *host, int64_t id, const bson_t *lsid) {
  (void)map_remove(ids, &id, sizeof id);
}

// Kills the unlisted cursors of a reply, except those that this router has received since it made its list.
static void kill_abandoned(struct leases *l, const char *host, const bson_t *reply) {
  bson_t unlisted;
  if (!doc_doc(reply, UNLISTED_CURSORS_FIELD, &unlisted) || bson_empty(&unlisted)) return;
  struct map *ids = map_new(); // a set
  for (bson_iter_t it = doc_iter(&unlisted); bson_iter_next(&it);) {
    int64_t id = iter_i64(&it);
    (void)map_put(ids, &id, sizeof id, l);
  }
  each_held(l, spare_held, ids);
  for (bson_iter_t it = doc_iter(&unlisted); bson_iter_next(&it);) {
    int64_t id = iter_i64(&it);
    if (map_get(ids, &id, sizeof id) != NULL) shard_cursor_kill_id(l->rt, host, id);
  }
  map_free(ids, NULL);
}

static void renew_on_host(struct operation *op, size_t i, void *round) {
  const struct round *r = round;
  const struct renewal *x = r->renewals[i];
  struct leases *l = r->leases;
  bson_t *body = arena_bson(op->arena);
  BSON_APPEND_ARRAY(body, "refreshSessions", x->sessions.bson);
  BSON_APPEND_ARRAY(body, HELD_CURSORS_FIELD, x->ids.bson);
  struct remote_command cmd = {.db = "admin", .body = body, .timeout_ms = RENEWAL_TIMEOUT_MS};
  const bson_t *reply;
  struct error ignored; // a later round tries again
  bool ok = remote_call(op, l->rt->remotes, x->host, &cmd, &reply, &ignored);
  if (ok) kill_abandoned(l, x->host, reply);
  const struct suspect *s = map_gets(l->suspects, x->host);
  if (s == NULL) return;
  bool cleared = ok && !s->again && !doc_bool(reply, CURSORS_IN_TRANSIT_FIELD, false);
  if (cleared || loop_now_ms(op->loop) >= s->until_ms) free(map_removes(l->suspects, x->host));
}

// Contacts the hosts in parallel, so that an unreachable host does not let cursors expire on the others.
static void run_round(struct operation *op, struct leases *l, bool all_hosts) {
  struct round r = {.leases = l, .arena = op->arena, .all_hosts = all_hosts, .by_host = map_new()};
  map_each(l->suspects, add_suspect, &r);
  each_held(l, add_held, &r);
  map_free(r.by_host, NULL);
  if (r.n > 0) op_parallel(op, r.n, renew_on_host, &r);
}

// Waits until `due_ms`, or only briefly if a host is suspect. Returns false at shutdown.
static bool await_round(struct operation *op, struct leases *l, int64_t due_ms) {
  bool timed_out;
  int64_t left_ms = due_ms - loop_now_ms(op->loop);
  if (map_count(l->suspects) == 0 && !event_wait_for(op, &l->suspected, left_ms, &timed_out, NULL)) return timed_out;
  return op_sleep(op, SEARCH_PAUSE_MS, NULL);
}

static void renew_periodically(struct operation *op, void *leases) {
  for (int64_t due_ms = loop_now_ms(op->loop) + RENEWAL_PERIOD_MS; await_round(op, leases, due_ms);) {
    bool due = loop_now_ms(op->loop) >= due_ms;
    if (due) due_ms = loop_now_ms(op->loop) + RENEWAL_PERIOD_MS;
    run_round(op, leases, due);
    arena_reset(op->arena);
  }
}

struct leases *leases_new(struct router *rt) {
  struct leases *l = object_new(sizeof *l);
  l->rt = rt;
  l->suspects = map_new();
  operation_start(rt->loop, "renew cursor leases", renew_periodically, l);
  return l;
}

void leases_free(struct leases *l) {
  map_free(l->suspects, free);
  free(l);
}
