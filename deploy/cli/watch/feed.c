#include "deploy/cli/watch/feed.h"

#include <signal.h>
#include <string.h>

#include "common/base/clock.h"
#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/net/remote/control.h"
#include "common/service/faults/daemon_names.h"
#include "deploy/cli/locate.h"
#include "deploy/cli/watch/connections.h"
#include "deploy/cli/watch/health.h"

enum {
  FIRST_REPLY_MS = 5000,
  HURRIED_REPLY_MS = 500,
  OPEN_MS = 30000,
  TRIAL_MS = 8000,
  CONFIRMING_POLLS = 4,
  SEARCH_PAUSE_MS = 10000,
  MAX_ROUND_TRIP_MS = 100, // of a reply that is used to compare the clocks
};

struct run {
  struct feed *feed;
  void (*body)(struct operation *op, void *ctx);
};

static void run_body(struct operation *op, void *arg) {
  const struct run *run = arg;
  run->body(op, run->feed->ctx);
  if (run->feed->plain) plain_set_close(op, run->feed->plain);
  remotes_close(run->feed->remotes);
  loop_stop(op->loop);
}

// A shard must not pass for its whole cluster, unless the user has named it. The compose file lists only routers.
bool feed_locate(struct feed *f, const struct command_line *line, struct error *err) {
  f->accepts_plain = !locate_config_servers(line, &(struct uri){0}) || !locate_bypasses_launcher(line);
  f->accepts_shard = options_has(line->options, "uri");
  return locate_routers(line, &f->uri, err);
}

void feed_init(struct feed *f, struct loop *l) {
  f->remotes = control_remotes(l);
  f->evidence = evidence_new(f->arena);
}

void feed_run(struct feed *f, void (*body)(struct operation *op, void *ctx)) {
  struct run run = {f, body};
  log_set_verbosity(LOG_FATAL);
  (void)signal(SIGPIPE, SIG_IGN);
  struct loop *loop = loop_new();
  loop_secure(loop, f->uri.security);
  feed_init(f, loop);
  (void)operation_start(loop, "watch", run_body, &run);
  loop_run(loop);
  loop_free(loop);
}

// --- events ---

static void take_event(struct feed *f, const uint8_t *json, size_t len) {
  bson_t *event = len ? bson_new_from_json(json, (ssize_t)len, NULL) : NULL;
  if (!event) return;
  const char *type = doc_str(event, "type", "");
  if (!f->reads_launcher || (strcmp(type, "launcher") != 0 && strcmp(type, "process") != 0))
    evidence_add(f->evidence, type, event);
  if (f->on_event) f->on_event(f->ctx, event);
  bson_destroy(event);
}

// `sent_ms` is the wall time of the request. The clocks count as equal if the router's time lies within the round trip.
static void compare_clocks(struct feed *f, const bson_t *reply, int64_t sent_ms) {
  int64_t now_ms = clock_wall_ms(), remote_ms = doc_i64(reply, "now", now_ms);
  if (remote_ms >= sent_ms && remote_ms <= now_ms)
    f->evidence->clock_offset_ms = 0;
  else if (now_ms - sent_ms <= MAX_ROUND_TRIP_MS)
    f->evidence->clock_offset_ms = (sent_ms + now_ms) / 2 - remote_ms;
}

static void take_reply(struct feed *f, const bson_t *reply, int64_t sent_ms) {
  bson_value_t events;
  compare_clocks(f, reply, sent_ms);
  f->started = doc_i64(reply, "started", 0);
  f->next = doc_i64(reply, "next", 0);
  if (!doc_value(reply, "events", &events) || events.value_type != BSON_TYPE_BINARY) return;
  const uint8_t *line = events.value.v_binary.data, *end = line + events.value.v_binary.data_len;
  while (line < end) {
    const uint8_t *newline = memchr(line, '\n', (size_t)(end - line));
    if (!newline) return;
    take_event(f, line, (size_t)(newline - line));
    line = newline + 1;
  }
}

bool feed_poll(struct operation *op, struct feed *f, struct error *err) {
  if (f->plain) return true;
  bson_t *body = ARENA_BCON(op->arena, "shardletWatch", BCON_INT32(1), "started", BCON_INT64(f->started), "next",
                            BCON_INT64(f->next));
  struct remote_command command = {.db = "admin", .body = body, .timeout_ms = FEED_REPLY_MS};
  const bson_t *reply;
  int64_t sent_ms = clock_wall_ms();
  if (!call_with_login(op, f->remotes, &f->uri, f->host, &command, &reply, err)) {
    f->connected = false;
    return false;
  }
  take_reply(f, reply, sent_ms);
  return true;
}

