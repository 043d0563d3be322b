// Fetches the attempts from each router, or from each member of a plain set. They pass through calls_order.h and
// calls_join.h into calls_tally.h. Each daemon has its own fiber, so that a silent one does not delay the others.
#include "deploy/cli/watch/report/calls.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/arena_map.h"
#include "common/base/clock.h"
#include "common/bson/doc_array.h"
#include "common/tools/observer/request_text.h"
#include "deploy/cli/watch/report/calls_figures.h"
#include "deploy/cli/watch/report/calls_order.h"
#include "deploy/cli/watch/report/calls_pools.h"
#include "deploy/cli/watch/requests.h"

enum {
  FETCH_MS = 100,
  // A daemon logs nothing until the first fetch, which must therefore reach a new process before the drivers do.
  RECONNECT_MS = 15,
  LONG_WAIT_FETCH_MS = 15,
  HURRY_US = 120000000,
  REFUSED_MS = 1000,
  REPLY_MS = 3000,
  SILENT_US = 1000000,
  STORIES_MS = 250,
  ID_SHIFT = 48, // the number of the source is above the opid
};

struct source {
  struct calls *calls;
  const char *id, *name;
  const char *address; // a host of the URI that is this router, or NULL
  uint64_t number;
  struct attempt_source *attempts;
  int64_t log, next;                                  // the position in its log; `log` is 0 before the first reply
  uint8_t applications[ATTEMPT_FURTHER_APPLICATIONS]; // the tally's numbers, by the daemon's
  size_t n_applications;
  int64_t offset_us;  // converts its times to those of this process
  int64_t replied_us; // the time of its last reply, or of the start of the run
  int64_t tried_us; // the last fetch that has caught up was sent at this time, or the last one that failed ended at it
  int32_t refusal;  // the error with which it has answered the last fetch, or 0
  bool has_ended;   // it has left the cluster
  struct pools pools;
  struct source *next_source;
};

struct calls {
  struct arena *arena;
  struct feed *feed;
  struct request_fetcher fetcher;
  struct request_reader reader;
  struct call_tally *tally;
  struct call_joiner *joiner;
  struct attempt_order *order;
  struct call_stories *stories;
  struct source *sources;
  struct map *by_id, *addresses;
  bool has_started;
  struct operation **fibers; // each runs until it is killed
  size_t n_fibers, capacity, n_running;
};

// --- gaps ---

static void add_gap(const struct source *s, int64_t start_us, int64_t end_us, const char *predicate) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  call_tally_gap(s->calls->tally, start_us, end_us, arena_printf(a, "%s %s", s->name, predicate));
}

// In such a gap, the daemon was running and may have served retries.
static void add_unobserved(const struct source *s, int64_t start_us, int64_t end_us, const char *predicate) {
  add_gap(s, start_us, end_us, predicate);
  call_tally_unobserved(s->calls->tally, start_us, end_us);
}

// Gives up the source's running attempts and the time since its last reply.
static void end_source(struct arena *a, struct source *s, int64_t now_us) {
  const struct daemon_state *d = map_gets(s->calls->feed->evidence->by_id, s->id);
  char code[24];
  bool has_died = d->state == DAEMON_KILLED || d->state == DAEMON_ENDED || d->state == DAEMON_UNREACHABLE;
  attempt_order_lose(s->calls->order, s->attempts, has_died);
  if (!has_died) call_tally_unobserved(s->calls->tally, s->replied_us, now_us);
  add_gap(s, s->replied_us, now_us,
          s->refusal ? arena_printf(a, "refused to show its calls (%s).", error_code_name(s->refusal, code))
                     : "stopped answering, so calls that could not reach it are missing, and its last ones may be.");
}

