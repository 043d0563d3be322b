#include "deploy/cli/watch/writer.h"

#include <stdio.h>
#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "deploy/cli/text.h"

#define COLLECTION "writes"

enum {
  INTERVAL_MS = 5, // between the starts of two inserts
  RETRY_MS = 100,
  WRITE_MS = 30000,
  READ_MS = 10000,
  VERIFY_MS = 30000, // for each batch
  VERIFIED_BATCH = 50000,
  PERIOD_MS = 1000,       // over which a rate is measured
  STEADY_LINE_MS = 10000, // between two lines that report no change
  LONG_WAIT_MS = 1000,    // a busy machine causes shorter waits all the time
};

enum pace { PACE_UNKNOWN, PACE_STEADY, PACE_DELAYED, PACE_STALLED };

struct watch_writer {
  struct feed *feed;
  const struct output *out;
  struct remotes *remotes;
  struct operation *op; // NULL after the end
  const char *database;
  uint8_t session[16];
  int64_t txn_number, acknowledged;
  int64_t insert_began_ms;                           // 0 if no insert is running
  int64_t period_began_ms, period_count, longest_ms; // of the current period
  int64_t printed_ms;
  enum pace pace; // of the last line
  bool writing, stopping;
  int exit_code;
};

static bool check_write_reply(const bson_t *reply, struct error *err) {
  bson_t errors, failure;
  bool failed = doc_doc(reply, "writeConcernError", &failure) ||
                (doc_doc(reply, "writeErrors", &errors) && doc_doc(&errors, "0", &failure));
  return !failed || error_set(err, (int32_t)doc_i64(&failure, "code", 0), "%s", doc_str(&failure, "errmsg", ""));
}

// Returns the reply, or NULL after an error.
static const bson_t *call(struct operation *op, const struct watch_writer *w, const char *db, const bson_t *body,
                          int64_t timeout_ms, struct error *err) {
  struct remote_command command = {.db = db, .body = body, .timeout_ms = timeout_ms};
  const bson_t *reply;
  return feed_call(op, w->feed, w->remotes, &command, &reply, err) && check_write_reply(reply, err) ? reply : NULL;
}

// --- writing ---

static bool is_transient(const struct error *err) {
  return error_is_retriable(err->code) || error_is_network(err->code) || err->code == ERR_FailedToSatisfyReadPreference;
}

// Prints an error unless it repeats the previous one. A driver would hide a retryable error, so this function does too.
static void report_error(struct arena *a, const struct watch_writer *w, const struct error *err, int32_t *previous) {
  if (w->stopping || err->code == *previous || error_is_retriable(err->code)) return;
  *previous = err->code;
  bson_t *fields = arena_bson(a);
  BSON_APPEND_INT32(fields, "code", err->code);
  output_event(w->out, "error", fields, "A write failed and is retried. %s", error_text(err, a));
}

// The hashed key spreads the writes over all shards, so that they notice the failure of any primary.
static bool create_collection(struct operation *op, const struct watch_writer *w, struct error *err) {
  int32_t reported = 0;
  do {
    arena_reset(op->arena);
    bson_t *body = arena_bson(op->arena);
    const char *ns = arena_printf(op->arena, "%s." COLLECTION, w->database);
    BCON_APPEND(body, "shardCollection", BCON_UTF8(ns), "key", "{", "_id", "hashed", "}");
    if (call(op, w, "admin", body, WRITE_MS, err)) return true;
    if (!is_transient(err)) return false;
    report_error(op->arena, w, err, &reported);
  } while (op_sleep(op, RETRY_MS, err));
  return false;
}

static const bson_t *insert_command(struct arena *a, const struct watch_writer *w) {
  bson_t *body = arena_bson(a);
  BCON_APPEND(body, "insert", COLLECTION, "documents", "[", "{", "_id", BCON_INT64(w->acknowledged + 1), "}", "]");
  BCON_APPEND(body, "lsid", "{", "id", BCON_BIN(BSON_SUBTYPE_UUID, w->session, sizeof w->session), "}", "txnNumber",
              BCON_INT64(w->txn_number), "writeConcern", "{", "w", "majority", "}");
  return body;
}

