// Cursors between their batches. See cursors.h.
#include "common/node/sessions/cursors.h"

#include <string.h>

#include "common/base/arena_held.h"
#include "common/base/buf.h"
#include "common/base/clock.h"
#include "common/base/map.h"
#include "common/base/memory_shares.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/bson/edit.h"
#include "common/net/loop/concern_state.h"
#include "common/net/loop/trace.h"
#include "common/net/remote/cursor_owner.h"
#include "common/repl/overlay/overlay.h"
#include "common/repl/writes/majority_point.h"
#include "common/service/cursors/cursor_id.h"
#include "common/service/cursors/cursor_memory.h"
#include "common/service/requests/known_fields.h"
#include "common/service/cursors/cursor_session.h"
#include "common/service/logical_sessions.h"
#include "common/net/loop/operation_internal.h"
#include "common/service/profiling/report.h"
#include "common/service/streams/output.h"
#include "common/node/internal.h"

// A router renews the leases of its cursors every 4 seconds. If it stops for longer than this and longer than
// cursorTimeoutMillis, it is presumed dead, and its cursors are closed so that they do not block range deletions.
enum { ROUTER_SILENCE_MS = 12000 };

struct cursors {
  struct map *by_id; // int64_t -> struct cursor
  int64_t timed_out, opened;
  struct cursor_memory memory;
};

struct cursors *cursors_new(struct parameters *p) {
  struct cursors *all = object_new(sizeof *all);
  all->by_id = map_new();
  cursor_memory_init(&all->memory, p);
  return all;
}

static void free_cursor(void *value) {
  struct cursor *c = value;
  arena_free(c->arena);
}

void cursors_free(struct node *n) {
  if (!n->cursors) return;
  map_free(n->cursors->by_id, free_cursor);
  free(n->cursors);
  n->cursors = NULL;
}

static void drop_cursor(struct node *n, struct cursor *c) {
  if (c->id) map_remove(n->cursors->by_id, &c->id, sizeof c->id);
  cursor_memory_release(&n->cursors->memory, c->booked);
  arena_free(c->arena);
}

// Ties a cursor to the command that uses it. The command's arena frees the cursor unless give_back() was called first.
struct loan {
  struct node *node;
  struct cursor *cursor; // NULL after give_back()
};

static void end_loan(void *arg) {
  struct loan *l = arg;
  if (l->cursor) drop_cursor(l->node, l->cursor);
}

static void lend(struct request *r, struct cursor *c) {
  struct loan *l = arena_zalloc(r->op->arena, sizeof *l);
  *l = (struct loan){.node = request_node(r), .cursor = c};
  c->user = r->op;
  c->loan = l;
  arena_on_free(r->op->arena, end_loan, l);
}

// Returns the number that identifies the router of the request, or 0.
static int64_t owner_of(const struct request *r) {
  const bson_t *client = r->conn ? connection_client(r->conn) : NULL;
  return client ? doc_i64(client, CURSOR_OWNER_FIELD, 0) : 0;
}

// Starts the lease of a cursor that outlives its first batch. A router reads the catalog without a session and without
// a shard version, and it takes no lease for that.
static void begin_lease(const struct request *r, struct cursor *c) {
  c->owner = c->has_lsid || r->has_shard_version ? owner_of(r) : 0;
  if (c->owner) c->first_reply = delivery_of(r->conn);
}

struct cursor *cursor_new(struct request *r, const char *ns) {
  struct arena *a = arena_new();
  struct cursor *c = arena_zalloc(a, sizeof *c);
  c->arena = a;
  c->ns = arena_strdup(a, ns);
  c->command = doc_copy(a, r->body);
  c->created_wall_ms = clock_wall_ms();
  c->has_lsid = r->has_lsid;
  memcpy(c->lsid, r->lsid, sizeof c->lsid);
  c->txn_number = r->transaction ? r->txn_number : -1;
  c->no_timeout = doc_bool(r->body, "noCursorTimeout", false);
  c->sees_pending = overlay_serves(r);
  cursor_time_begin(&c->time, r);
  lend(r, c);
  return c;
}