// A driver can give up while it looks for a server or opens a connection, and no daemon sees such a call.
static void note_gaps(struct source *s, const bson_t *reply, int64_t now_us) {
  const struct daemon_state *d = map_gets(s->calls->feed->evidence->by_id, s->id);
  int64_t born_us = now_us - doc_i64(reply, "uptimeMs", 0) * 1000;
  if (doc_has(reply, "missed")) call_tally_unobserved(s->calls->tally, BSON_MAX(s->replied_us, born_us), now_us);
  if (!s->log && s->calls->has_started) {
    add_gap(s, BSON_MAX(s->replied_us, born_us), now_us, "was not observed yet, so its first calls may be missing.");
  } else if (s->log && s->log != doc_i64(reply, "log", 0)) {
    attempt_order_lose(s->calls->order, s->attempts, born_us > s->replied_us);
    add_gap(s, s->replied_us, now_us,
            born_us > s->replied_us ? "ended, so calls that could not reach it are missing, and its last ones may be."
                                    : "could not be observed, so its calls are missing.");
  } else if (s->log && now_us - s->replied_us > SILENT_US) {
    add_gap(s, s->replied_us, now_us, "did not answer for a time, so calls that could not reach it are missing.");
  }
  if (doc_has(reply, "overwritten")) add_unobserved(s, s->replied_us, now_us, "had more calls than it could keep.");
  if (doc_has(reply, "cut"))
    add_gap(s, s->replied_us, now_us, "was cut off from clients, so calls that could not reach it are missing.");
  if (d && doc_has(d->faults, "delayMs"))
    add_gap(s, s->replied_us, now_us, "delayed its handshakes, so calls that gave up while connecting are missing.");
}

// --- fetching ---

static struct call_attempt *read_attempts(struct arena *a, const struct source *s, const bson_t *reply,
                                          const char *field, size_t *n) {
  bson_value_t v;
  *n = 0;
  if (!doc_value(reply, field, &v) || v.value_type != BSON_TYPE_BINARY || !v.value.v_binary.data_len) return NULL;
  struct call_attempt *all = arena_memdup(a, v.value.v_binary.data, v.value.v_binary.data_len);
  int64_t remote_us = doc_i64(reply, "nowUs", 0);
  *n = v.value.v_binary.data_len / sizeof *all;
  for (struct call_attempt *x = all; x < all + *n; x++) {
    x->id |= s->number << ID_SHIFT;
    x->end_us = BSON_MIN(x->end_us, remote_us) + s->offset_us;
    x->start_us = BSON_MIN(x->start_us + s->offset_us, x->end_us);
    x->application = x->application < s->n_applications ? s->applications[x->application]
                                                        : call_tally_application(s->calls->tally, NULL);
  }
  return all;
}

// Returns the pause before the next fetch.
static int64_t take_reply(struct arena *a, struct source *s, const bson_t *reply, int64_t sent_us) {
  int64_t now_us = clock_mono_us(), remote_us = doc_i64(reply, "nowUs", 0);
  const char *name;
  note_gaps(s, reply, now_us);
  if (s->log != doc_i64(reply, "log", 0)) s->n_applications = 0;
  // The offset stays 0 on the same machine. Otherwise each round trip narrows it down.
  s->offset_us = BSON_MIN(BSON_MAX(s->offset_us, sent_us - remote_us), now_us - remote_us);
  s->log = doc_i64(reply, "log", 0);
  s->next = doc_i64(reply, "next", 0);
  for (struct array_reader r = array_at(reply, "applications");
       s->n_applications < ATTEMPT_FURTHER_APPLICATIONS && array_next_str(&r, &name);)
    s->applications[s->n_applications++] = call_tally_application(s->calls->tally, name);
  struct attempt_batch batch = {
      .now_us = remote_us + s->offset_us, .has_more = doc_has(reply, "more"), .is_cut = doc_has(reply, "cut")};
  batch.ended = read_attempts(a, s, reply, "ended", &batch.n_ended);
  batch.running = read_attempts(a, s, reply, "running", &batch.n_running);
  pools_examine(&s->pools, &batch, s->calls->tally);
  if (!attempt_order_add(s->calls->order, s->attempts, &batch))
    add_unobserved(s, s->replied_us, now_us, "reported some attempts too late to tell whether they were retried.");
  s->replied_us = batch.now_us;
  if (batch.has_more) return 0;
  s->tried_us = sent_us;
  for (const struct call_attempt *x = batch.running; x && x < batch.running + batch.n_running; x++)
    if (x->end_us - x->start_us >= LONG_WAIT_US - FETCH_MS * 1000L) // A long list takes long to make.
      return BSON_MIN(LONG_WAIT_FETCH_MS + (int64_t)batch.n_running / 100, FETCH_MS);
  return FETCH_MS;
}