static bool insert_next(struct operation *op, struct watch_writer *w, struct error *err) {
  int32_t reported = 0;
  w->txn_number++;
  do {
    arena_reset(op->arena);
    if (call(op, w, w->database, insert_command(op->arena, w), WRITE_MS, err)) return true;
    // A duplicate key means that the cluster has forgotten an earlier attempt, and no retry can change that.
    if (err->code == ERR_Unauthorized || err->code == ERR_DuplicateKey) return false;
    report_error(op->arena, w, err, &reported);
  } while (op_sleep(op, RETRY_MS, err));
  return false;
}

// Returns if the writer is stopped, or if an insert fails permanently.
static void insert_numbers(struct operation *op, struct watch_writer *w, struct error *err) {
  int64_t took_ms;
  w->period_began_ms = clock_mono_ms();
  do {
    w->insert_began_ms = clock_mono_ms();
    if (!insert_next(op, w, err)) return;
    took_ms = clock_mono_ms() - w->insert_began_ms;
    w->insert_began_ms = 0;
    w->acknowledged++;
    w->period_count++;
    w->longest_ms = BSON_MAX(w->longest_ms, took_ms);
  } while (op_sleep(op, BSON_MAX(INTERVAL_MS - took_ms, 0), err));
}

static void print_rate(const struct watch_writer *w, struct arena *a, int64_t rate, int64_t waiting_ms) {
  bson_t *fields = arena_bson(a);
  BCON_APPEND(fields, "perSecond", BCON_INT64(rate), "longestWaitMs", BCON_INT64(BSON_MAX(w->longest_ms, waiting_ms)),
              "acknowledged", BCON_INT64(w->acknowledged));
  if (w->pace == PACE_STALLED)
    output_event(w->out, "writes", fields, "0/s, a write has been waiting for %s", duration_text(a, waiting_ms));
  else
    output_event(w->out, "writes", fields, "%lld/s, longest wait %s", (long long)rate, duration_text(a, w->longest_ms));
}

void watch_writer_report(struct watch_writer *w, struct arena *a) {
  int64_t now = clock_mono_ms(), period_ms = now - w->period_began_ms;
  if (!w->writing || period_ms < PERIOD_MS) return;
  enum pace pace = w->longest_ms >= LONG_WAIT_MS ? PACE_DELAYED : PACE_STEADY;
  if (!w->period_count) pace = PACE_STALLED;
  if (pace != w->pace || pace == PACE_DELAYED || now - w->printed_ms >= STEADY_LINE_MS) {
    w->pace = pace;
    w->printed_ms = now;
    print_rate(w, a, (w->period_count * 1000 + period_ms / 2) / period_ms,
               w->insert_began_ms ? now - w->insert_began_ms : 0);
    w->longest_ms = 0;
  }
  w->period_began_ms = now;
  w->period_count = 0;
}

// --- the end ---

static int64_t count_numbers(const bson_t *reply) {
  bson_t values;
  bson_iter_t it;
  int64_t n = 0;
  if (!doc_doc(reply, "values", &values) || !bson_iter_init(&it, &values)) return 0;
  while (bson_iter_next(&it)) n += BSON_ITER_HOLDS_INT64(&it);
  return n;
}

// Adds the number of missing documents from `first` to `last` to *lost. Duplicates cannot hide a missing document.
static bool verify_batch(struct operation *op, const struct watch_writer *w, int64_t first, int64_t last, int64_t *lost,
                         struct error *err) {
  int64_t until = clock_mono_ms() + VERIFY_MS;
  do {
    arena_reset(op->arena);
    bson_t *body = arena_bson(op->arena);
    BCON_APPEND(body, "distinct", COLLECTION, "key", "_id", "query", "{", "_id", "{", "$gte", BCON_INT64(first), "$lte",
                BCON_INT64(last), "}", "}");
    // A deposed primary could miss acknowledged writes, and only this level makes it fail instead.
    BCON_APPEND(body, "readConcern", "{", "level", "linearizable", "}", "maxTimeMS", BCON_INT32(READ_MS / 2));
    const bson_t *reply = call(op, w, w->database, body, READ_MS, err);
    if (reply) {
      *lost += last - first + 1 - count_numbers(reply);
      return true;
    }
    if (err->code == ERR_MaxTimeMSExpired) w->feed->connected = false; // another router may reach all shards
  } while (clock_mono_ms() < until && op_sleep(op, RETRY_MS, err));
  return false;
}