static int64_t new_id(struct cursors *all) {
  int64_t id;
  do {
    id = cursor_id_random();
  } while (map_get(all->by_id, &id, sizeof id));
  return id;
}

// Marks the cursor as idle, and adds it to the table if it is new.
static void give_back(struct node *n, struct cursor *c) {
  if (c->save) c->save(c->ctx);
  if (!c->id) {
    c->id = new_id(n->cursors);
    map_put(n->cursors->by_id, &c->id, sizeof c->id, c);
    n->cursors->opened++;
  }
  c->last_used_ms = c->renewed_ms = clock_mono_ms();
  cursor_time_rest(&c->time, n->loop);
  c->user = NULL;
  c->loan->cursor = NULL;
  c->loan = NULL;
}

static void finish(struct node *n, struct cursor *c) {
  c->loan->cursor = NULL;
  drop_cursor(n, c);
}

// Appends documents to the array until it is full. *more: the cursor may have further ones.
// If `whole` is set, the batch does not shrink in a small container.
[[nodiscard]] static bool fill_batch(struct operation *op, struct cursor *c, int64_t batch_size, bool whole,
                                     struct buf *batch, bool *more, struct error *err) {
  enum { REPLY_COPIES = 3 }; // the batch, the reply and the message, first on the shard and then on the router
  *more = true;
  size_t most_bytes = whole ? CURSOR_BATCH_BYTES : memory_for_batch(CURSOR_BATCH_BYTES);
  struct effort *effort = operation_effort(op);
  for (uint32_t i = 0; i < batch_size; i++) {
    const bson_t *doc = c->unread;
    if (!doc && !c->next(op, c->ctx, &doc, err)) return false;
    if (!doc) {
      *more = false;
      return true;
    }
    if (i > 0 && batch->len + doc->len + 16 > most_bytes) {
      if (c->unread) return true;
      if (c->held)
        arena_reset(c->held);
      else
        c->held = arena_child(c->arena);
      c->unread = doc_copy(c->held, doc);
      return true;
    }
    if (!memory_admits(doc->len, REPLY_COPIES, err)) return false;
    writer_add_element(batch, i, doc);
    c->unread = NULL;
    c->returned++;
    if (effort) effort->returned++;
  }
  if (c->at_end && !c->unread && c->at_end(c->ctx)) *more = false;
  return true;
}

// Appends the batch to the reply, and then keeps the cursor open or frees it.
[[nodiscard]] static bool end_batch(struct request *r, struct cursor *c, const char *batch_name, struct buf *batch,
                                    bool keep, bson_t *reply, struct error *err) {
  if (keep && !cursor_memory_book(&request_node(r)->cursors->memory, &c->booked, arena_held(c->arena), err))
    return false;
  writer_end(batch, 0);
  const bson_t *array = DOC_VIEW(batch->data, batch->len);
  if (keep && !c->plans) c->plans = arena_strdup(c->arena, r->plans);
  if (!c->pending_term) c->pending_term = operation_concern(r->op)->pending_term;
  if (keep && !c->id) begin_lease(r, c);
  if (keep) give_back(request_node(r), c);
  bson_t *doc = DOC_BEGIN(reply, "cursor");
  BSON_APPEND_ARRAY(doc, batch_name, array);
  if (c->describe) c->describe(c->ctx, array, doc);
  BSON_APPEND_INT64(doc, "id", keep ? c->id : 0);
  BSON_APPEND_UTF8(doc, "ns", c->ns);
  if (c->at_cluster_time) doc_append_ts(doc, "atClusterTime", c->at_cluster_time);
  bson_append_document_end(reply, doc);
  if (!keep) finish(request_node(r), c);
  return true;
}

