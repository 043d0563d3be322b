// The writer: what an application would do, with its bookkeeping. It numbers its orders, repeats what was not
// acknowledged as a driver does, and counts now and then whether all that were acknowledged are there.
//
// Four loops for each shard, each with keys that its shard has: so a shard without a primary stops its own four alone.
#include <stdlib.h>
#include <string.h>

#include "common/base/clock.h"
#include "common/base/tunables.h"
#include "common/bson/doc.h"
#include "common/net/loop/operation_internal.h"
#include "common/tools/live_view/insert_report.h"
#include "mongos/routing/routing_cache.h"
#include "mongos/tools/live_view/internal.h"

enum {
  LOOPS_EACH = 4,
  MOST_LOOPS = 64,
  PAUSE_MS = 45,   // of a loop between two orders
  REPEAT_MS = 200, // after a failure
  TICK_MS = 250,
  CHECK_MS = 3000,
  DELETE_MS = 1000, // the time that a client's delete gets to finish on all shards
  CUSTOMERS = 100,  // of an open end of the key space
  ID_SHIFT = 24,    // an order's _id: the run, the loop, its number
  LOOP_BITS = 6,
};

struct write_loop {
  struct writer *writer;
  int number;
  char *shard;
  int64_t acknowledged;         // its first so many orders are
  int64_t looked, missed;       // of these, how many were looked for in this round, and not found
  int64_t round_end;            // the number of acknowledged orders at the start of this round
  int64_t checked, lost;        // the same of the last whole round, or of this one while that has not ended
  int64_t begun_ms;             // of the one under way; 0 = none
  int64_t round_us, checked_us; // the start of this round and of the last whole one, in clock_mono_us() time
  struct insert_report report;  // only the first loop of each shard uses it
  bool runs;
};

struct writer {
  struct view *view;
  bool on, ticks, checking; // ticks, checking: their operations run
  bool checks;              // a count is under way, which asks every shard
  int64_t run;              // this run's number
  int64_t first_ms;         // the wall time of this run's first acknowledgement, or 0
  int64_t restarts;         // of the counts
  uint8_t collection[16];   // the UUID of VIEW_ORDERS in this run
  struct write_loop loops[MOST_LOOPS];
  int64_t sent, acknowledged, failed, checked, lost;
  unsigned next_check; // the loop whose orders are looked for
  bool suspended;
  bool for_lesson; // a lesson has started the writer, so it stops with that lesson
  char *avoided[2];
};

struct writer *writer_new(struct view *v) {
  struct writer *w = object_new(sizeof *w);
  w->view = v;
  return w;
}

void writer_free(struct writer *w) {
  writer_avoid(w, NULL, NULL);
  for (int i = 0; i < MOST_LOOPS; i++) free(w->loops[i].shard);
  free(w);
}

void writer_avoid(struct writer *w, const char *one, const char *other) {
  free(w->avoided[0]);
  free(w->avoided[1]);
  w->avoided[0] = one ? bson_strdup(one) : NULL;
  w->avoided[1] = other ? bson_strdup(other) : NULL;
}

bool writer_touches(const struct writer *w) {
  for (int i = 0; i < MOST_LOOPS; i++) {
    const struct write_loop *l = &w->loops[i];
    for (int j = 0; j < 2; j++)
      if (l->begun_ms && w->avoided[j] && !strcmp(l->shard, w->avoided[j])) return true;
  }
  return w->checks;
}

bool writer_is_inserting(const struct writer *w) {
  for (int i = 0; i < MOST_LOOPS; i++)
    if (w->loops[i].begun_ms) return true;
  return false;
}

static bool works(const struct writer *w) {
  return w->on && view_has_page(w->view);
}

// --- which customer orders ---

struct choice {
  const char *shard;
  struct routing *routing;
  struct arena *arena;
  uint64_t n;
  double low, high; // of the range that was taken
};

static double number_of(const bson_t *bound, double otherwise) {
  bson_iter_t it;
  return bson_iter_init(&it, bound) && bson_iter_next(&it) && iter_is_number(&it) ? bson_iter_as_double(&it)
                                                                                  : otherwise;
}

static bool choose_range(void *ctx, const struct chunk *c) {
  struct choice *x = ctx;
  const bson_t *min, *max;
  if (strcmp(c->shard, x->shard) != 0 || random_u64() % ++x->n != 0) return true;
  chunk_docs(x->routing->chunks, x->arena, c, &min, &max);
  x->high = number_of(max, number_of(min, 0) + CUSTOMERS);
  x->low = number_of(min, x->high - CUSTOMERS);
  return true;
}

