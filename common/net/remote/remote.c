// Commands to other daemons: pools of connections, one command at a time on each.
#include "common/net/remote/remote.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/clock.h"
#include "common/base/tunables.h"
#include "common/base/version.h"
#include "common/bson/doc.h"
#include "common/net/loop/event_time.h"
#include "common/net/loop/loop_internal.h"
#include "common/net/loop/trace_notices.h"
#include "common/net/remote/application.h"
#include "common/net/remote/control.h"
#include "common/net/remote/cursor_owner.h"
#include "common/net/remote/distance.h"
#include "common/net/remote/frozen.h"
#include "common/net/remote/launcher_proof.h"
#include "common/net/remote/links.h"
#include "common/net/remote/pool.h"
#include "common/net/remote/provenance.h"
#include "common/net/remote/old_peers.h"
#include "common/net/remote/remote_internal.h"
#include "proto/reply.h"

static void free_remotes(void *arg) {
  struct remotes *r = arg;
  map_free(r->pools, pool_free);
  map_free(r->probes, pool_free);
  buf_free(&r->out);
  arena_free(r->arena);
  free(r);
}

static bool answers_probe(struct operation *op, struct remotes *r, const char *host) {
  enum { PROBE_MS = 2000 };
  bson_t *ping = arena_bson(op->arena);
  struct remote_command cmd = {.db = "admin", .body = ping, .timeout_ms = PROBE_MS, .probe = true};
  const bson_t *reply;
  struct error ignored;
  BSON_APPEND_INT32(ping, "ping", 1);
  return remote_call(op, r, host, &cmd, &reply, &ignored) || reply;
}

struct remotes *remotes_new(struct loop *l, const char *app_name) {
  struct remotes *r = object_new(sizeof *r);
  r->loop = l;
  r->arena = arena_new();
  r->app_name = arena_strdup(r->arena, app_name);
  r->pools = map_new();
  r->probes = map_new();
  r->answers_probe = answers_probe;
  loop_at_free(l, free_remotes, r);
  return r;
}

struct remotes *application_remotes_new(struct loop *l, const char *app_name) {
  struct remotes *r = remotes_new(l, app_name);
  r->is_application = true;
  return r;
}

struct remotes *control_remotes(struct loop *l) {
  if (!l->control) l->control = remotes_new(l, CONTROL_APPLICATION);
  return l->control;
}

static bool close_pool(void *ctx, const void *key, size_t len, void *value) {
  pool_close_idle(value);
  pool_fail_busy(value, POOL_ALL, ERR_InterruptedAtShutdown, "interrupted at shutdown");
  return true;
}

void remotes_close(struct remotes *r) {
  if (r->closed) return;
  r->closed = true;
  remotes_set_gossip(r, NULL, NULL, NULL); // a call that resumes later can outlive the context of the hooks
  if (r->close_streams) r->close_streams(r);
  map_each(r->pools, close_pool, NULL);
  map_each(r->probes, close_pool, NULL);
}

void remotes_forget(struct remotes *r, const char *host) {
  struct pool *p = map_gets(r->pools, host), *probes = map_gets(r->probes, host);
  if (p) pool_close_idle(p);
  if (probes) pool_close_idle(probes);
}

void remotes_interrupt(struct remotes *r, const char *host, bool all) {
  static const char why[] = "the other side stopped answering";
  struct pool *p = map_gets(r->pools, host), *probes = map_gets(r->probes, host);
  enum pool_victims victims = all ? POOL_IMPATIENT : POOL_MOVABLE;
  if (p) pool_fail_busy(p, victims, ERR_HostUnreachable, why);
  if (probes) pool_fail_busy(probes, victims, ERR_HostUnreachable, why);
}

size_t remotes_waiting(const struct remotes *r, const char *host) {
  const struct pool *p = map_gets(r->pools, host);
  return p ? pool_busy(p) : 0;
}

void remotes_set_gossip(struct remotes *r, void (*incoming)(void *ctx, const bson_t *reply),
                        void (*outgoing)(void *ctx, bson_t *body), void *ctx) {
  r->incoming = incoming;
  r->outgoing = outgoing;
  r->gossip_ctx = ctx;
}

void remotes_own_cursors(struct remotes *r, void (*unanswered)(void *ctx, const char *host), void *ctx) {
  r->cursor_owner.id = (int64_t)(random_u64() >> 1 | 1);
  r->cursor_owner.unanswered = unanswered;
  r->cursor_owner.ctx = ctx;
}

static bool close_unused(void *since_ms, const void *key, size_t len, void *pool) {
  pool_close_unused(pool, *(const int64_t *)since_ms);
  return true;
}