// Returns whether the command lists collections, indexes or operations. Routers and shards read only the first batch of
// such a list. The list is in memory already, so a smaller batch would save little.
static bool is_list(const struct request *r, const struct cursor *c) {
  return !strncmp(r->name, "list", strlen("list")) || (!r->coll && !c->tailable);
}

// Keeps the operationTime of a cursor at the majority commit point from exceeding that point (committed_read.h).
static void note_operation_time(struct request *r, const struct cursor *c) {
  const struct repl *repl = request_node(r)->repl;
  bool is_stream = c->tells != NULL;
  if (c->read_time || is_stream) r->operation_time = BSON_MAX(c->read_time, majority_read_time(repl));
}

bool cursor_reply(struct request *r, struct cursor *c, int64_t batch_size, bool single, bson_t *reply,
                  struct error *err) {
  struct buf batch __attribute__((cleanup(buf_cleanup))) = {0};
  (void)writer_begin(&batch);
  bool more;
  bool whole = single || is_list(r, c); // the reader of a single batch cannot fetch the rest
  if (!fill_batch(r->op, c, batch_size, whole, &batch, &more, err)) return failed_during(err, c->work);
  c->read_time = r->operation_time;
  note_operation_time(r, c);
  return end_batch(r, c, "firstBatch", &batch, (more || c->tailable) && !single, reply, err);
}

bool cursor_batch_size(const bson_t *command, bool required, int64_t *batch_size, struct error *err) {
  bson_iter_t it;
  *batch_size = CURSOR_FIRST_BATCH;
  if (!doc_get(command, "cursor", &it) || BSON_ITER_HOLDS_NULL(&it)) {
    if (!required) return true;
    return error_set(err, ERR_FailedToParse,
                     "The 'cursor' option is required, except for aggregate with the explain argument");
  }
  if (!BSON_ITER_HOLDS_DOCUMENT(&it))
    return error_set(err, ERR_TypeMismatch, "cursor field must be missing or an object");
  bson_iter_t size = iter_children(&it);
  if (!bson_iter_find(&size, "batchSize")) return true;
  if (!iter_is_number(&size)) return error_set(err, ERR_TypeMismatch, "cursor.batchSize must be a number");
  *batch_size = iter_i64(&size);
  return *batch_size >= 0 || field_below(err, "cursor.batchSize", 0, *batch_size);
}

// --- a cursor over an array of documents ---

struct array_source {
  struct arena *arena;
  const bson_t *docs;
  bson_iter_t at;
};

[[nodiscard]] static bool next_of_array(struct operation *op, void *ctx, const bson_t **doc, struct error *err) {
  struct array_source *s = ctx;
  *doc = bson_iter_next(&s->at) ? iter_child(s->arena, &s->at) : NULL;
  return true;
}

static bool array_at_end(const void *ctx) {
  bson_iter_t rest = ((const struct array_source *)ctx)->at;
  return !bson_iter_next(&rest);
}

void cursor_from_array(struct cursor *c, const bson_t *docs) {
  struct array_source *s = arena_zalloc(c->arena, sizeof *s);
  s->arena = c->arena;
  s->docs = docs;
  bson_iter_init(&s->at, docs);
  c->next = next_of_array;
  c->at_end = array_at_end;
  c->ctx = s;
}

void cursor_rename(struct node *n, const bson_t *reply, const char *ns) {
  int64_t id = cursor_id_of_reply(reply);
  struct cursor *c = id ? map_get(n->cursors->by_id, &id, sizeof id) : NULL;
  if (c) c->ns = arena_strdup(c->arena, ns);
}

// --- getMore ---