// A customer whose orders the loop's shard has. false: there is none, or the shard is to be left alone.
static bool choose_customer(struct operation *op, const struct write_loop *l, int64_t *customer) {
  struct writer *w = l->writer;
  if (w->suspended) return false;
  for (int i = 0; i < 2; i++)
    if (w->avoided[i] && !strcmp(w->avoided[i], l->shard)) return false;
  struct routing *r = routing_cache_peek(w->view->rt->cache, VIEW_ORDERS);
  if (!r || !r->tracked || memcmp(r->collection.uuid, w->view->own_orders, sizeof r->collection.uuid) != 0)
    return false;
  struct choice x = {.shard = l->shard, .routing = r, .arena = op->arena};
  chunk_map_all(r->chunks, choose_range, &x);
  double span = x.high - x.low;
  *customer = (int64_t)x.low + (span > 1 ? (int64_t)(random_u64() % (uint64_t)span) : 0);
  return x.n > 0;
}

// --- a loop ---

static int64_t id_of(const struct write_loop *l, int64_t n) {
  return (l->writer->run << (ID_SHIFT + LOOP_BITS)) + ((int64_t)l->number << ID_SHIFT) + n;
}

static const bson_t *order_of(struct operation *op, const struct write_loop *l, int64_t customer,
                              const uint8_t session[16], int64_t txn) {
  static const char *const states[] = {"open", "paid", "sent"};
  bson_t *body = ARENA_BCON(op->arena, "insert", "orders");
  doc_append_uuid(body, "collectionUUID", l->writer->view->own_orders); // After a drop, it must not create another one.
  BCON_APPEND(body, "documents", "[", "{", "_id", BCON_INT64(id_of(l, l->acknowledged)), "customerId",
              BCON_INT32((int32_t)customer), "status", BCON_UTF8(states[random_u64() % 3]), "orderDate",
              BCON_DATE_TIME(clock_wall_ms()), "total", BCON_INT32((int32_t)(random_u64() % 500)), "}", "]");
  BCON_APPEND(body, "lsid", "{", "id", BCON_UUID(session), "}");
  BSON_APPEND_INT64(body, "txnNumber", txn);
  return body;
}

// Until it is acknowledged: under the same txnNumber a shard executes it once. After an error that no repetition helps,
// it is sent as a new write; that its _id is there then says that the earlier one came through.
static bool write_order(struct operation *op, struct write_loop *l, int64_t customer, const uint8_t session[16],
                        int64_t *txn, struct timed_insert *timing) {
  struct writer *w = l->writer;
  const bson_t *body = order_of(op, l, customer, session, ++*txn);
  int64_t run = w->run;
  w->sent++;
  while (works(w) && run == w->run) {
    struct error err = {0};
    bson_t *reply = arena_bson(op->arena), errors, first;
    bson_iter_t it;
    timing->attempts++;
    bool ok = dispatch_local(w->view->rt->dispatcher, op, VIEW_DB, body, reply, &err);
    int32_t code = ok ? 0 : err.code;
    if (ok && doc_doc(reply, "writeErrors", &errors) && bson_iter_init(&it, &errors) && bson_iter_next(&it)) {
      iter_doc(&first, &it);
      code = (int32_t)doc_i64(&first, "code", 0);
    }
    if (code == ERR_CollectionUUIDMismatch) return false;
    bool applied = !code || code == ERR_DuplicateKey;
    if (applied && !doc_has(reply, "writeConcernError")) return true;
    timing->errors += timing->attempts > 1 || (!applied && !error_is_retriable(code)); // a driver retries once
    if (!applied && !error_is_retriable(code)) {
      w->failed++;
      body = order_of(op, l, customer, session, ++*txn);
    }
    if (!op_sleep(op, REPEAT_MS, &err)) return false;
  }
  return false;
}

static struct insert_report *report_of(struct write_loop *l) {
  struct write_loop *first = l->writer->loops;
  while (strcmp(first->shard, l->shard) != 0) first++;
  return &first->report;
}

static void write_orders(struct operation *op, void *arg) {
  struct write_loop *l = arg;
  struct writer *w = l->writer;
  uint8_t session[16];
  int64_t txn = 0, customer;
  struct error err;
  uuid_new(session);
  operation_note_connection(op); // The inserts must wait and be recorded like those of an application.
  while (works(w)) {
    if (choose_customer(op, l, &customer)) {
      l->begun_ms = loop_now_ms(op->loop);
      int64_t run = w->run;
      struct timed_insert timing = {.sent_us = clock_mono_us()};
      if (write_order(op, l, customer, session, &txn, &timing) && run == w->run) {
        insert_report_add(report_of(l), timing);
        if (!w->first_ms) w->first_ms = clock_wall_ms();
        w->acknowledged++;
        l->acknowledged++;
      }
      l->begun_ms = 0;
    }
    arena_reset(op->arena);
    if (!op_sleep(op, PAUSE_MS / 2 + (int64_t)(random_u64() % PAUSE_MS), &err)) break;
  }
  l->runs = false;
}

