// The registry of the router's cursors. It runs getMore, and closes idle cursors.
#include <stdlib.h>
#include <string.h>

#include "common/base/buf.h"
#include "common/base/clock.h"
#include "common/base/map.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/net/loop/trace.h"
#include "common/net/server/delivery.h"
#include "common/service/cursors/cursor_id.h"
#include "common/service/cursors/cursor_session.h"
#include "common/service/logical_sessions.h"
#include "mongos/cursors/leases.h"
#include "mongos/cursors/partial_results.h"
#include "mongos/cursors/router_cursor_internal.h"
#include "mongos/routing/client_call.h"
#include "mongos/routing/forward.h"
#include "mongos/transactions/transaction.h"

enum { REAPER_PERIOD_MS = 4000 };

static void free_value(void *value) {
  cursor_free(value);
}

void router_cursors_free(struct router_cursors *all) {
  if (all == NULL) return;
  map_free(all->by_id, free_value);
  map_free(all->rt->cursor_kills, NULL);
  leases_free(all->leases);
  free(all);
}

const bson_t **cursor_claim(void *router, int64_t id, struct arena **memory) {
  struct router_cursor *c = map_get(((struct router *)router)->cursors->by_id, &id, sizeof id);
  if (c == NULL) return NULL;
  *memory = c->arena;
  return &c->claim;
}

// --- direct cursors ---

// Replaces the cursor id in a reply.
static void reply_set_cursor_id(bson_t *reply, int64_t id) {
  bson_iter_t it, field;
  if (!bson_iter_init_find(&it, reply, "cursor") || !bson_iter_recurse(&it, &field)) return;
  if (bson_iter_find(&field, "id") && BSON_ITER_HOLDS_INT64(&field)) bson_iter_overwrite_int64(&field, id);
}

bool cursor_reply_direct(struct request *r, const struct shard_call *call, const char *ns, bool no_timeout,
                         bson_t *reply, struct error *err) {
  forward_reply(reply, call->reply);
  if (call->cursor == NULL) return true;
  struct router_cursor *c = router_cursor_new(router_of(r), r, ns);
  bson_t cursor;
  doc_doc(call->reply, "cursor", &cursor);
  // The router's cursor needs only the id and namespace of the shard's cursor, so the batch is not copied.
  bson_t *head = arena_bson(r->op->arena), inner, empty = BSON_INITIALIZER;
  bson_append_document_begin(head, "cursor", -1, &inner);
  bson_append_array(&inner, "firstBatch", -1, &empty);
  bson_append_int64(&inner, "id", -1, cursor_id_of_reply(call->reply));
  bson_append_utf8(&inner, "ns", -1, doc_str(&cursor, "ns", ns), -1);
  bson_append_document_end(head, &inner);
  struct shard_call without_batch = *call;
  without_batch.reply = head;
  if (!cursor_add_shard(c, &without_batch, err)) {
    cursor_discard(c);
    return false;
  }
  c->ns = arena_strdup(c->arena, doc_str(&cursor, "ns", ns));
  c->direct = true;
  c->no_timeout = no_timeout;
  c->partial_allowed = r->transaction == NULL && doc_bool(r->body, "allowPartialResults", false);
  cursor_register(c);
  reply_set_cursor_id(reply, c->id);
  return true;
}

void router_cursor_rename(struct router *rt, const bson_t *reply, const char *ns) {
  int64_t id = cursor_id_of_reply(reply);
  struct router_cursor *c = id ? map_get(rt->cursors->by_id, &id, sizeof id) : NULL;
  if (c != NULL) c->ns = arena_strdup(c->arena, ns);
}

// Returns the shard's reply with the namespace of the router's cursor, which differs if the client reads a view.
static const bson_t *with_namespace(struct arena *a, const bson_t *answer, const char *ns) {
  bson_t cursor;
  if (!doc_doc(answer, "cursor", &cursor) || strcmp(doc_str(&cursor, "ns", ns), ns) == 0) return answer;
  bson_t *out = arena_bson(a);
  bson_t *renamed = DOC_BEGIN(out, "cursor");
  bson_copy_to_excluding_noinit(&cursor, renamed, "ns", NULL);
  BSON_APPEND_UTF8(renamed, "ns", ns);
  bson_append_document_end(out, renamed);
  bson_copy_to_excluding_noinit(answer, out, "cursor", NULL);
  return out;
}

// Ends a cursor with allowPartialResults whose only shard has failed.
static void reply_without_shard(const struct router_cursor *c, bson_t *reply) {
  BCON_APPEND(reply, "cursor", "{", "nextBatch", "[", "]", "id", BCON_INT64(0), "ns", BCON_UTF8(c->ns),
              "partialResultsReturned", BCON_BOOL(true), "}");
}

