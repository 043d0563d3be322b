#include "common/tools/calls/attempt_log.h"

#include <stdlib.h>

#include "common/base/arena_map.h"
#include "common/base/clock.h"
#include "common/bson/doc_array.h"
#include "common/net/loop/trace_notices.h"
#include "common/net/server/client_cuts.h"
#include "common/net/server/cut.h"
#include "common/net/server/delivery.h"
#include "common/service/faults/closing_notice.h"
#include "common/service/profiling/client.h"
#include "common/service/profiling/request_log.h"
#include "common/tools/calls/describe_attempt.h"

enum {
  CAPACITY = 1 << 17,
  REPLY_ATTEMPTS = 1 << 14,
  CACHED_CONNECTIONS = 1 << 12,
  UNREAD_US = 10000000,
  GRACE_US = 5000000,
  RACE_US = 250000, // a busy client can need this long to close a connection
  NEXT_FETCH_MS = 700,
  ACTIVE_US = 1000000,
  BUSY_CLIENT_MS = 250,
  ARRIVAL_MS = 10,
  LAST_FETCH_MS = NEXT_FETCH_MS + BUSY_CLIENT_MS + ARRIVAL_MS,
  OWN_CLIENT = -1,
};

static struct attempt_log {
  struct call_attempt ring[CAPACITY];
  int64_t id, next;
  int64_t expires_us;
  bool is_in_grace;
  struct map *by_name; // each value points into `names`
  char names[ATTEMPT_FURTHER_APPLICATIONS][MAX_APPLICATION_BYTES + 1];
  // Reading the name from the handshake would cost more than all the rest.
  struct cached_connection {
    uint64_t id;
    int application;
    int64_t last; // the number of its latest attempt, or -1
  } connections[CACHED_CONNECTIONS];
} *current; // NULL while nobody watches

static int64_t fetched_us;
static size_t n_waiting_kills;
static struct event last_fetch;

static int find_application(const struct request *r) {
  if (request_is_from_own_client(r)) return OWN_CLIENT;
  const char *name = client_application(r);
  if (!name) name = "";
  size_t len = utf8_prefix_length(name, MAX_APPLICATION_BYTES), n = map_count(current->by_name);
  typeof(&current->names[0]) known = map_get(current->by_name, name, len);
  if (known) return (int)(known - current->names);
  if (n == ATTEMPT_FURTHER_APPLICATIONS) return ATTEMPT_FURTHER_APPLICATIONS;
  (void)map_put(current->by_name, name, len, memcpy(current->names[n], name, len));
  return (int)n;
}

static bool describe(const struct trace *t, const bson_t *reply, int32_t code, int64_t now_us, struct call_attempt *a) {
  const struct request *r = t->request;
  if (!r->conn || !request_is_from_application(r)) return false;
  uint64_t id = connection_id(r->conn);
  struct cached_connection *c = &current->connections[id % CACHED_CONNECTIONS];
  if (c->id != id) *c = (struct cached_connection){id, find_application(r), -1};
  if (c->application == OWN_CLIENT || !describe_attempt(t, reply, code, now_us, a)) return false;
  a->application = (uint8_t)c->application;
  c->last = reply ? current->next : -1;
  return true;
}

// The process may have been paused, so the watcher gets some more time after the expiry has been noticed.
static void expire(int64_t now_us) {
  if (current->is_in_grace) {
    request_log_observe(NULL);
    delivery_observe_ends(NULL);
    closing_notice_observe(NULL);
    map_free(current->by_name, NULL);
    free(current);
    current = NULL;
    return;
  }
  current->is_in_grace = true;
  current->expires_us = now_us + GRACE_US;
}

static void add_attempt(const struct trace *t, const bson_t *reply, int32_t code, int64_t now_us) {
  current->next += describe(t, reply, code, now_us, &current->ring[current->next % CAPACITY]);
  if (now_us > current->expires_us) expire(now_us);
}

// A socket timeout that equals maxTimeMS races with the error. If it wins, the driver retries without reading the error.
static void correct_last_attempt(uint64_t connection) {
  const struct cached_connection *c = &current->connections[connection % CACHED_CONNECTIONS];
  if (c->id != connection || c->last < 0 || current->next - c->last >= CAPACITY) return;
  struct call_attempt a = current->ring[c->last % CAPACITY];
  if (a.code != ERR_MaxTimeMSExpired || clock_mono_us() - a.end_us > RACE_US) return;
  a.flags |= ATTEMPT_LEFT;
  current->ring[current->next++ % CAPACITY] = a;
}

static const struct call_attempt *attempt_at(int64_t number) {
  return &current->ring[number % CAPACITY];
}

static bool leaves_transaction_open(const struct call_attempt *a, const char *application) {
  return a->flags & ATTEMPT_IN_TRANSACTION && !a->code && a->kind != ATTEMPT_COMMIT && a->kind != ATTEMPT_ABORT &&
         (!*application ||
          (a->application != ATTEMPT_FURTHER_APPLICATIONS && !strcmp(current->names[a->application], application)));
}

// Returns the set of sessions whose latest attempt is a recent statement of an open transaction.
static struct map *sessions_in_transactions(struct arena *arena, const char *application, int64_t since_us) {
  struct map *sessions = map_in_arena(arena);
  int64_t i = current->next;
  while (i > BSON_MAX(current->next - CAPACITY + 1, 0) && attempt_at(i - 1)->end_us > since_us) i--;
  for (; i < current->next; i++) {
    const struct call_attempt *a = attempt_at(i);
    if (leaves_transaction_open(a, application))
      (void)map_put(sessions, &a->session, sizeof a->session, sessions);
    else
      (void)map_remove(sessions, &a->session, sizeof a->session);
  }
  return sessions;
}