// --- choosing a router ---

[[nodiscard]] static bool explain(const struct feed *f, const char *host, struct error *err) {
  struct error cause = *err;
  if (explain_login_error(&f->uri, host, err)) return false;
  switch (cause.code) {
  case ERR_CommandNotFound:
    return error_set(err, cause.code,
                     "%s is not a shardlet router or a member of a plain replica set, or its version is too old.",
                     host);
  case ERR_NetworkTimeout: return error_set(err, cause.code, "%s does not respond.", host);
  default: return error_set(err, cause.code, "Cannot use the router or member %s: %s", host, cause.message);
  }
}

// `expected` is the id of a router that the cluster has named, or NULL for a host of the URI. Outside the cluster's
// network, the address of such a router can belong to another cluster.
[[nodiscard]] static bool try_router(struct operation *op, struct feed *f, const char *host, const char *expected,
                                     struct error *err) {
  bson_t *body = doc_of_int32(op->arena, "shardletWatch", 1);
  struct remote_command command = {.db = "admin", .body = body, .timeout_ms = f->host ? FEED_REPLY_MS : FIRST_REPLY_MS};
  if (f->hurries) command.timeout_ms = HURRIED_REPLY_MS;
  const bson_t *reply;
  // An idle connection can lead to a daemon that has taken the router's former address.
  remotes_forget(f->remotes, host);
  if (!expected && !uri_check_set(op, f->remotes, &f->uri, host, command.timeout_ms, err)) return explain(f, host, err);
  if (f->uri.user && !log_in_promptly(op, f->remotes, &f->uri, host, err)) return explain(f, host, err);
  int64_t sent_ms = clock_wall_ms();
  if (!remote_call(op, f->remotes, host, &command, &reply, err)) return explain(f, host, err);
  const char *router = doc_str(reply, "router", "");
  if (expected && strcmp(router, expected) != 0)
    return error_set(err, ERR_HostNotFound, "%s is not the router %s.", host, expected);
  if (!f->host) f->since_ms = doc_i64(reply, "now", 0);
  f->host = host;
  f->router = arena_strdup(f->arena, router);
  f->connected = true;
  bool lacked_launcher = f->evidence->lacks_launcher;
  evidence_await(f->evidence, f->reads_launcher || doc_bool(reply, "launcher", false));
  if (f->reads_launcher) f->evidence->lacks_launcher = lacked_launcher;
  take_reply(f, reply, sent_ms);
  return true;
}

// The cluster knows a router of the observer's machine by a loopback address, which is valid only on that machine.
const char *feed_address(const struct feed *f, const struct daemon_state *router) {
  return is_loopback_host(f->host) ? router->host : router->id;
}

bool feed_connect(struct operation *op, struct feed *f, struct error *err) {
  const char *failures = "";
  for (size_t i = 0; i < f->uri.n_hosts; i++) {
    if (f->host && !strcmp(f->uri.hosts[i], f->host)) continue;
    if (try_router(op, f, f->uri.hosts[i], NULL, err)) return true;
    if (!f->host && (err->code == ERR_AuthenticationFailed || err->code == ERR_Unauthorized)) return false;
    failures = arena_printf(op->arena, "%s%s%s", failures, *failures ? "\n" : "", err->message);
  }
  if (!f->host) return error_set(err, err->code, "%s", failures);
  for (size_t i = 0; i < f->evidence->n; i++) {
    const struct daemon_state *d = f->evidence->daemons[i];
    if (d->is_router && strcmp(d->id, f->router) != 0 && try_router(op, f, feed_address(f, d), d->id, err)) return true;
  }
  return try_router(op, f, f->host, NULL, err);
}

bool feed_complete(struct operation *op, struct feed *f, struct error *err) {
  int64_t until = loop_now_ms(op->loop) + OPEN_MS;
  while (!evidence_is_complete(f->evidence)) {
    if (loop_now_ms(op->loop) > until)
      return error_set(err, ERR_ExceededTimeLimit, "%s did not describe the cluster in time.",
                       f->plain ? "The members" : f->host);
    if (!op_sleep(op, FEED_POLL_MS, err)) return false;
    if (!feed_poll(op, f, err) && !feed_connect(op, f, err)) return false;
  }
  return true;
}