[[nodiscard]] static bool get_more_direct(struct request *r, struct router_cursor *c, bson_t *reply, bool *more,
                                          struct error *err) {
  static const char *const renewed[] = {"getMore", "collection", "lsid", "$readPreference", "readConcern", NULL};
  struct shard_stream *s = c->streams[0];
  bson_t *body = arena_bson(r->op->arena);
  bson_append_int64(body, "getMore", -1, s->id);
  bson_append_utf8(body, "collection", -1, s->collection, -1);
  forward_fields(body, r->body, renewed);
  stream_append_session(&c->session, s->shard, body);
  if (c->session.read_preference != NULL) {
    bson_append_document(body, "$readPreference", -1, c->session.read_preference);
  }
  struct remote_command cmd = {.db = s->db, .body = body, .for_client = call_is_for_client(r->op)};
  const bson_t *answer;
  *more = false;
  if (!remote_call(r->op, c->rt->remotes, s->host, &cmd, &answer, err)) {
    if (error_is_retriable(err->code)) trace_give_up(r->op, "cursor");
    if (stale_is(err)) err->code = ERR_QueryPlanKilled;
    call_failure_for_client(err, s->shard, answer);
    if (!c->partial_allowed || !partial_skips(err)) return false;
    *err = (struct error){0};
    reply_without_shard(c, reply);
    return true;
  }
  if (r->transaction != NULL) transaction_answered(r->transaction, s->shard, answer);
  note_operation_time(r, answer);
  s->id = cursor_id_of_reply(answer);
  *more = s->id != 0;
  forward_reply(reply, with_namespace(r->op->arena, answer, c->ns));
  if (*more) reply_set_cursor_id(reply, c->id);
  return true;
}

// --- getMore and killCursors ---

bool router_cursor_get_more(struct request *r, int64_t id, const char *ns, int64_t batch_size, bson_t *reply,
                            struct error *err) {
  struct router *rt = router_of(r);
  struct router_cursor *c = map_get(rt->cursors->by_id, &id, sizeof id);
  if (c == NULL) return error_set(err, ERR_CursorNotFound, "cursor id %" PRId64 " not found", id);
  if (strcmp(c->ns, ns) != 0) {
    return error_set(err, ERR_Unauthorized,
                     "Requested getMore on namespace '%s', but cursor belongs to a different namespace %s", ns, c->ns);
  }
  if (c->op != NULL) return error_set(err, ERR_CursorInUse, "cursor id %" PRId64 " is already in use", id);
  struct cursor_session own = {id, c->has_lsid ? c->lsid : NULL, c->txn_number};
  int64_t txn_number = r->transaction != NULL ? r->transaction->number : -1;
  if (!cursor_session_check(&own, r, txn_number, SESSION_ERRORS_OF_ROUTER, err)) return false;
  if (r->max_time_ms && !c->awaits) return cursor_refuse_time(err);
  bool more, ok;
  c->op = r->op;
  c->session.transaction = r->transaction;
  if (!c->awaits) cursor_time_resume(&c->time, r->op);
  r->waited = c->awaits;
  c->until_ms = cursor_awaits_until(r);
  if (c->direct) {
    ok = get_more_direct(r, c, reply, &more, err);
  } else {
    ok = cursor_append_batch(r->op, c, false, batch_size, false, reply, &more, err);
    if (!ok && err->extra != NULL) error_extra(err, r->op->arena, err->extra);
    for (size_t i = 0; i < c->n_streams; i++) { // a later causally consistent read must not see older data
      if (c->streams[i]->operation_time > r->operation_time) r->operation_time = c->streams[i]->operation_time;
    }
  }
  c->op = NULL;
  c->session.transaction = NULL;
  c->last_used_ms = clock_mono_ms();
  cursor_time_rest(&c->time, rt->loop);
  if (more && !c->killed) return ok;
  if (!c->killed) cursor_unregister(c);
  cursor_discard(c);
  return ok;
}

void router_cursor_end_if_abandoned(struct router *rt, const struct connection *conn, const bson_t *reply) {
  int64_t id = map_count(rt->cursors->by_id) > 0 ? cursor_id_of_reply(reply) : 0;
  if (id != 0 && delivery_is_abandoned(conn)) (void)cursor_kill(rt, id);
}

// --- Operations on many cursors ---

struct choice {
  struct router *rt;
  bool of_session;
  const uint8_t *lsid; // the session that ends; NULL = all sessions
  int64_t idle_before_ms;
  int64_t n;
};

static bool has_expired(const struct choice *x, const struct router_cursor *c) {
  if (c->op != NULL || c->adopted) return false;
  if (c->has_lsid) return logical_sessions_idle_ms(x->rt->sessions, c->lsid) == INT64_MAX;
  return !c->no_timeout && c->last_used_ms <= x->idle_before_ms;
}

static bool kill_chosen(void *ctx, const void *key, size_t len, void *value) {
  struct choice *x = ctx;
  struct router_cursor *c = value;
  bool chosen = x->of_session ? c->has_lsid && (x->lsid == NULL || memcmp(c->lsid, x->lsid, sizeof c->lsid) == 0)
                              : has_expired(x, c);
  if (!chosen) return true;
  cursor_kill(x->rt, c->id);
  x->n++;
  return true;
}