[[nodiscard]] static struct cursor *find_for_get_more(struct request *r, int64_t id, const char *ns,
                                                      struct error *err) {
  struct node *n = request_node(r);
  struct cursor *c = map_get(n->cursors->by_id, &id, sizeof id);
  if (!c) return error_null(err, ERR_CursorNotFound, "cursor id %lld not found", (long long)id);
  if (c->user) return error_null(err, ERR_CursorInUse, "cursor id %lld is already in use", (long long)id);
  if (strcmp(c->ns, ns))
    return error_null(err, ERR_Unauthorized,
                      "Requested getMore on namespace '%s', but cursor belongs to a different namespace %s", ns, c->ns);
  struct cursor_session own = {id, c->has_lsid ? c->lsid : NULL, c->txn_number};
  return cursor_session_check(&own, r, r->transaction ? r->txn_number : -1, SESSION_ERRORS_OF_MEMBER, err) ? c : NULL;
}

// Works like fill_batch(), but a cursor that awaits data waits until it has a document or its time is up.
[[nodiscard]] static bool await_batch(struct request *r, struct cursor *c, int64_t batch_size, struct buf *batch,
                                      bool *more, struct error *err) {
  struct repl *repl = request_node(r)->repl;
  int64_t until_ms = cursor_awaits_until(r);
  size_t empty = batch->len;
  if (c->begin_batch) c->begin_batch(c->ctx, until_ms);
  for (;;) {
    uint64_t seen = repl_last_applied(repl).index, readable = majority_read_time(repl);
    if (!fill_batch(r->op, c, batch_size, false, batch, more, err)) return false;
    *more = *more || c->tailable;
    if (!c->awaits || !c->tailable || batch->len > empty || (c->tells && c->tells(c->ctx))) return true;
    if (c->save) c->save(c->ctx);
    r->waited = true;
    if (loop_now_ms(r->op->loop) >= until_ms) return true;
    // The majority commit point may have advanced while the batch was filled.
    if (majority_read_time(repl) > readable) continue;
    WAITING(r->op, newData, NULL);
    if (!repl_await_news(r->op, repl, seen, until_ms, err)) return !err->code;
  }
}

// Passes the cursor's mark on to the getMore (rule U6). Fails if the cursor may return writes that were rolled back.
[[nodiscard]] static bool resume_pending(struct request *r, const struct cursor *c, struct error *err) {
  struct concern_state *state = operation_concern(r->op);
  state->sees_pending |= c->sees_pending;
  if (!c->pending_term) return true;
  concern_note_pending(state, c->pending_term);
  return !overlay_has_lost(request_node(r)->repl, c->pending_term) ||
         error_set(err, ERR_QueryPlanKilled, "the cursor was killed by a rollback of this member");
}

bool cursor_get_more(struct request *r, bson_t *reply, struct error *err) {
  struct node *n = request_node(r);
  bson_iter_t first = r->first;
  if (!BSON_ITER_HOLDS_INT64(&first) && !BSON_ITER_HOLDS_INT32(&first)) {
    return error_set(err, ERR_TypeMismatch, "Field 'getMore' must be of type long");
  }
  const char *collection = doc_str(r->body, "collection", NULL);
  if (!collection)
    return error_set(err, ERR_IDLFailedToParse, "BSON field 'getMore.collection' is missing but a required field");
  int64_t batch_size = 0;
  if (!optional_count(r->body, "batchSize", &batch_size, err)) return false;
  if (batch_size == 0) batch_size = INT64_MAX;
  const char *ns = arena_printf(r->op->arena, "%s.%s", r->db, collection);
  struct cursor *c = find_for_get_more(r, iter_i64(&first), ns, err);
  if (!c) return false;
  if (r->max_time_ms && !c->awaits) return cursor_refuse_time(err);
  n->own->ops.getmore++;
  c->first_reply = (struct delivery){0};
  request_note_plan(r, c->plans);
  if (c->command->len <= REPORT_COMMAND_BYTES) r->originating = doc_copy(r->op->arena, c->command);
  lend(r, c);
  if (!c->tailable) cursor_time_resume(&c->time, r->op);
  struct buf batch __attribute__((cleanup(buf_cleanup))) = {0};
  (void)writer_begin(&batch);
  bool more;
  if (!resume_pending(r, c, err) || !await_batch(r, c, batch_size, &batch, &more, err)) {
    if (c->tells) (void)stream_label_error(err, r->op->arena); // only a change stream has this hook
    return failed_during(err, "Executor error during getMore");
  }
  note_operation_time(r, c);
  return end_batch(r, c, "nextBatch", &batch, more && !c->killed, reply, err);
}

