// See shard_stream.h.
#include "mongos/cursors/shard_stream.h"

#include <stdlib.h>
#include <string.h>
#include <utlist.h>

#include "common/bson/doc.h"
#include "common/bson/writer.h"
#include "common/net/loop/trace.h"
#include "mongos/routing/client_call.h"
#include "mongos/routing/shard_call.h"
#include "mongos/transactions/transaction.h"

// The router stops waiting for the reply to a killCursors after this time.
enum { KILL_TIMEOUT_MS = 5000 };
// The limit on concurrent kills for one host. Thousands of cursors may end at once, and each running call needs its own
// connection.
enum { KILLS_AT_ONCE = 64 };

static void take_first(struct shard_stream *s) {
  s->at = elements_in(s->batch.data, s->batch.len);
  stream_advance(s);
}

void stream_advance(struct shard_stream *s) {
  struct elements *e = &s->at;
  s->has = elements_next(e) && e->data[e->at] == BSON_TYPE_DOCUMENT;
  if (s->has) doc_view(&s->doc, e->data + e->value, e->next - e->value);
}

[[nodiscard]] static bool no_cursor(const char *what, struct error *err) {
  return error_set(err, ERR_CommandResultSchemaViolation, "a shard's reply has no %s", what);
}

bool stream_load(struct shard_stream *s, struct arena *a, const bson_t *reply, struct error *err) {
  bson_t cursor, batch;
  bson_iter_t id;
  if (!doc_doc(reply, "cursor", &cursor)) return no_cursor("cursor", err);
  if (!doc_doc(&cursor, "firstBatch", &batch) && !doc_doc(&cursor, "nextBatch", &batch)) {
    return no_cursor("cursor.firstBatch", err);
  }
  if (!doc_get(&cursor, "id", &id) || !iter_is_number(&id)) return no_cursor("cursor.id", err);
  s->id = iter_i64(&id);
  const char *ns = doc_str(&cursor, "ns", NULL), *dot = ns != NULL ? strchr(ns, '.') : NULL;
  if (s->db == NULL) {
    if (dot == NULL) return no_cursor("cursor.ns", err);
    s->db = arena_strndup(a, ns, (size_t)(dot - ns));
    s->collection = arena_strdup(a, dot + 1);
  }
  buf_set(&s->batch, bson_get_data(&batch), batch.len);
  take_first(s);
  return true;
}

void stream_load_documents(struct shard_stream *s, const bson_t *const *docs, size_t n) {
  buf_clear(&s->batch);
  size_t start = writer_begin(&s->batch);
  for (size_t i = 0; i < n; i++) writer_add_element(&s->batch, (uint32_t)i, docs[i]);
  writer_end(&s->batch, start);
  s->id = 0;
  take_first(s);
}

void stream_append_session(const struct stream_session *session, const char *shard, bson_t *body) {
  if (session->transaction != NULL) {
    transaction_join(session->transaction, shard, body);
  } else if (session->lsid != NULL) {
    bson_append_document(body, "lsid", -1, session->lsid);
  }
}

bool stream_fetch(struct operation *op, struct router *rt, struct shard_stream *s, const struct stream_session *session,
                  int64_t batch_size, struct arena *a, struct error *err) {
  bson_t *body = arena_bson(op->arena);
  bson_append_int64(body, "getMore", -1, s->id);
  bson_append_utf8(body, "collection", -1, s->collection, -1);
  if (batch_size > 0) bson_append_int64(body, "batchSize", -1, batch_size);
  stream_append_session(session, s->shard, body);
  if (session->read_preference != NULL) bson_append_document(body, "$readPreference", -1, session->read_preference);
  struct remote_command cmd = {.db = s->db, .body = body, .for_client = call_is_for_client(op)};
  const bson_t *reply;
  if (!remote_call(op, rt->remotes, s->host, &cmd, &reply, err)) {
    if (error_is_retriable(err->code)) trace_give_up(op, "cursor");
    if (stale_is(err)) err->code = ERR_QueryPlanKilled; // a getMore cannot be routed again
    call_failure_for_client(err, s->shard, reply);
    return false;
  }
  if (session->transaction != NULL) transaction_answered(session->transaction, s->shard, reply);
  return stream_load(s, a, reply, err);
}

void stream_free(struct shard_stream *s) {
  buf_free(&s->batch);
  buf_free(&s->key);
}

// --- ending a shard's cursor ---

struct kill_job {
  char *db;
  bson_t *body;
  struct kill_job *prev, *next;
};

struct kill_queue { // a host's queue, which exists only while it has work
  struct router *rt;
  char *host;
  struct kill_job *jobs;
  size_t workers;
};

static void kill_run(struct operation *op, void *arg) {
  struct kill_queue *q = arg;
  for (struct kill_job *j; (j = q->jobs) != NULL; arena_reset(op->arena)) {
    DL_DELETE(q->jobs, j);
    struct remote_command cmd = {.db = j->db, .body = j->body, .timeout_ms = KILL_TIMEOUT_MS};
    const bson_t *reply;
    struct error ignored;
    // If the call fails, the cursor expires on the shard.
    if (!op->killed) (void)remote_call(op, q->rt->remotes, q->host, &cmd, &reply, &ignored);
    free(j->db);
    bson_destroy(j->body);
    free(j);
  }
  if (--q->workers > 0) return;
  (void)map_removes(q->rt->cursor_kills, q->host);
  free(q->host);
  free(q);
}

// Queues a kill for the host, and takes ownership of `body`.
static void send_kill(struct router *rt, const char *host, const char *db, bson_t *body) {
  struct kill_queue *q = map_gets(rt->cursor_kills, host);
  if (q == NULL) {
    q = object_new(sizeof *q);
    *q = (struct kill_queue){.rt = rt, .host = bson_strdup(host)};
    (void)map_puts(rt->cursor_kills, host, q);
  }
  struct kill_job *j = object_new(sizeof *j);
  j->db = bson_strdup(db);
  j->body = body;
  DL_APPEND(q->jobs, j);
  if (q->workers == KILLS_AT_ONCE) return;
  q->workers++;
  operation_start(rt->loop, "kill shard cursor", kill_run, q);
}

void shard_cursor_kill(struct router *rt, const char *host, const char *db, const char *collection, int64_t id,
                       const bson_t *lsid) {
  if (id == 0 || rt->stopping) return;
  bson_t *body = BCON_NEW("killCursors", BCON_UTF8(collection), "cursors", "[", BCON_INT64(id), "]");
  if (lsid != NULL) bson_append_document(body, "lsid", -1, lsid);
  send_kill(rt, host, db, body);
}

void shard_cursor_kill_id(struct router *rt, const char *host, int64_t id) {
  shard_cursor_kill(rt, host, "admin", "any", id, NULL);
}