// --- bookkeeping ---

static void tell(struct writer *w) {
  int64_t waiting = 0, now = loop_now_ms(w->view->rt->loop);
  for (int i = 0; i < MOST_LOOPS; i++) waiting += w->loops[i].begun_ms && now - w->loops[i].begun_ms > 150;
  struct buf *to = journal_event(w->view->journal, "writer");
  buf_printf(
      to,
      ",\"on\":%s,\"sent\":%lld,\"acknowledged\":%lld,\"waiting\":%lld,\"failed\":%lld,\"checked\":%lld,\"lost\":"
      "%lld",
      w->on ? "true" : "false", (long long)w->sent, (long long)w->acknowledged, (long long)waiting,
      (long long)w->failed, (long long)w->checked, (long long)w->lost);
  buf_printf(to, ",\"restarts\":%lld", (long long)w->restarts);
  journal_end(w->view->journal);
  for (struct write_loop *l = w->loops; l < w->loops + MOST_LOOPS; l++)
    insert_report_publish(&l->report, w->view->web, l->shard);
  web_news(w->view->web);
}

// Starts a new run, whose orders have other IDs.
static void restart_counts(struct writer *w) {
  int64_t seconds = clock_wall_ms() / 1000;
  w->run = BSON_MAX(w->run + 1, seconds);
  w->restarts += w->acknowledged > 0;
  w->sent = w->acknowledged = w->failed = w->checked = w->lost = w->first_ms = 0;
  for (struct write_loop *l = w->loops; l < w->loops + MOST_LOOPS; l++)
    l->acknowledged = l->checked_us = l->round_end = l->looked = l->missed = l->checked = l->lost = 0;
}

// Restarts the counts if the collection was replaced, and stops the writer if it was dropped.
static void follow_collection(struct operation *op, struct writer *w) {
  struct routing *r;
  struct error err;
  if (!routing_cache_get(op, w->view->rt->cache, VIEW_ORDERS, &r, &err)) return;
  static const uint8_t none[sizeof w->collection];
  const uint8_t *uuid = r->tracked ? r->collection.uuid : none;
  if (memcmp(w->collection, uuid, sizeof none) != 0 && memcmp(w->collection, none, sizeof none) != 0) restart_counts(w);
  memcpy(w->collection, uuid, sizeof none);
  bool tracked = r->tracked;
  routing_unref(r);
  if (w->view->demonstrates) return;
  // Another router's demonstration may have replaced it.
  if (!tracked || (!sample_recognize_orders(op, w->view, w->collection, &err) && err.code == ERR_NamespaceExists))
    w->on = false;
}

// Returns true if missing orders count as lost. A failover can lose only the latest writes of one shard. If the oldest
// orders of all shards are gone too, a client has emptied the collection, as `shardlet reset` does.
static bool confirm_loss(struct operation *op, struct writer *w) {
  const bson_t *reply;
  struct error err;
  int64_t run = w->run;
  view_deadline(op, CHECK_MS + 2L * DELETE_MS);
  if (!op_sleep(op, DELETE_MS, &err) ||
      !demo_command(op, w->view, VIEW_DB, &reply, &err,
                    "{'count':'orders','limit':1,'query':{'orderDate':{'$lte':{'$date':{'$numberLong':'%lld'}}}}}",
                    (long long)w->first_ms))
    return false;
  follow_collection(op, w);
  if (run != w->run) return false;
  if (doc_i64(reply, "n", 0)) return true;
  if (op_sleep(op, DELETE_MS, &err)) restart_counts(w);
  return false;
}

// Counts the stored orders of a loop whose numbers are in [from, to).
static bool count_orders(struct operation *op, const struct write_loop *l, int64_t from, int64_t to, int64_t *found) {
  const bson_t *reply;
  struct error ignored;
  if (!demo_command(op, l->writer->view, VIEW_DB, &reply, &ignored,
                    "{'count':'orders','query':{'_id':{'$gte':%lld,'$lt':%lld}}}", (long long)id_of(l, from),
                    (long long)id_of(l, to)))
    return false;
  *found = doc_i64(reply, "n", 0);
  return true;
}

// Reports how far a shard's orders are checked, if the round that has just ended was the oldest among its loops.
static void publish_check(const struct write_loop *ended, int64_t previous_us) {
  const struct writer *w = ended->writer;
  int64_t through_us = ended->checked_us, lost = 0;
  for (const struct write_loop *l = w->loops; l < w->loops + MOST_LOOPS; l++) {
    if (!l->acknowledged || strcmp(l->shard, ended->shard) != 0) continue;
    through_us = BSON_MIN(through_us, l->checked_us);
    lost += l->lost;
  }
  if (through_us > previous_us) insert_report_publish_check(w->view->web, ended->shard, through_us, lost);
}