// Closes the connections that have been idle for a minute. It needs no timer, because the monitors of replica sets make
// a call at least every ten seconds.
static void sweep_if_due(struct remotes *r) {
  enum { SWEEP_MS = 1000 };
  int64_t now = loop_now_ms(r->loop), since_ms = now - 2 * tunables.idle_ms;
  if (now < r->next_sweep_ms) return;
  r->next_sweep_ms = now + SWEEP_MS;
  map_each(r->pools, close_unused, &since_ms);
  map_each(r->probes, close_unused, &since_ms);
}

// --- a call ---

// Fails if the reply to a hello comes from a member that is too old.
[[nodiscard]] static bool check_release(struct operation *op, struct remotes *r, struct channel *c, const bson_t *reply,
                                        int64_t until_ms, struct error *err) {
  if (!r->outgoing) return true; // Only daemons gossip, and the tools may ask any server.
  const bson_t *build_info = NULL;
  if (old_peers_needs_build_info(reply)) {
    struct remote_command cmd = {.db = "admin", .body = doc_of_int32(op->arena, "buildInfo", 1)};
    bool sent;
    if (!exchange(op, r, c, &cmd, until_ms, &sent, &build_info, err) || !reply_check(build_info, op->arena, err))
      return false;
  }
  return old_peers_check_member(reply, build_info, err);
}

// Sends the hello with this process's cluster id, and records the other side's id.
[[nodiscard]] static bool exchange_ids(struct operation *op, struct remotes *r, struct channel *c, bson_t *hello,
                                       int64_t until_ms, struct error *err) {
  struct remote_command cmd = {.db = "admin", .body = hello};
  const bson_t *reply = NULL;
  bool sent;
  cluster_id_append(hello);
  if (!exchange(op, r, c, &cmd, until_ms, &sent, &reply, err) || !reply_check(reply, op->arena, err)) return false;
  c->cluster = cluster_id_read(reply);
  c->sends_notices = doc_has(reply, NOTICES_FIELD);
  return check_release(op, r, c, reply, until_ms, err);
}

// Fails if the command must not reach the daemon on this connection. The monitor's check is not sufficient, because
// each new connection to an address can lead to another process.
[[nodiscard]] static bool check_cluster(struct operation *op, struct remotes *r, struct channel *c,
                                        const struct remote_command *cmd, int64_t until_ms, struct error *err) {
  enum cluster_match match = cluster_id_match(cluster_id_own(), c->cluster);
  if (match == CLUSTER_ACCEPTED || cmd->probe || doc_has(cmd->body, "_isSelf")) return true;
  if (match == CLUSTER_MISSING) { // The daemon may have received an id since the handshake.
    bson_t *hello = doc_of_int32(op->arena, "hello", 1);
    if (!exchange_ids(op, r, c, hello, until_ms, err)) return false;
    match = cluster_id_match(cluster_id_own(), c->cluster);
  }
  if (match == CLUSTER_FOREIGN) return error_set(err, ERR_HostUnreachable, "the host belongs to another cluster");
  return match == CLUSTER_ACCEPTED || !cmd->needs_cluster_id ||
         error_set(err, ERR_HostUnreachable, "the host has no cluster id, so it may have lost its data");
}

// Sends the first command on a new connection, which identifies this process to the peer.
[[nodiscard]] static bool shake_hands(struct operation *op, struct remotes *r, struct channel *c, int64_t until_ms,
                                      struct error *err) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  struct sockaddr_storage own = {0};
  (void)uv_tcp_getsockname(&c->tcp, (struct sockaddr *)&own, &(int){sizeof own});
  const char *proof = r->is_application ? NULL : launcher_proof(a, &own);
  bson_t *client = arena_bson(a), *hello = arena_bson(a);
  BCON_APPEND(client, "application", "{", "name", BCON_UTF8(r->app_name), "}", "driver", "{", "name",
              BCON_UTF8(r->is_application ? APPLICATION_DRIVER : "shardlet"), "version",
              BCON_UTF8(shardlet_own_version), "}", "os", "{", "type", "Linux", "}", CURSOR_OWNER_FIELD,
              BCON_INT64(r->cursor_owner.id));
  if (proof) BSON_APPEND_UTF8(client, LAUNCHER_PROOF_FIELD, proof);
  BCON_APPEND(hello, "hello", BCON_INT32(1), "client", BCON_DOCUMENT(client));
  if (!r->is_application)
    BCON_APPEND(hello, "internalClient", "{", "minWireVersion", BCON_INT32(0), "maxWireVersion", BCON_INT32(25), "}");
  return exchange_ids(op, r, c, hello, until_ms, err);
}

