#include "deploy/cli/watch/plain_set.h"

#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc_array.h"
#include "common/net/server/advertised.h"
#include "common/tools/observer/launcher_feed.h"
#include "common/tools/observer/member_list.h"
#include "deploy/cli/watch/connections.h"

enum {
  SEED_MS = 5000,
  PROBE_PAUSE_MS = 200, // limits the time in which the writer finds a new primary
  LIST_MS = 100,
  LAUNCHER_PAUSE_MS = 200,
  HASTY_REPLY_MS = 700,
  PATIENT_REPLY_MS = 5000,
};

struct plain_set {
  struct connections connections;
  struct connections probes; // separate, because a probe must notice if a member has closed its connection
  struct observer observer;
  struct member_list members;
  struct published_event mode;
  struct launcher_feed launcher;
  bool skips_launcher;
  const char *name;
  // A host of the URI, and its name in the configuration. They differ if a container's port is mapped, for example.
  const char *seed, *seed_id;
  const bson_t *hello;   // of the seed
  struct map *addresses; // by configured host
  struct operation *op;  // NULL after the end
  void (*on_event)(void *ctx, const bson_t *event);
  void *event_ctx;
};

const char *plain_set_name(const struct plain_set *s) {
  return s->name;
}

struct observer *plain_set_observer(struct plain_set *s) {
  return &s->observer;
}

static const char *list_hosts(struct arena *a, const struct plain_set *s, bool advertised) {
  const char *hosts = NULL;
  for (const struct member_watch *m = s->members.first; m; m = m->next) {
    const char *host = advertised ? advertised_address(a, s->hello, m->host) : m->host;
    if (m->wanted) hosts = arena_printf(a, "%s%s%s", host, hosts ? "," : "", hosts ? hosts : "");
  }
  return hosts ? hosts : s->seed_id;
}

const char *plain_set_hosts(struct arena *a, const struct plain_set *s) {
  return list_hosts(a, s, true);
}

const char *plain_set_address(const struct plain_set *s, const char *host) {
  struct arena *a = s->connections.arena;
  if (!strcmp(host, s->seed_id)) return s->seed;
  if (!map_gets(s->addresses, host))
    map_puts(s->addresses, host, arena_strdup(a, advertised_address(a, s->hello, host)));
  return map_gets(s->addresses, host);
}

// Returns the reply, or NULL after an error.
[[nodiscard]] static const bson_t *ask(struct operation *op, struct plain_set *s, const char *address, const char *name,
                                       int64_t timeout_ms, struct error *err) {
  struct remote_command command = {.db = "admin", .body = probe_command(op->arena, name), .timeout_ms = timeout_ms};
  const bson_t *reply;
  return connections_call(op, &s->connections, address, &command, &reply, err) ? reply : NULL;
}

// --- the observation ---

[[nodiscard]] static bool call_member(struct operation *op, void *set, const char *id, bool is_router,
                                      const struct remote_command *command, const bson_t **reply, struct error *err) {
  struct plain_set *s = set;
  struct error ignored;
  const char *address = plain_set_address(s, id);
  if (connections_call(op, command->probe ? &s->probes : &s->connections, address, command, reply, err)) return true;
  if (err->code != ERR_AuthenticationFailed || !doc_has(command->body, "replSetGetStatus")) return false;
  // A member without data has no users either. hello needs no login, and it shows that the configuration is missing.
  const bson_t *hello = ask(op, s, address, "hello", command->timeout_ms, &ignored);
  if (!hello || !doc_bool(hello, "isreplicaset", false)) return false;
  bson_t *status = ARENA_BCON(op->arena, "ok", BCON_DOUBLE(0), "code", BCON_INT32(ERR_NotYetInitialized));
  *reply = status;
  return error_set(err, ERR_NotYetInitialized, "%s has no replica set configuration", id);
}

static void forward_event(void *set, const char *type, const bson_t *fields) {
  const struct plain_set *s = set;
  bson_t *event = BCON_NEW("type", BCON_UTF8(type), "at", BCON_INT64(clock_wall_ms()));
  (void)bson_concat(event, fields);
  s->on_event(s->event_ctx, event);
  bson_destroy(event);
}

void plain_set_forward_events(struct plain_set *s, void (*on_event)(void *ctx, const bson_t *event), void *ctx) {
  s->on_event = on_event;
  s->event_ctx = ctx;
  s->observer.publish = forward_event;
}

void plain_set_skip_launcher(struct plain_set *s) {
  s->skips_launcher = true;
  s->observer.evidence->lacks_launcher = false;
}

