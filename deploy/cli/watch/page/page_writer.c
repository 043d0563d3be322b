#include "deploy/cli/watch/page/page_writer.h"

#include "common/base/clock.h"
#include "common/bson/doc_array.h"
#include "common/tools/live_view/insert_report.h"
#include "deploy/cli/watch/connections.h"

#define COLLECTION "inserts"

enum {
  PAUSE_MS = 20,       // between two inserts
  SEARCH_MS = 10,      // between two searches for a primary
  REPEAT_MS = 200,     // after an error that an application would see
  HELLO_MS = 300,      // A member may be paused before the picture shows it.
  WAITING_MS = 150,    // An older insert counts as waiting.
  PATIENCE_MS = 20000, // A driver's monitor gives up on a silent member after a heartbeat and a connection timeout.
  TELL_MS = 250,
  CHECK_MS = 2000,
  CHECKED_INSERTS = 5000, // A failover could lose only recent inserts.
  ID_BITS = 20,           // A run's first _id is its start in milliseconds, shifted by this many bits.
};

struct page_writer {
  struct plain_set *set;
  struct observer *observer;
  struct web *web;
  struct connections connections;
  struct operation *inserting, *checking; // NULL while they do not run
  bool on, for_lesson, suspended;
  bool is_ending; // it stops after its next acknowledgement
  bool told_on;   // in the last event
  int64_t told_ms;
  int64_t first_id; // of this run
  int64_t sent, acknowledged, failed, checked, lost, restarts;
  const struct daemon_state *recipient;   // of the next or the current attempt, or NULL if it is unknown
  const struct daemon_state *last_member; // acknowledged the latest insert, so it has all earlier ones
  struct timed_insert current;            // `sent_us` is 0 between two inserts
  struct insert_report report;
};

[[nodiscard]] static bool call(struct operation *op, struct page_writer *w, const struct daemon_state *d,
                               const bson_t *body, int64_t timeout_ms, const bson_t **reply, struct error *err) {
  struct remote_command command = {.db = PAGE_DATABASE, .body = body, .timeout_ms = timeout_ms};
  return connections_call(op, &w->connections, plain_set_address(w->set, d->host), &command, reply, err);
}

static void restart_counts(struct page_writer *w) {
  w->restarts += w->acknowledged > 0;
  w->first_id = clock_wall_ms() << ID_BITS;
  w->sent = w->acknowledged = w->failed = w->checked = w->lost = 0;
}

// --- inserts ---

// Asks the members, because the picture would add the pause between two probes to the client's wait.
static void find_primary(struct operation *op, struct page_writer *w) {
  const struct evidence *p = w->observer->evidence;
  const bson_t *hello = probe_command(op->arena, "hello"), *reply;
  struct error ignored;
  for (size_t i = 0; i < p->n && !w->recipient; i++) {
    const struct daemon_state *d = p->daemons[i];
    if (d->removed || is_failure(d->state) || !call(op, w, d, hello, HELLO_MS, &reply, &ignored)) continue;
    if (doc_bool(reply, "isWritablePrimary", false)) w->recipient = d;
  }
}

static const bson_t *insert_command(struct arena *a, int64_t id, const uint8_t session[16], int64_t txn) {
  bson_t *body = ARENA_BCON(a, "insert", COLLECTION, "documents", "[", "{", "_id", BCON_INT64(id), "}", "]",
                            "writeConcern", "{", "w", "majority", "}", "txnNumber", BCON_INT64(txn));
  BCON_APPEND(body, "lsid", "{", "id", BCON_UUID(session), "}");
  return body;
}

// Returns the code of the failure, or 0. A duplicate key shows that an earlier attempt has stored the document.
static int32_t try_insert(struct operation *op, struct page_writer *w, const bson_t *command) {
  const bson_t *reply;
  struct error err;
  bson_t failure;
  if (!call(op, w, w->recipient, command, 0, &reply, &err)) return err.code;
  struct array_reader failures = array_at(reply, "writeErrors");
  if (!doc_doc(reply, "writeConcernError", &failure) && !array_next_doc(&failures, &failure)) return 0;
  int32_t code = (int32_t)doc_i64(&failure, "code", ERR_OperationFailed);
  return code == ERR_DuplicateKey ? 0 : code;
}

struct insert_session {
  struct page_writer *writer;
  uint8_t id[16];
  int64_t txn, first_id; // `first_id` identifies the run of the current insert
};

// Begins the next insert, or makes one more attempt at the current one.
[[nodiscard]] static bool insert_step(struct operation *op, void *session, bool *more, struct error *err) {
  struct insert_session *s = session;
  struct page_writer *w = s->writer;
  *more = w->on;
  if (s->first_id != w->first_id) w->current.sent_us = 0;
  if (!w->current.sent_us) {
    if (w->suspended || !w->on) return op_sleep(op, PAUSE_MS, err);
    w->current = (struct timed_insert){.sent_us = clock_mono_us()};
    s->first_id = w->first_id;
    s->txn++;
    w->sent = w->acknowledged + 1;
  }
  find_primary(op, w);
  if (!w->recipient) return op_sleep(op, SEARCH_MS, err);
  w->current.attempts++;
  int32_t code = try_insert(op, w, insert_command(op->arena, s->first_id + w->acknowledged, s->id, s->txn));
  if (code) {
    w->recipient = NULL;
    // A driver retries once, and only after certain errors.
    if (error_is_retriable(code) && w->current.attempts == 1) return true;
    w->current.errors++;
    w->failed++;
    return op_sleep(op, REPEAT_MS, err);
  }
  if (s->first_id == w->first_id) {
    w->acknowledged++;
    w->last_member = w->recipient;
    insert_report_add(&w->report, w->current);
    if (w->is_ending) w->on = false;
  }
  w->current.sent_us = 0;
  return op_sleep(op, PAUSE_MS, err);
}