[[nodiscard]] static struct channel *connect_new(struct operation *op, struct remotes *r, struct pool *p,
                                                 const char *host, int64_t until_ms, bool patient, struct error *err) {
  int64_t latest = loop_now_ms(op->loop) + CONNECT_MS;
  int64_t open_until_ms = until_ms < latest ? until_ms : latest;
  // A frozen host accepts the connection. A patient call then hangs as on a pooled one, so that its outcome does not
  // depend on the size of the pool.
  if (!patient) until_ms = open_until_ms;
  struct opening o = {.control = r == r->loop->control, .patient = patient};
  pool_add_opening(p, &o);
  struct channel *c = channel_open(op, host, r->scratch, &o, open_until_ms, err);
  if (c) c->patient = patient;
  bool ok = c && shake_hands(op, r, c, until_ms, err) && log_in(op, r, c, host, until_ms, err);
  pool_remove_opening(p, &o);
  if (ok || !c) return c;
  channel_close(c);
  (void)error_prefix(err, "Error connecting to %s", host);
  return NULL;
}

static struct pool *pool_of(struct map *pools, const char *host) {
  struct pool *p = map_gets(pools, host);
  if (p) return p;
  p = pool_new();
  (void)map_puts(pools, host, p);
  return p;
}

// Extends a limit by the time that a delayed link adds to a new connection. No delay affects a control connection.
static int64_t after_connecting(const struct remotes *r, int64_t until_ms, const char *host) {
  if (until_ms == INT64_MAX || r == r->loop->control) return until_ms;
  return until_ms + CONNECTION_TRIPS * tolerated_delay_ms(link_delay_ms(host));
}

// Returns a connection for the exclusive use of one call. Sets *fresh if it was opened for this call.
[[nodiscard]] static struct channel *check_out(struct operation *op, struct remotes *r, struct pool *p,
                                               const char *host, int64_t until_ms, bool patient, bool *fresh,
                                               struct error *err) {
  *fresh = false;
  struct channel *c = pool_take_idle(p);
  if (c) return c;
  *fresh = true;
  c = connect_new(op, r, p, host, after_connecting(r, until_ms, host), patient, err);
  if (c && r->closed) {
    channel_close(c);
    (void)error_set(err, ERR_InterruptedAtShutdown, "interrupted at shutdown");
    c = NULL;
  }
  if (c) pool_add_busy(p, c);
  return c;
}

// Returns true if a monitor has found that the host does not answer.
static bool is_silent(const struct remotes *r, const char *host) {
  const struct pool *probes = map_gets(r->probes, host);
  return probes && pool_is_silent(probes);
}

static void report_unanswered(const struct remotes *r, const char *host, const struct remote_command *cmd) {
  if (r->cursor_owner.id && !r->closed && !cmd->probe) r->cursor_owner.unanswered(r->cursor_owner.ctx, host);
}

static int64_t timeout_end_ms(struct operation *op, const struct remote_command *cmd) {
  return cmd->timeout_ms ? loop_now_ms(op->loop) + with_round_trips(cmd->timeout_ms, REPLY_TRIPS) : INT64_MAX;
}

// Every daemon answers a handshake at once, but a command's silence means something only if notices were promised.
[[nodiscard]] static bool exchange_traced(struct operation *op, struct remotes *r, struct channel *c,
                                          const struct remote_command *cmd, struct traced_call *call, int64_t until_ms,
                                          bool *sent, const bson_t **reply, struct error *err) {
  if (call) call->expects_messages = c->sends_notices;
  c->call = c->sends_notices ? call : NULL;
  bool ok = exchange(op, r, c, cmd, until_ms, sent, reply, err);
  c->call = NULL;
  return ok;
}

[[nodiscard]] static bool call_on_pool(struct operation *op, struct remotes *r, struct wait_scope *scope,
                                       const struct remote_command *cmd, bool patient, bool *sent, const bson_t **reply,
                                       struct error *err) {
  const char *host = scope->on;
  if (r->closed) return error_set(err, ERR_InterruptedAtShutdown, "interrupted at shutdown");
  sweep_if_due(r);
  int64_t until_ms = timeout_end_ms(op, cmd);
  struct pool *p = pool_of(cmd->probe ? r->probes : r->pools, host);
  for (int attempt = 0;; attempt++) {
    bool fresh;
    scope->condition = "a connection to {on}";
    struct channel *c = check_out(op, r, p, host, until_ms, patient, &fresh, err);
    if (!c) {
      report_unanswered(r, host, cmd);
      return wait_name_timeout(op, err);
    }
    scope->condition = "a reply from {on}";
    if (fresh && scope->call) traced_call_hear(scope->call, NULL);
    c->patient = patient;
    if (fresh) until_ms = after_connecting(r, until_ms, host);
    if (patient) until_ms = timeout_end_ms(op, cmd); // The handshake may have waited for a frozen host.
    bool ok = check_cluster(op, r, c, cmd, until_ms, err) &&
              exchange_traced(op, r, c, cmd, scope->call, until_ms, sent, reply, err);
    // The address must be resolved again if it may have led to the wrong process.
    pool_check_in(p, c, ok && cluster_id_match(cluster_id_own(), c->cluster) == CLUSTER_ACCEPTED);
    if (ok) break;
    if (!*sent && !fresh && attempt == 0 && op_check(op, NULL)) {
      pool_close_idle(p); // if one idle connection was dead, all may be, so the retry opens a new one
      continue;
    }
    report_unanswered(r, host, cmd);
    (void)wait_name_timeout(op, err);
    return error_prefix(err, "Error communicating with %s", host);
  }
  if (r->incoming) r->incoming(r->gossip_ctx, *reply);
  uint64_t event_time;
  if (doc_timestamp(*reply, EVENT_TIME_FIELD, &event_time)) operation_note_event(op, event_time);
  scope->condition = NULL; // A timeout in the reply names its own condition, or none.
  return reply_check(*reply, op->arena, err) || wait_name_timeout(op, err);
}