static void update_members(struct arena *a, struct plain_set *s, const char *hosts) {
  bson_t *sets = ARENA_BCON(a, BCON_UTF8(s->name), BCON_UTF8(arena_printf(a, "%s/%s", s->name, hosts)));
  member_list_update(a, &s->members, sets);
  if (member_list_is_published(&s->members)) member_list_publish(a, &s->members);
}

// Returns the members that may reply. They are copied, because the list can change during a call.
static const bson_t *replying_hosts(struct arena *a, const struct plain_set *s) {
  bson_t *doc = arena_bson(a);
  struct bson_array hosts = BSON_ARRAY_BEGIN(doc, "hosts");
  for (const struct member_watch *m = s->members.first; m; m = m->next)
    if (m->wanted && (m->replies || !m->role)) bson_array_add_str(&hosts, plain_set_address(s, m->host));
  bson_array_end(doc, &hosts);
  return doc;
}

static void publish_launcher(struct plain_set *s, const bson_t *reply, int64_t sent_us) {
  if (!s->skips_launcher) launcher_feed_publish(&s->launcher, &s->observer, reply, sent_us);
}

[[nodiscard]] static bool members_round(struct operation *op, void *set, bool *more, struct error *err) {
  struct plain_set *s = set;
  const char *host;
  update_members(op->arena, s, list_hosts(op->arena, s, false));
  // If no member can pass on the launcher's status, its last version must not hide the failures of the probes.
  struct array_reader hosts = array_at(replying_hosts(op->arena, s), "hosts");
  if (!array_next_str(&hosts, &host)) publish_launcher(s, NULL, clock_mono_us());
  observer_publish_claims(&s->observer);
  return op_sleep(op, LIST_MS, err);
}

// Returns the reply of a member that has a launcher, or else of any member, or NULL.
static const bson_t *read_environment(struct operation *op, struct plain_set *s, int64_t timeout_ms) {
  const bson_t *best = NULL;
  const char *host;
  struct error ignored;
  bson_t *body = probe_command(op->arena, "_shardletEnvironment");
  history_append_request(&s->launcher.cursor, body);
  struct remote_command command = {.db = "admin", .body = body, .timeout_ms = timeout_ms};
  for (struct array_reader r = array_at(replying_hosts(op->arena, s), "hosts"); array_next_str(&r, &host);) {
    const bson_t *reply;
    if (connections_call(op, &s->connections, host, &command, &reply, &ignored)) best = reply;
    if (best && (s->skips_launcher || doc_has(best, "daemons"))) break;
  }
  return best;
}

// The first attempt is short, because a member that was just paused would hold back the news of that pause.
[[nodiscard]] static bool launcher_round(struct operation *op, void *set, bool *more, struct error *err) {
  struct plain_set *s = set;
  int64_t sent_us = clock_mono_us();
  const bson_t *reply = read_environment(op, s, HASTY_REPLY_MS);
  if (!reply) reply = read_environment(op, s, PATIENT_REPLY_MS);
  if (!op_check(op, err)) return false;
  bson_t *mode = arena_bson(op->arena);
  if (reply) BSON_APPEND_BOOL(mode, "realistic", doc_bool(reply, "realistic", false));
  if (reply) observer_publish(&s->observer, "observer", mode, &s->mode);
  publish_launcher(s, reply && doc_has(reply, "daemons") ? reply : NULL, sent_us);
  return op_sleep(op, LAUNCHER_PAUSE_MS, err);
}

static void follow(struct operation *op, size_t branch, void *set) {
  struct error ignored;
  // The rounds fail only if the operation is killed, which is how they are stopped.
  (void)op_in_batches(op, branch ? launcher_round : members_round, set, &ignored);
}

static void run(struct operation *op, void *set) {
  struct plain_set *s = set;
  op_parallel(op, 2, follow, s);
  member_list_close(op, &s->members);
  connections_close(&s->connections);
  connections_close(&s->probes);
  s->op = NULL;
}

void plain_set_close(struct operation *op, struct plain_set *s) {
  operation_kill(s->op, ERR_Interrupted);
  while (s->op) {
    op->killed = 0;
    (void)op_sleep(op, PROBE_POLL_MS, NULL);
  }
}

// --- the search for a member ---

struct seed_search {
  struct plain_set *set;
  bool accepts_shard, found_router;
  const bson_t *config; // of the seed
  struct error failure; // of a member that cannot serve as the seed; its code is 0 if there is none
};