// Prints the result, and returns true if writes were acknowledged and all of them exist.
static bool verify(struct operation *op, const struct watch_writer *w) {
  struct arena *a = op->arena;
  struct error err;
  int64_t lost = 0, n = w->acknowledged;
  bool verified = n > 0;
  for (int64_t first = 1; verified && first <= n; first += VERIFIED_BATCH)
    verified = verify_batch(op, w, first, BSON_MIN(first + VERIFIED_BATCH - 1, n), &lost, &err);
  const char *ns = arena_printf(a, "%s." COLLECTION, w->database), *outcome = "and none is lost.";
  bson_t *fields = arena_bson(a);
  BCON_APPEND(fields, "ns", BCON_UTF8(ns), "acknowledged", BCON_INT64(n), "verified", BCON_BOOL(verified));
  if (verified || lost) BSON_APPEND_INT64(fields, "lost", lost);
  if (!n)
    outcome = "so nothing was verified.";
  else if (!verified && lost)
    outcome = arena_printf(a, "and at least %s %s lost. The rest of %s could not be verified: %s",
                           text_count(a, lost, NULL), lost == 1 ? "is" : "are", ns, err.message);
  else if (!verified)
    outcome = arena_printf(a, "but %s could not be verified: %s", ns, err.message);
  else if (lost)
    outcome = arena_printf(a, "and %s %s lost. See %s.", text_count(a, lost, NULL), lost == 1 ? "is" : "are", ns);
  output_summary(
      w->out, fields,
      arena_printf(a, "%s %s acknowledged, %s", text_count(a, n, "write"), n == 1 ? "was" : "were", outcome));
  return verified && !lost;
}

static void drop_database(struct operation *op, const struct watch_writer *w) {
  struct error err;
  bson_t *body = arena_bson(op->arena);
  BSON_APPEND_INT32(body, "dropDatabase", 1);
  if (call(op, w, w->database, body, READ_MS, &err)) return;
  (void)fprintf(stderr, "The database %s could not be dropped: %s\n", w->database, text_plain(op->arena, err.message));
}

static void run(struct operation *op, void *arg) {
  struct watch_writer *w = arg;
  struct error err;
  bool created = create_collection(op, w, &err);
  w->writing = created;
  if (created) insert_numbers(op, w, &err);
  w->writing = false;
  bool failed = !w->stopping, intact = false;
  if (failed) (void)fprintf(stderr, "Cannot write to %s: %s\n", w->database, text_plain(op->arena, err.message));
  op->killed = 0;
  if (created || !failed) {
    intact = verify(op, w);
    if (intact || !w->acknowledged) drop_database(op, w);
  }
  w->exit_code = intact && !failed ? 0 : 1;
  remotes_close(w->remotes);
  w->op = NULL;
}

struct watch_writer *watch_writer_start(struct loop *l, struct feed *f, const struct output *out) {
  struct watch_writer *w = arena_alloc(f->arena, sizeof *w);
  *w = (struct watch_writer){.feed = f, .out = out, .remotes = remotes_new(l, "shardlet watch")};
  w->database = arena_printf(f->arena, "shardlet_watch_%08x", (uint32_t)random_u64());
  uuid_new(w->session);
  w->op = operation_start(l, "writer", run, w);
  return w;
}

const char *watch_writer_database(const struct watch_writer *w) {
  return w->database;
}

void watch_writer_leave_router(struct watch_writer *w, const char *host) {
  if (w->op) remotes_interrupt(w->remotes, host, true);
}

void watch_writer_stop(struct watch_writer *w) {
  w->stopping = true;
  if (w->op) operation_kill(w->op, ERR_Interrupted);
}

bool watch_writer_has_ended(const struct watch_writer *w, int *exit_code) {
  *exit_code = w->exit_code;
  return w->op == NULL;
}