// Returns the code with which a call has failed, or 0.
static int32_t error_of_call(const struct traced_call *call, const char *name, bool ok, const bson_t *reply,
                             const struct error *err) {
  // A member that sends notices sends one before each error, so its other replies need no search for a write error.
  int32_t code = !ok ? err->code : call->notice || !call->expects_messages ? reply_first_error(reply) : 0;
  // These errors are ordinary steps of successful commands, and a canceled call was no longer needed.
  bool is_expected = code == ERR_IndexNotFound || code == ERR_NamespaceNotFound || code == ERR_NamespaceExists ||
                     code == ERR_WouldChangeOwningShard || code == ERR_CallbackCanceled;
  // A request continues in the same way whether these polls succeed or not. Their waits still appear in its record.
  return !code || is_expected || !strcmp(name, "_reachTime") || !strcmp(name, "ping") ? 0 : code;
}

// Returns true for a search or a probe, for a transaction's commands before its commit, and for a write that has changed nothing.
// A router sends such commands around a write, and they must not cast doubt on that write's failure.
static bool wrote_nothing(const char *name, const bson_t *body, const bson_t *reply) {
  bson_t last;
  if (!strcmp(name, "find") || !strcmp(name, "ping") || !strcmp(name, "appendOplogNote")) return true;
  if (doc_has(body, "autocommit")) return !strcasestr(name, "commitTransaction");
  if (!reply || (strcmp(name, "update") != 0 && strcmp(name, "delete") != 0 && strcasecmp(name, "findAndModify") != 0))
    return false;
  int64_t n = doc_i64(doc_doc(reply, "lastErrorObject", &last) ? &last : reply, "n", -1);
  return doc_i64(reply, "nModified", n) == 0 && !doc_has(reply, "upserted") && !reply_first_error(reply);
}

static void end_traced_call(struct traced_call *call, const bson_t *body, bool ok, const bson_t *reply,
                            const struct error *err) {
  const char *name = doc_first_key(body);
  call->wrote_nothing = wrote_nothing(name, body, reply);
  traced_call_end(call, error_of_call(call, name, ok, reply, err), reply != NULL);
}

bool remote_call(struct operation *op, struct remotes *r, const char *host, const struct remote_command *cmd,
                 const bson_t **reply, struct error *err) {
  bool unused, *sent = cmd->may_have_run ? cmd->may_have_run : &unused, outwaits_freeze = frozen_call_waits(op, cmd);
  *sent = false;
  *reply = NULL;
  __attribute__((cleanup(traced_call_free))) struct traced_call call = {0};
  WAITING(op, reply, NULL, .on = host, .distance_ms = link_delay_ms(host));
  bool is_traced = !cmd->probe && traced_call_begin(&call, &waiting, sent);
  if (outwaits_freeze) operation_coordination(op)->awaited = host;
  bool patient = outwaits_freeze || (cmd->for_client && !is_silent(r, host));
  bool ok = call_on_pool(op, r, &waiting, cmd, patient, sent, reply, err);
  if (outwaits_freeze) operation_coordination(op)->awaited = NULL;
  if (is_traced) end_traced_call(&call, cmd->body, ok, *reply, err);
  return ok;
}

bool remote_is_refused(struct operation *op, struct remotes *r, const char *host, int64_t timeout_ms) {
  struct opening o = {0};
  struct error err;
  struct channel *c = channel_open(op, host, r->scratch, &o, loop_now_ms(op->loop) + timeout_ms, &err);
  if (c) channel_close(c);
  return !c && o.refused;
}

void append_majority(bson_t *body) {
  enum { WTIMEOUT_MS = 60000 };
  bson_t *concern = DOC_BEGIN(body, "writeConcern");
  BSON_APPEND_UTF8(concern, "w", "majority");
  BSON_APPEND_INT32(concern, "wtimeout", WTIMEOUT_MS);
  BSON_APPEND_UTF8(concern, "provenance", INTERNAL_PROVENANCE);
  bson_append_document_end(body, concern);
}