static void end_expired(struct router_cursors *all) {
  struct choice x = {.rt = all->rt, .idle_before_ms = clock_mono_ms() - all->rt->cursor_timeout_ms};
  logical_sessions_expire(all->rt->sessions);
  map_each(all->by_id, kill_chosen, &x);
  all->timed_out += x.n;
}

void router_cursors_kill_session(struct router_cursors *all, const uint8_t lsid[16]) {
  struct choice x = {.rt = all->rt, .of_session = true, .lsid = lsid};
  map_each(all->by_id, kill_chosen, &x);
}

void router_cursor_pin(struct router *rt, const bson_t *reply, uint64_t connection) {
  int64_t id = cursor_id_of_reply(reply);
  struct router_cursor *c = id ? map_get(rt->cursors->by_id, &id, sizeof id) : NULL;
  if (c != NULL) c->pinned_to = connection;
}

static bool kill_pinned(void *connection, const void *key, size_t len, void *value) {
  const struct router_cursor *c = value;
  if (c->pinned_to == *(const uint64_t *)connection) cursor_kill(c->rt, c->id);
  return true;
}

void router_cursors_kill_pinned(struct router_cursors *all, uint64_t connection) {
  map_each(all->by_id, kill_pinned, &connection);
}

static void reaper_run(struct operation *op, void *arg) {
  struct router_cursors *all = arg;
  struct error ignored;
  while (op_sleep(op, REAPER_PERIOD_MS, &ignored)) end_expired(all);
}

struct router_cursors *router_cursors_new(struct router *rt) {
  struct router_cursors *all = object_new(sizeof *all);
  all->rt = rt;
  all->by_id = map_new();
  rt->cursor_kills = map_new();
  all->leases = leases_new(rt);
  (void)operation_start(rt->loop, "clientcursormon", reaper_run, all);
  return all;
}

static bool append_idle(void *listing, const void *key, size_t len, void *cursor) {
  struct bson_array *l = listing;
  const struct router_cursor *c = cursor;
  if (c->op != NULL) return true;
  BCON_APPEND(l->bson, BCON_UTF8(bson_array_next_key(l)), "{", "type", "idleCursor", "host",
              BCON_UTF8(c->rt->host_port), "ns", BCON_UTF8(c->ns), "cursor", "{", "cursorId", BCON_INT64(c->id),
              "lastAccessDate", BCON_DATE_TIME(clock_wall_ms() - (clock_mono_ms() - c->last_used_ms)),
              "noCursorTimeout", BCON_BOOL(c->no_timeout), "awaitData", BCON_BOOL(c->awaits), "}", "}");
  return true;
}

void router_cursors_append_idle(const struct router *rt, bson_t *array, uint32_t *n) {
  struct bson_array l = {.bson = array, .n = *n};
  map_each(rt->cursors->by_id, append_idle, &l);
  *n = l.n;
}

struct reader_search {
  const char *ns;
  bool found;
};

static bool find_reader(void *search, const void *key, size_t len, void *cursor) {
  struct reader_search *s = search;
  const struct router_cursor *c = cursor;
  s->found = c->tail.next == NULL && strcmp(c->ns, s->ns) == 0;
  return !s->found;
}

bool router_cursors_read(const struct router *rt, const char *ns) {
  struct reader_search s = {.ns = ns};
  map_each(rt->cursors->by_id, find_reader, &s);
  return s.found;
}

struct use_search {
  int64_t since_ms;
  bool found;
};

static bool find_used(void *search, const void *key, size_t len, void *cursor) {
  struct use_search *s = search;
  const struct router_cursor *c = cursor;
  s->found = !c->awaits && (c->op != NULL || c->last_used_ms > s->since_ms);
  return !s->found;
}

bool router_cursors_in_use(const struct router *rt, int64_t within_ms) {
  struct use_search s = {.since_ms = clock_mono_ms() - within_ms};
  map_each(rt->cursors->by_id, find_used, &s);
  return s.found;
}

struct open_counts {
  int64_t multi_target, single_target, queued_data, pinned;
};

static bool count_open(void *counts, const void *key, size_t len, void *cursor) {
  struct open_counts *n = counts;
  const struct router_cursor *c = cursor;
  n->multi_target += c->n_streams > 1;
  n->single_target += c->n_streams == 1;
  n->queued_data += c->n_streams == 0;
  n->pinned += c->op != NULL;
  return true;
}

void router_cursors_status(const struct router_cursors *all, bson_t *out) {
  struct open_counts n = {0};
  map_each(all->by_id, count_open, &n);
  bson_append_int64(out, "timedOut", -1, all->timed_out);
  bson_append_int64(out, "totalOpened", -1, all->opened);
  bson_t *open = DOC_BEGIN(out, "open");
  BSON_APPEND_INT64(open, "multiTarget", n.multi_target);
  BSON_APPEND_INT64(open, "singleTarget", n.single_target);
  BSON_APPEND_INT64(open, "queuedData", n.queued_data);
  BSON_APPEND_INT64(open, "pinned", n.pinned);
  bson_append_int64(open, "total", -1, (int64_t)map_count(all->by_id));
  bson_append_document_end(out, open);
}