// Returns true unless a request is withheld, other than a cursor's wait for data, and each of the sessions has had one.
static bool expects_request(struct loop *l, struct map *sessions) {
  int64_t now_us = clock_mono_us();
  struct call_attempt a;
  bool has_one = false;
  for (const struct trace *t = traces_running(l); t; t = t->notices.next) {
    if (t->is_job || !describe(t, NULL, 0, now_us, &a) || !(a.flags & ATTEMPT_DROPPED)) continue;
    has_one |= !(a.flags & ATTEMPT_AWAITS);
    (void)map_remove(sessions, &a.session, sizeof a.session);
  }
  return !has_one || map_count(sessions);
}

// A busy client may not have read its replies yet, and a transaction may be between two statements. If the connections closed
// now, their next requests would fail unseen.
static void await_last_requests(struct operation *op, const char *application) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  int64_t now_us = clock_mono_us(), patience_us = BUSY_CLIENT_MS * 1000L;
  client_cuts_withhold(application);
  if (current && current->next && now_us - attempt_at(current->next - 1)->end_us < ACTIVE_US) {
    struct map *sessions = sessions_in_transactions(a, application, now_us - patience_us);
    while (current && clock_mono_us() < now_us + patience_us && expects_request(op->loop, sessions))
      if (!op_sleep(op, 1, NULL)) return;
  }
  (void)op_sleep(op, ARRIVAL_MS, NULL);
}

static void prepare_closing(struct operation *op, struct closing_notice notice) {
  static_assert(LAST_FETCH_MS + 1 < CLOSING_NOTICE_MS);
  bool timed_out;
  if (clock_mono_us() - fetched_us > NEXT_FETCH_MS * 1000L) return; // The reader has left.
  if (!notice.is_crash) {
    await_last_requests(op, notice.application);
    return;
  }
  n_waiting_kills++;
  (void)event_wait_for(op, &last_fetch, LAST_FETCH_MS, &timed_out, NULL);
  n_waiting_kills--;
  (void)op_sleep(op, 1, NULL); // The fetch sends its reply meanwhile.
}

static void start(void) {
  current = object_new(sizeof *current);
  current->id = (int64_t)(random_u64() >> 1) | 1;
  current->by_name = map_new();
  request_log_observe(add_attempt);
  delivery_observe_ends(correct_last_attempt);
  closing_notice_observe(prepare_closing);
}

static void append_attempts(bson_t *reply, const char *field, const void *attempts, size_t bytes) {
  BSON_APPEND_BINARY(reply, field, BSON_SUBTYPE_BINARY, bytes ? attempts : "", (uint32_t)bytes);
}

static void append_running(struct loop *l, int64_t now_us, bson_t *reply) {
  __attribute__((cleanup(buf_cleanup))) struct buf list = {};
  struct call_attempt a;
  for (const struct trace *t = traces_running(l); t && list.len < CAPACITY * sizeof a; t = t->notices.next)
    if (!t->is_job && describe(t, NULL, 0, now_us, &a)) buf_add(&list, &a, sizeof a);
  append_attempts(reply, "running", list.data, list.len);
}

static void append_applications(struct loop *l, int64_t known, bson_t *reply) {
  bool is_cut = cut_is_active(l) || client_cuts_mode("") != CLIENTS_CONNECTED;
  struct bson_array names = BSON_ARRAY_BEGIN(reply, "applications");
  for (int64_t i = 0; i < (int64_t)map_count(current->by_name); i++) {
    if (i >= known) bson_array_add_str(&names, current->names[i]);
    is_cut |= client_cuts_mode(current->names[i]) != CLIENTS_CONNECTED;
  }
  bson_array_end(reply, &names);
  if (is_cut) BSON_APPEND_BOOL(reply, "cut", true);
}

void attempt_log_reply(struct request *r, bson_t *reply) {
  const bson_t *request = r->body;
  bool precedes_kill = n_waiting_kills > 0;
  if (precedes_kill) await_last_requests(r->op, "");
  int64_t now_us = fetched_us = clock_mono_us();
  if (!current) start();
  current->expires_us = now_us + UNREAD_US;
  current->is_in_grace = false;
  bool continues = doc_i64(request, "log", 0) == current->id;
  int64_t wanted = continues ? BSON_MIN(BSON_MAX(doc_i64(request, "next", 0), 0), current->next) : current->next;
  // A command that gets no entry may still have overwritten the oldest one.
  int64_t first = BSON_MAX(wanted, current->next - CAPACITY + 1);
  int64_t n = BSON_MIN(current->next - first, BSON_MIN(REPLY_ATTEMPTS, CAPACITY - first % CAPACITY));
  BCON_APPEND(reply, "format", BCON_INT32(ATTEMPT_FORMAT), "log", BCON_INT64(current->id), "nowUs", BCON_INT64(now_us),
              "uptimeMs", BCON_INT64(request_log_uptime_ms()), "next", BCON_INT64(first + n));
  append_attempts(reply, "ended", &current->ring[first % CAPACITY], (size_t)n * sizeof *current->ring);
  if (first > wanted) BSON_APPEND_INT64(reply, "overwritten", first - wanted);
  if (!continues && request_log_has_served()) BSON_APPEND_BOOL(reply, "missed", true);
  if (first + n < current->next) {
    BSON_APPEND_BOOL(reply, "more", true);
  } else {
    append_running(r->op->loop, now_us, reply);
    if (precedes_kill) event_signal(&last_fetch);
  }
  append_applications(r->op->loop, continues ? doc_i64(request, "names", 0) : 0, reply);
}