struct cursor *cursor_find(const struct node *n, int64_t id) {
  return map_get(n->cursors->by_id, &id, sizeof id);
}

// --- leases ---

struct renewal {
  const struct node *node;
  int64_t owner, now_ms;
  struct bson_array unlisted;
  bool in_transit;
};

static bool renew_one(void *ctx, const void *key, size_t len, void *value) {
  struct renewal *x = ctx;
  struct cursor *c = value;
  if (c->owner != x->owner) return true;
  if (c->listed) {
    c->listed = false;
    c->renewed_ms = x->now_ms;
    c->first_reply = (struct delivery){0};
  } else if (delivery_is_pending(x->node->server, c->first_reply)) {
    x->in_transit = true;
  } else {
    // The list may be older than the cursor, so only the router can tell whether the cursor is abandoned.
    bson_array_add_value(&x->unlisted, value_int64(c->id));
  }
  return true;
}

void cursors_renew(const struct request *r, bson_t *reply) {
  struct renewal x = {.node = request_node(r), .owner = owner_of(r), .now_ms = clock_mono_ms()};
  bson_t ids;
  if (!x.owner || !doc_doc(r->body, HELD_CURSORS_FIELD, &ids)) return;
  for (bson_iter_t it = doc_iter(&ids); bson_iter_next(&it);) {
    struct cursor *c = cursor_find(x.node, iter_i64(&it));
    if (c && c->owner == x.owner) c->listed = true;
  }
  x.unlisted = BSON_ARRAY_BEGIN(reply, UNLISTED_CURSORS_FIELD);
  map_each(x.node->cursors->by_id, renew_one, &x);
  bson_array_end(reply, &x.unlisted);
  BSON_APPEND_BOOL(reply, CURSORS_IN_TRANSIT_FIELD, x.in_transit);
}

// --- ending cursors ---

// Kills a cursor. If a command is using it, that command is killed instead, and it frees the cursor when it ends at its
// next wait.
static void kill_cursor(struct node *n, struct cursor *c, int32_t code) {
  c->killed = true;
  if (c->user) {
    operation_kill(c->user, code);
  } else {
    drop_cursor(n, c);
  }
}

void cursor_adopt(void *node, int64_t id) {
  struct cursor *c = cursor_find(node, id);
  if (c) c->adopted = true;
}

void cursor_end(struct node *n, int64_t id) {
  struct cursor *c = map_get(n->cursors->by_id, &id, sizeof id);
  if (c) kill_cursor(n, c, ERR_CursorNotFound);
}

void cursor_end_if_abandoned(struct node *n, const struct connection *conn, const bson_t *reply) {
  int64_t id = map_count(n->cursors->by_id) ? cursor_id_of_reply(reply) : 0;
  if (id && delivery_is_abandoned(conn)) cursor_end(n, id);
}

bool cursor_kill_command(struct request *r, bson_t *reply, struct error *err) {
  struct node *n = request_node(r);
  bson_iter_t it;
  if (!doc_get(r->body, "cursors", &it) || !BSON_ITER_HOLDS_ARRAY(&it)) {
    return error_set(err, ERR_BadValue, "Field 'cursors' must be an array of cursor ids");
  }
  struct bson_array killed = {.bson = arena_bson(r->op->arena)}, missing = {.bson = arena_bson(r->op->arena)};
  bson_t *none = arena_bson(r->op->arena);
  for (bson_iter_t id = iter_children(&it); bson_iter_next(&id);) {
    int64_t value = iter_i64(&id);
    struct cursor *c = map_get(n->cursors->by_id, &value, sizeof value);
    bson_array_add_value(c ? &killed : &missing, value_int64(value));
    if (c) kill_cursor(n, c, ERR_CursorNotFound);
  }
  BSON_APPEND_ARRAY(reply, "cursorsKilled", killed.bson);
  BSON_APPEND_ARRAY(reply, "cursorsNotFound", missing.bson);
  BSON_APPEND_ARRAY(reply, "cursorsAlive", none);
  BSON_APPEND_ARRAY(reply, "cursorsUnknown", none);
  return true;
}

