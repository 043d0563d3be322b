// Inserts the numbers from 1 on, with at most one insert at a time for each shard.
//
// A number becomes due every INTERVAL_MS. If its shard stays busy, the number is skipped. The outage of one shard
// therefore takes only that shard's share from the rate.
#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/service/profiling/client.h"
#include "deploy/cli/watch/writer/internal.h"

enum { INTERVAL_MS = 5, BACKLOG = 12 };

static const bson_t *insert_command(struct arena *a, const struct insert *x) {
  bson_t *body = ARENA_BCON(a, "insert", BCON_UTF8(x->writer->collection), "documents", "[", "{", "_id",
                            BCON_INT64(x->number), "}", "]");
  BCON_APPEND(body, "lsid", "{", "id", BCON_BIN(BSON_SUBTYPE_UUID, x->session, sizeof x->session), "}", "txnNumber",
              BCON_INT64(x->txn_number));
  if (x->writer->concern == WRITER_W1)
    BCON_APPEND(body, "writeConcern", "{", "w", BCON_INT32(1), "}");
  else
    BCON_APPEND(body, "writeConcern", "{", "w", "majority", "}");
  // A member takes this program for a daemon, and it would not make a daemon's write pending.
  if (x->writer->feed->plain) BSON_APPEND_UTF8(body, "comment", CLIENT_MARK_COMMENT);
  return body;
}

static bool insert_with_retries(struct operation *op, struct insert *x) {
  struct watch_writer *w = x->writer;
  struct error err;
  int32_t reported = 0;
  do {
    arena_reset(op->arena);
    x->recipient = writer_recipient(w);
    if (writer_call(op, w, w->database, insert_command(op->arena, x), WRITE_MS, &err)) return true;
    if (op->killed) return false;
    w->result.errors++;
    // A duplicate key means that the cluster has forgotten an earlier attempt, and no retry can change that.
    if (err.code == ERR_Unauthorized || err.code == ERR_DuplicateKey)
      return error_set(&w->failure, err.code, "%s", err.message);
    writer_report_error(op->arena, w, &err, &reported);
  } while (op_sleep(op, RETRY_MS, &err));
  return false;
}

static void count_acknowledged(struct watch_writer *w, const struct insert *x) {
  int64_t took_ms = clock_mono_ms() - x->began_ms;
  numbers_add(&w->inserted, x->number);
  w->result.acknowledged++;
  w->progress.period_count++;
  w->progress.longest_ms = BSON_MAX(w->progress.longest_ms, took_ms);
  if (took_ms < w->result.longest_ms) return;
  w->result.longest_ms = took_ms;
  w->result.slowest_shard = ranges_owner(w, x->number);
}

static void run_insert(struct operation *op, void *arg) {
  struct insert *x = arg;
  if (insert_with_retries(op, x)) count_acknowledged(x->writer, x);
  x->op = NULL;
  event_signal(&x->writer->insert_ended);
}

static void start_insert(struct watch_writer *w, struct loop *l, int64_t number) {
  struct insert *x = w->inserts;
  while (x && x->op) x = x->next;
  if (!x) {
    x = arena_alloc(w->feed->arena, sizeof *x);
    *x = (struct insert){.writer = w, .next = w->inserts};
    uuid_new(x->session);
    w->inserts = x;
  }
  numbers_add(&w->taken, number);
  x->txn_number++;
  x->number = number;
  x->recipient = NULL;
  x->began_ms = clock_mono_ms();
  x->op = operation_start(l, "insert", run_insert, x);
}

// The owner is looked up each time, because the range of a waiting insert can migrate.
const struct insert *inserts_running_on(const struct watch_writer *w, const char *shard) {
  const struct insert *oldest = NULL;
  for (const struct insert *x = w->inserts; x; x = x->next)
    if (x->op && !strcmp(ranges_owner(w, x->number), shard) && (!oldest || x->began_ms < oldest->began_ms)) oldest = x;
  return oldest;
}

// As in a driver, a request that hangs on the former primary of a plain set does not hold up new requests.
static bool is_busy(const struct watch_writer *w, const char *shard) {
  if (!w->feed->plain) return inserts_running_on(w, shard) != NULL;
  const struct daemon_state *primary = writer_recipient(w);
  for (const struct insert *x = w->inserts; x; x = x->next)
    if (x->op && (!primary || !x->recipient || x->recipient == primary)) return true;
  return false;
}

void inserts_run(struct operation *op, struct watch_writer *w) {
  int64_t began_ms = clock_mono_ms();
  bool timed_out;
  while (!w->was_dropped && !w->failure.code && op_check(op, NULL)) {
    int64_t due = 1 + (clock_mono_ms() - began_ms) / INTERVAL_MS;
    for (int64_t number = BSON_MAX(due - BACKLOG, 1); number <= due; number++)
      if (!numbers_have(&w->taken, number) && !is_busy(w, ranges_owner(w, number))) start_insert(w, op->loop, number);
    (void)event_wait_for(op, &w->insert_ended, INTERVAL_MS, &timed_out, NULL);
  }
}

void inserts_end(struct operation *op, struct watch_writer *w) {
  for (struct insert *x = w->inserts; x; x = x->next)
    if (x->op) operation_kill(x->op, ERR_Interrupted);
  for (struct insert *x = w->inserts; x; x = x->next) {
    while (x->op) {
      op->killed = 0;
      (void)event_wait(op, &w->insert_ended, NULL);
    }
  }
  op->killed = 0;
}