static void keep_inserting(struct operation *op, void *writer) {
  struct insert_session session = {.writer = writer};
  struct page_writer *w = writer;
  struct error ignored;
  uuid_new(session.id);
  // The writer can be switched on again during the last step.
  while (op_in_batches(op, insert_step, &session, &ignored) && w->on) continue;
  w->current.sent_us = 0;
  w->inserting = NULL;
}

// --- reading back ---

static bool count(struct operation *op, struct page_writer *w, const struct daemon_state *d, int64_t from, int64_t to,
                  int64_t *n) {
  const bson_t *reply;
  struct error ignored;
  bson_t *body = ARENA_BCON(op->arena, "count", COLLECTION, "query", "{", "_id", "{", "$gte", BCON_INT64(from), "$lt",
                            BCON_INT64(to), "}", "}");
  if (!call(op, w, d, body, CHECK_MS, &reply, &ignored)) return false;
  *n = doc_i64(reply, "n", 0);
  return true;
}

// If the oldest insert is missing too, a client has emptied the collection, and the counts start again.
static void check(struct operation *op, struct page_writer *w) {
  int64_t through_us = w->report.latest.acknowledged_us; // `last_member` was the primary at that time
  const struct daemon_state *d = w->last_member;
  int64_t first_id = w->first_id, n = w->acknowledged, found, oldest = 1;
  int64_t from = first_id + BSON_MAX(n - CHECKED_INSERTS, 0), to = first_id + n;
  if (!n || !count(op, w, d, from, to, &found)) return;
  if (found < to - from && !count(op, w, d, from, from + 1, &oldest)) return;
  if (first_id != w->first_id) return;
  if (!oldest) {
    restart_counts(w);
    return;
  }
  w->checked = BSON_MAX(w->checked, n);
  w->lost = BSON_MAX(w->lost, to - from - found);
  insert_report_publish_check(w->web, plain_set_name(w->set), through_us, w->lost);
}

static void keep_checking(struct operation *op, void *writer) {
  struct page_writer *w = writer;
  bool wrote = true; // The last check follows the last insert.
  while ((wrote || w->on) && op_sleep(op, CHECK_MS, NULL)) {
    wrote = w->on;
    check(op, w);
    arena_reset(op->arena);
  }
  w->checking = NULL;
}

// --- control ---

struct page_writer *page_writer_new(struct plain_set *set, const struct uri *uri, struct web *web) {
  struct observer *o = plain_set_observer(set);
  struct page_writer *w = arena_alloc(o->evidence->arena, sizeof *w);
  *w = (struct page_writer){.set = set, .observer = o, .web = web};
  w->connections = (struct connections){.arena = o->evidence->arena, .uri = uri, .application = "shardlet live view"};
  restart_counts(w);
  return w;
}

void page_writer_close(struct operation *op, struct page_writer *w) {
  w->on = false;
  if (w->inserting) operation_kill(w->inserting, ERR_Interrupted);
  if (w->checking) operation_kill(w->checking, ERR_Interrupted);
  while (w->inserting || w->checking) {
    op->killed = 0;
    (void)op_sleep(op, PROBE_POLL_MS, NULL);
  }
  connections_close(&w->connections);
}

// An election does not end a driver's wait for a paused primary, so it does not end the writer's wait either.
static void leave_former_primary(struct page_writer *w) {
  const struct daemon_state *primary = evidence_primary(w->observer->evidence, plain_set_name(w->set));
  if (!primary || !w->recipient || primary == w->recipient || primary->term <= w->recipient->term) return;
  if (w->current.sent_us && clock_mono_us() - w->current.sent_us > PATIENCE_MS * 1000L)
    connections_abandon(&w->connections, plain_set_address(w->set, w->recipient->host));
}

void page_writer_tick(struct page_writer *w) {
  int64_t now_ms = clock_mono_ms();
  leave_former_primary(w);
  if ((!w->on && !w->told_on) || now_ms - w->told_ms < TELL_MS) return;
  w->told_on = w->on;
  w->told_ms = now_ms;
  bool waiting = w->current.sent_us && now_ms - w->current.sent_us / 1000 > WAITING_MS;
  bson_t *fields =
      BCON_NEW("on", BCON_BOOL(w->on), "sent", BCON_INT64(w->sent), "acknowledged", BCON_INT64(w->acknowledged),
               "waiting", BCON_INT32(waiting), "failed", BCON_INT64(w->failed), "checked", BCON_INT64(w->checked),
               "lost", BCON_INT64(w->lost), "restarts", BCON_INT64(w->restarts));
  web_publish(w->web, "writer", fields);
  bson_destroy(fields);
  insert_report_publish(&w->report, w->web, plain_set_name(w->set));
}

void page_writer_switch(struct page_writer *w, bool on, bool for_lesson) {
  w->for_lesson = for_lesson && (w->for_lesson || !w->on);
  w->on = on;
  w->is_ending = false;
  if (on && !w->inserting) w->inserting = operation_start(w->observer->loop, "pageWriter", keep_inserting, w);
  if (on && !w->checking) w->checking = operation_start(w->observer->loop, "pageCheck", keep_checking, w);
}

// A check proves only the time until the latest acknowledgement, so one more insert must follow the lesson's fault.
void page_writer_end_lesson(struct page_writer *w) {
  w->is_ending = w->for_lesson;
}

void page_writer_suspend(struct page_writer *w, bool suspended) {
  w->suspended = suspended;
}

int64_t page_writer_acknowledged(const struct page_writer *w) {
  return w->acknowledged;
}