static void examine_member(struct operation *op, struct seed_search *x, const char *host, const bson_t *hello) {
  struct plain_set *s = x->set;
  struct arena *a = s->connections.arena;
  struct error err;
  bson_t config;
  const bson_t *faults = ask(op, s, host, "_shardletFaults", SEED_MS, &err);
  const bson_t *reply = faults ? ask(op, s, host, "replSetGetConfig", SEED_MS, &err) : NULL;
  if (!reply && explain_login_error(s->connections.uri, host, &err))
    (void)error_set(&x->failure, err.code, "%s", err.message);
  if (!reply || !doc_doc(reply, "config", &config) || doc_bool(&config, "configsvr", false) || x->config) return;
  bool is_sharded = cluster_id_read(faults).state == CLUSTER_KNOWN;
  if (is_sharded && !x->accepts_shard) return;
  x->config = doc_copy(a, &config);
  s->name = doc_str(x->config, "_id", "");
  s->seed = host;
  s->hello = doc_copy(a, hello);
  s->seed_id = doc_str(s->hello, "me", host);
  if (!is_sharded) op_end_siblings(op); // Otherwise another host may be a router.
}

// A router with --replSet replies to hello like a member, but only routers have the command isdbgrid.
static void examine_host(struct operation *op, size_t i, void *search) {
  struct seed_search *x = search;
  const char *host = x->set->connections.uri->hosts[i];
  struct error err;
  const bson_t *hello = ask(op, x->set, host, "hello", SEED_MS, &err);
  if (!hello && error_is_network(err.code)) return;
  if (hello && !doc_bool(hello, "isreplicaset", false) &&
      !uri_check_hello(x->set->connections.uri, host, hello, &x->failure))
    return;
  if (ask(op, x->set, host, "isdbgrid", SEED_MS, &err)) {
    x->found_router = true;
    op_end_siblings(op);
    return;
  }
  if (!hello || err.code != ERR_CommandNotFound) return;
  if (doc_has(hello, "setName"))
    examine_member(op, x, host, hello);
  else if (doc_bool(hello, "isreplicaset", false) && !x->failure.code)
    (void)error_set(&x->failure, ERR_NotYetInitialized,
                    "%s has no replica set configuration. It needs rs.initiate(), or rs.add() on its primary.", host);
}

static const char *configured_hosts(struct arena *a, const bson_t *config) {
  const char *hosts = "";
  bson_t row;
  for (struct array_reader r = array_at(config, "members"); array_next_doc(&r, &row);)
    hosts = arena_printf(a, "%s%s%s", hosts, *hosts ? "," : "", doc_str(&row, "host", ""));
  return hosts;
}

static void start(struct operation *op, struct plain_set *s, struct evidence *p, const char *hosts) {
  static const uint64_t only_keyframe = 1;
  s->observer = (struct observer){.loop = op->loop,
                                  .evidence = p,
                                  .keyframe = &only_keyframe,
                                  .own_id = "",
                                  .ctx = s,
                                  .call = call_member,
                                  .has_login = s->connections.uri->user != NULL};
  s->members = (struct member_list){.observer = &s->observer, .pause_ms = PROBE_PAUSE_MS};
  s->addresses = evidence_new_map(p);
  evidence_await(p, true);
  p->lacks_routers = false;
  update_members(op->arena, s, hosts);
  s->op = operation_start(op->loop, "observe", run, s);
}

struct plain_set *plain_set_open_known(struct operation *op, const struct uri *uri, const char *name, const char *hosts,
                                       struct evidence *p) {
  struct plain_set *s = arena_zalloc(p->arena, sizeof *s);
  s->connections = s->probes = (struct connections){.arena = p->arena, .uri = uri};
  s->name = arena_strdup(p->arena, name);
  s->seed = s->seed_id = arena_strndup(p->arena, hosts, strcspn(hosts, ","));
  s->hello = arena_bson(p->arena);
  start(op, s, p, hosts);
  return s;
}

bool plain_set_open(struct operation *op, const struct uri *uri, bool accepts_shard, struct evidence *p,
                    struct plain_set **set, struct error *err) {
  struct plain_set *s = arena_zalloc(p->arena, sizeof *s);
  struct seed_search x = {.set = s, .accepts_shard = accepts_shard};
  s->connections = s->probes = (struct connections){.arena = p->arena, .uri = uri};
  op_parallel(op, uri->n_hosts, examine_host, &x);
  *set = x.config && !x.found_router ? s : NULL;
  if (*set) {
    start(op, s, p, configured_hosts(op->arena, x.config));
    return true;
  }
  connections_close(&s->connections);
  return x.found_router || !x.failure.code || error_set(err, x.failure.code, "%s", x.failure.message);
}