// A router that is not in the URI is reached through the observing one, because its address may be valid only inside the
// cluster's network.
[[nodiscard]] static bool fetch(struct operation *op, const struct source *s, const bson_t **reply, struct error *err) {
  struct calls *c = s->calls;
  bson_t *body = ARENA_BCON(op->arena, "_shardletAttempts", BCON_INT32(1), "log", BCON_INT64(s->log), "next",
                            BCON_INT64(s->next), "names", BCON_INT32((int32_t)s->n_applications));
  struct remote_command command = {.db = "admin", .body = body, .timeout_ms = REPLY_MS};
  if (!c->feed->plain) BSON_APPEND_UTF8(body, "of", s->id);
  bool ok = c->feed->plain ? c->reader.call(op, c->reader.ctx, s->id, false, &command, reply, err)
                           : connections_call(op, &c->fetcher.connections, s->address ? s->address : c->feed->host,
                                              &command, reply, err);
  return ok && (doc_i64(*reply, "format", 0) == ATTEMPT_FORMAT ||
                error_set(err, ERR_ProtocolError, "%s has another version", s->name));
}

// Returns the pause before the next fetch.
static int64_t poll_source(struct operation *op, struct source *s) {
  const struct daemon_state *d = map_gets(s->calls->feed->evidence->by_id, s->id);
  int64_t sent_us = clock_mono_us();
  const bson_t *reply = NULL;
  struct error err;
  s->name = d->name;
  if (fetch(op, s, &reply, &err)) {
    s->refusal = 0;
    s->has_ended = false;
    return take_reply(op->arena, s, reply, sent_us);
  }
  if (op->killed) return 0;
  s->tried_us = clock_mono_us();
  s->refusal = reply && !error_is_of_cluster(err.code) ? err.code : 0;
  if (d->removed && !s->has_ended) end_source(op->arena, s, s->tried_us);
  s->has_ended |= d->removed;
  if (s->refusal || s->has_ended) return REFUSED_MS;
  return s->tried_us - s->replied_us < HURRY_US ? RECONNECT_MS : FETCH_MS;
}

static void follow_source(struct operation *op, void *source) {
  struct source *s = source;
  while (op_sleep(op, poll_source(op, s), NULL)) arena_reset(op->arena);
  s->calls->n_running--;
}

static void start_fiber(struct calls *c, struct loop *l, void (*fn)(struct operation *op, void *arg), void *arg) {
  c->n_running++;
  struct operation *op = operation_start(l, "watchCalls", fn, arg);
  ARENA_PUSH(c->arena, c->fibers, c->n_fibers, c->capacity, op);
}

static void add_new_sources(struct calls *c, struct loop *l) {
  const struct evidence *e = c->feed->evidence;
  for (size_t i = 0; i < e->n; i++) {
    const struct daemon_state *d = e->daemons[i];
    if (d->is_router != !c->feed->plain || d->removed || d->arbiter || map_gets(c->by_id, d->id)) continue;
    struct source *s = arena_alloc(c->arena, sizeof *s);
    *s = (struct source){c,
                         d->id,
                         d->name,
                         map_gets(c->addresses, d->id),
                         map_count(c->by_id),
                         attempt_order_add_source(c->order),
                         .replied_us = c->tally->start_us,
                         .next_source = c->sources};
    (void)map_puts(c->by_id, d->id, c->sources = s);
    start_fiber(c, l, follow_source, s);
  }
}

// The cluster knows a router by its own name, which can differ from its address in the URI.
static void identify_router(struct operation *op, size_t i, void *calls) {
  struct calls *c = calls;
  const char *host = c->feed->uri.hosts[i];
  struct remote_command command = {
      .db = "admin", .body = doc_of_int32(op->arena, "_shardletAttempts", 1), .timeout_ms = REQUEST_LIST_REPLY_MS};
  const bson_t *reply;
  struct error ignored;
  if (connections_call(op, &c->fetcher.connections, host, &command, &reply, &ignored))
    (void)map_puts(c->addresses, doc_str(reply, "router", ""), arena_strdup(c->arena, host));
}

// --- the background work for all daemons ---

static void add_stories(struct calls *c, const bson_t *list) {
  bson_t request;
  for (struct array_reader r = array_at(list, "requests"); array_next_doc(&r, &request);) {
    const struct source *s = c->sources;
    const char *opid = strchr(doc_str(&request, "id", ""), ':');
    while (s && strcmp(s->name, doc_str(&request, "server", "")) != 0) s = s->next_source;
    if (s && opid)
      call_stories_add(c->stories, s->number << ID_SHIFT | strtoull(opid + 1, NULL, 10), &request, !c->feed->plain);
  }
}