bool feed_open(struct operation *op, struct feed *f, struct error *err) {
  if (f->accepts_plain && !plain_set_open(op, &f->uri, f->accepts_shard, f->evidence, &f->plain, err)) return false;
  f->connected = f->plain != NULL;
  if (f->plain && f->reads_launcher) plain_set_skip_launcher(f->plain);
  if (f->plain && f->on_event) plain_set_forward_events(f->plain, f->on_event, f->ctx);
  return (f->connected || feed_connect(op, f, err)) && feed_complete(op, f, err);
}

// --- finding a better router ---

// A blind observer knows nothing about the others. A router that only the observer cannot reach may still serve.
static bool may_be_better(const struct evidence *p, const struct daemon_state *router) {
  if (router == p->observer) return false;
  return evidence_is_blind(p) || is_probe_failure(router->state) ||
         router_handicap(p, router) < router_handicap(p, p->observer);
}

typedef bool evidence_comparison(const struct evidence *trial, const struct evidence *current);

static bool has_lower_handicap(const struct evidence *trial, const struct evidence *current) {
  return router_handicap(trial, trial->observer) < router_handicap(current, current->observer);
}

static size_t count_primaries(const struct evidence *p) {
  size_t n = 0;
  for (size_t i = 0; i < p->n; i++) n += evidence_starts_set(p, i) && evidence_primary(p, p->daemons[i]->set);
  return n;
}

static bool has_more_primaries(const struct evidence *trial, const struct evidence *current) {
  return count_primaries(trial) > count_primaries(current);
}

// Only the router's own picture shows the faults of its network. It must stay better for a round of probes, because
// two routers do not notice a change at the same time.
static bool change_if_better(struct operation *op, struct feed *f, const char *host, const char *expected,
                             evidence_comparison *is_better) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  struct feed trial = {.arena = a, .uri = f->uri, .host = f->host, .hurries = f->hurries};
  struct error ignored;
  int64_t until = loop_now_ms(op->loop) + TRIAL_MS;
  feed_init(&trial, op->loop);
  if (!strcmp(host, f->host) || !try_router(op, &trial, host, expected, &ignored)) return false;
  for (int polls = 0; polls < CONFIRMING_POLLS;) {
    if (loop_now_ms(op->loop) > until || !op_sleep(op, FEED_POLL_MS, &ignored)) return false;
    if (!feed_poll(op, &trial, &ignored) || !feed_poll(op, f, &ignored)) return false;
    if (!evidence_is_complete(trial.evidence)) continue;
    if (!is_better(trial.evidence, f->evidence)) return false;
    polls++;
  }
  return try_router(op, f, host, expected, &ignored);
}

static bool is_in_uri(const struct feed *f, const char *host) {
  for (size_t i = 0; i < f->uri.n_hosts; i++)
    if (!strcmp(f->uri.hosts[i], host)) return true;
  return false;
}

static bool search(struct operation *op, struct feed *f) {
  for (size_t i = 0; i < f->uri.n_hosts; i++)
    if (change_if_better(op, f, f->uri.hosts[i], NULL, has_lower_handicap)) return true;
  for (size_t i = 0; i < f->evidence->n; i++) {
    const struct daemon_state *d = f->evidence->daemons[i];
    if (!d->is_router || !may_be_better(f->evidence, d) || is_in_uri(f, feed_address(f, d))) continue;
    if (change_if_better(op, f, feed_address(f, d), d->id, has_lower_handicap)) return true;
  }
  return false;
}

bool feed_improve(struct operation *op, struct feed *f) {
  const struct evidence *p = f->evidence;
  if (f->plain) return false;
  size_t handicap = router_handicap(p, p->observer);
  size_t candidates = evidence_is_blind(p) || observer_minority_set(p); // such a picture may lack routers of the URI
  for (size_t i = 0; handicap && i < p->n; i++)
    candidates += p->daemons[i]->is_router && may_be_better(p, p->daemons[i]);
  bool is_repeated = handicap == f->search.handicap && candidates == f->search.candidates;
  f->search.handicap = handicap;
  f->search.candidates = candidates;
  if (!candidates || (is_repeated && (f->hurries || loop_now_ms(op->loop) < f->search.next_ms))) return false;
  bool found = search(op, f);
  f->search.next_ms = found || f->hurries ? 0 : loop_now_ms(op->loop) + SEARCH_PAUSE_MS;
  return found;
}

bool feed_find_primaries(struct operation *op, struct feed *f) {
  for (size_t i = 0; i < f->uri.n_hosts; i++)
    if (change_if_better(op, f, f->uri.hosts[i], NULL, has_more_primaries)) return true;
  return false;
}