struct expiry {
  struct node *node;
  int64_t now_ms;
  bool of_session;
  const uint8_t *lsid; // the session that has ended; NULL = all sessions
};

static bool has_expired(const struct expiry *x, const struct cursor *c) {
  if (c->user || c->adopted) return false;
  int64_t lease_ms = BSON_MAX(x->node->cursor_timeout_ms, ROUTER_SILENCE_MS);
  if (c->owner) return x->now_ms - c->renewed_ms > lease_ms;
  if (c->has_lsid) return logical_sessions_idle_ms(x->node->sessions, c->lsid) == INT64_MAX;
  return !c->no_timeout && x->now_ms - c->last_used_ms > x->node->cursor_timeout_ms;
}

static bool expire_one(void *ctx, const void *key, size_t len, void *value) {
  struct expiry *x = ctx;
  struct cursor *c = value;
  if (x->of_session) {
    bool chosen = c->has_lsid && (!x->lsid || !memcmp(c->lsid, x->lsid, sizeof c->lsid));
    if (chosen) kill_cursor(x->node, c, ERR_CursorNotFound);
  } else if (has_expired(x, c)) {
    x->node->cursors->timed_out++;
    drop_cursor(x->node, c);
  }
  return true;
}

void cursors_expire(struct node *n) {
  struct expiry x = {.node = n, .now_ms = clock_mono_ms()};
  map_each(n->cursors->by_id, expire_one, &x);
}

void cursors_kill_session(struct node *n, const uint8_t lsid[16]) {
  struct expiry x = {.node = n, .of_session = true, .lsid = lsid};
  map_each(n->cursors->by_id, expire_one, &x);
}

struct ending {
  struct node *node;
  const uint8_t *lsid;
  int64_t txn_number;
};

static bool end_one(void *ctx, const void *key, size_t len, void *value) {
  const struct ending *x = ctx;
  struct cursor *c = value;
  if (!c->user && c->txn_number == x->txn_number && !memcmp(c->lsid, x->lsid, sizeof c->lsid)) drop_cursor(x->node, c);
  return true;
}

void cursors_kill_transaction(struct node *n, const uint8_t lsid[16], int64_t txn_number) {
  map_each(n->cursors->by_id, end_one, &(struct ending){n, lsid, txn_number});
}

static bool add_id(void *ids, const void *key, size_t len, void *value) {
  buf_add(ids, key, len);
  return true;
}

const int64_t *cursors_ids(const struct node *n, struct arena *a, size_t *count) {
  struct buf *ids = arena_buf(a, 0);
  map_each(n->cursors->by_id, add_id, ids);
  *count = ids->len / sizeof(int64_t);
  return (const int64_t *)ids->data;
}

static bool count_untimed(void *ctx, const void *key, size_t len, void *value) {
  int64_t *n = ctx;
  *n += ((const struct cursor *)value)->no_timeout;
  return true;
}

void cursors_status(const struct node *n, bson_t *out) {
  int64_t untimed = 0;
  map_each(n->cursors->by_id, count_untimed, &untimed);
  BSON_APPEND_INT64(out, "timedOut", n->cursors->timed_out);
  BSON_APPEND_INT64(out, "totalOpened", n->cursors->opened);
  BCON_APPEND(out, "open", "{", "noTimeout", BCON_INT64(untimed), "pinned", BCON_INT64(0), "total",
              BCON_INT64((int64_t)map_count(n->cursors->by_id)), "}");
}