static void follow_stories(struct operation *op, void *calls) {
  struct calls *c = calls;
  for (; op_sleep(op, STORIES_MS, NULL); arena_reset(op->arena)) add_stories(c, request_list_fetch(op, &c->reader));
  c->n_running--;
}

static const struct daemon_state *primary_of(const struct evidence *e) {
  for (size_t i = 0; i < e->n; i++)
    if (evidence_starts_set(e, i)) return evidence_primary(e, e->daemons[i]->set);
  return NULL;
}

// A handover can pass between two probes, but a driver may need much longer to find the new primary. A probe shows the loss
// late, so the gap is longer than the time without a primary.
static void follow_cluster(struct operation *op, void *calls) {
  struct calls *c = calls;
  const struct daemon_state *primary = primary_of(c->feed->evidence);
  for (int64_t since_us = clock_mono_us(); op_sleep(op, FETCH_MS, NULL) && !op->killed; since_us = clock_mono_us()) {
    const struct daemon_state *former = primary;
    add_new_sources(c, op->loop);
    primary = primary_of(c->feed->evidence);
    if (former) since_us -= PROBE_MS * 1000L;
    if (c->feed->plain && (!primary || primary != former))
      call_tally_gap(
          c->tally, since_us, clock_mono_us(),
          "The replica set lost its primary, so calls that gave up while looking for the next one are missing.");
  }
  c->n_running--;
}

// --- the beginning and the end ---

// The operation must outlive the other fibers even if it was killed.
static void pause_briefly(struct operation *op) {
  int32_t killed = op->killed;
  op->killed = 0;
  (void)op_sleep(op, PROBE_POLL_MS, NULL);
  if (killed) op->killed = killed;
}

// A daemon that stays ahead of its reader must not keep the run from ending.
static void await_fetches(struct operation *op, const struct calls *c) {
  int64_t since_us = clock_mono_us();
  for (const struct source *s = c->sources; s; s = s->next_source)
    while (s->tried_us < since_us && clock_mono_us() - since_us < 2000L * REPLY_MS) pause_briefly(op);
}

struct calls *calls_start(struct operation *op, struct feed *f) {
  struct arena *a = f->arena;
  struct calls *c = arena_alloc(a, sizeof *c);
  *c = (struct calls){a, f, .stories = call_stories_new(a), .by_id = map_in_arena(a), .addresses = map_in_arena(a)};
  c->reader = request_reader_of(&c->fetcher, f);
  c->reader.cursors = evidence_new_map(f->evidence);
  c->tally = call_tally_new(a, clock_wall_ms(), clock_mono_us());
  c->joiner = call_joiner_new(a, call_tally_add, c->tally);
  c->order = attempt_order_new(a, c->joiner);
  if (!f->plain) op_parallel(op, f->uri.n_hosts, identify_router, c);
  add_new_sources(c, op->loop);
  await_fetches(op, c);
  c->has_started = true;
  start_fiber(c, op->loop, follow_stories, c);
  start_fiber(c, op->loop, follow_cluster, c);
  return c;
}

void calls_stop(struct operation *op, struct calls *c, struct call_span active) {
  int64_t end_us = clock_mono_us();
  await_fetches(op, c);
  for (size_t i = 0; i < c->n_fibers; i++) operation_kill(c->fibers[i], ERR_Interrupted);
  while (c->n_running) pause_briefly(op);
  connections_close(&c->fetcher.connections);
  for (struct source *s = c->sources; s; s = s->next_source)
    if (s->replied_us < end_us && !s->has_ended) end_source(op->arena, s, end_us);
  attempt_order_finish(c->order);
  call_joiner_finish(c->joiner);
  call_tally_finish(c->tally, c->tally->start_ms + (end_us - c->tally->start_us) / 1000, active);
}

struct call_results calls_measure(struct arena *a, const struct calls *c, const struct call_span *spans, size_t n) {
  return call_tally_measure(a, c->tally, c->stories, spans, n);
}

struct call_series calls_series(struct arena *a, const struct calls *c, size_t application, size_t max_points) {
  return call_tally_series(a, c->tally, application, max_points);
}