// Looks for a few of the acknowledged orders, and begins anew when it has seen all: a steady small load.
static void check_some(struct operation *op, struct writer *w) {
  struct write_loop *l = &w->loops[w->next_check++ % MOST_LOOPS];
  int64_t found;
  if (w->avoided[0]) return;
  for (int i = 0; i < MOST_LOOPS && !l->acknowledged; i++) l = &w->loops[w->next_check++ % MOST_LOOPS];
  if (l->looked >= l->round_end) {
    l->looked = l->missed = 0;
    l->round_end = l->acknowledged;
    l->round_us = clock_mono_us();
  }
  int64_t from = l->looked, to = BSON_MIN(from + tunables.view_check_documents, l->round_end);
  if (from == to) return;
  w->checks = true;
  bool counted = count_orders(op, l, from, to, &found);
  w->checks = false;
  if (!counted) return; // another time
  if (found < to - from && !confirm_loss(op, w)) return;
  l->looked = to;
  if (found < to - from) l->missed += to - from - found;
  if (l->looked == l->round_end || l->looked > l->checked) l->checked = l->looked;
  if (l->looked == l->round_end || l->missed > l->lost) l->lost = l->missed;
  w->checked = w->lost = 0;
  for (int i = 0; i < MOST_LOOPS; i++) {
    w->checked += w->loops[i].checked;
    w->lost += w->loops[i].lost;
  }
  if (l->looked < l->round_end) return;
  int64_t previous_us = l->checked_us;
  l->checked_us = l->round_us;
  publish_check(l, previous_us);
}

static void start_loops(struct operation *op, struct writer *w) {
  struct shard_type *shards;
  size_t n;
  struct error err;
  if (!shard_registry_all(op, w->view->rt->shards, false, &shards, &n, &err)) return;
  for (size_t i = 0; i < MOST_LOOPS && i < n * LOOPS_EACH; i++) {
    struct write_loop *l = &w->loops[i];
    if (l->runs) continue;
    free(l->shard);
    l->writer = w;
    l->number = (int)i;
    l->shard = bson_strdup(shards[n * LOOPS_EACH > MOST_LOOPS ? i % n : i / LOOPS_EACH].name);
    l->runs = true;
    (void)operation_start(w->view->rt->loop, "viewOrders", write_orders, l);
  }
}

static void keep_books(struct operation *op, void *arg) {
  struct writer *w = arg;
  struct error err;
  while (works(w)) {
    start_loops(op, w);
    tell(w);
    arena_reset(op->arena);
    if (!op_sleep(op, TICK_MS, &err)) break;
  }
  w->on = false;
  w->ticks = false;
  tell(w);
}

static bool is_checked_since(const struct writer *w, int64_t since_us) {
  for (const struct write_loop *l = w->loops; l < w->loops + MOST_LOOPS; l++)
    if (l->acknowledged && l->checked_us < since_us) return false;
  return true;
}

// Beside the books: a count waits where a shard has no primary. After the writer has stopped, one more round follows.
static void keep_checking(struct operation *op, void *arg) {
  struct writer *w = arg;
  struct error err;
  int64_t worked_us = 0;
  do {
    if (works(w)) worked_us = clock_mono_us();
    view_deadline(op, CHECK_MS);
    follow_collection(op, w);
    check_some(op, w);
    op->deadline_ms = OPERATION_NO_DEADLINE;
    arena_reset(op->arena);
  } while (op_sleep(op, works(w) ? TICK_MS : WRITER_POLL_MS, &err) && view_has_page(w->view) &&
           (w->on || (!is_checked_since(w, worked_us) && clock_mono_us() < worked_us + WRITER_PATIENCE_MS * 1000L)));
  w->checking = false;
}

static void begin(struct writer *w) {
  if (!w->run) w->run = clock_wall_ms() / 1000;
  if (!w->checking) (void)operation_start(w->view->rt->loop, "viewCheck", keep_checking, w);
  w->checking = true;
  if (w->ticks) return;
  w->ticks = true;
  (void)operation_start(w->view->rt->loop, "viewWriter", keep_books, w);
}

void writer_switch(struct writer *w, bool on, bool for_lesson) {
  w->for_lesson = for_lesson && (w->for_lesson || !w->on);
  w->on = on;
  if (on) begin(w);
}

void writer_end_lesson(struct writer *w) {
  if (w->for_lesson) w->on = false;
}

void writer_suspend(struct writer *w, bool suspended) {
  w->suspended = suspended;
}

int64_t writer_acknowledged(const struct writer *w, const char *shard) {
  int64_t n = 0;
  for (const struct write_loop *l = w->loops; l < w->loops + MOST_LOOPS; l++)
    if (l->shard && (!shard || !strcmp(l->shard, shard))) n += l->acknowledged;
  return n;
}
