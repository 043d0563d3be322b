// A client's connection. It reads messages, runs their requests one at a time, and writes the replies.
//
// While a request runs, further input is kept unparsed in connection.early. Reading stops at a limit, so a client that
// sends without reading costs a bounded amount of memory. The next request begins only when little output is unsent.
// buffers.h limits the memory of all connections together, and connection_client.c describes the client.
#include "common/base/clock.h"
#include "common/base/log_connections.h"
#include "common/base/string_list.h"
#include "common/bson/doc_array.h"
#include "common/net/loop/operation_internal.h"
#include "common/net/server/connection.h"

#include <fcntl.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/invariant.h"
#include "common/base/log.h"
#include "common/base/memory.h"
#include "common/bson/doc.h"
#include "common/net/loop/concern_state.h"
#include "common/net/loop/loop_internal.h"
#include "common/net/loop/probe.h"
#include "common/net/loop/trace.h"
#include "common/net/remote/application.h"
#include "common/net/remote/control.h"
#include "common/net/security/security.h"
#include "common/net/server/balanced.h"
#include "common/net/server/client_cuts.h"
#include "common/net/server/connection_limit.h"
#include "common/net/server/cut.h"
#include "common/net/server/daemon_stream.h"
#include "common/net/server/delivery.h"
#include "common/net/server/disconnects.h"
#include "common/net/server/http_notice.h"
#include "common/net/server/last_reply.h"
#include "proto/reply.h"
#include "proto/message_parts.h"

enum {
  EARLY_BYTES = 256 * 1024,   // the limit for reading ahead of the running request
  OUTPUT_BYTES = 1024 * 1024, // the next request waits while more than this is unsent
  KEEPALIVE_SECONDS = 120,
  WITHHOLDING_MS = 2000, // client_cuts_withhold()
  PROBE_BYTES = 4096,    // a larger request cannot be a ping or a hello
};

static void proceed(struct connection *c);

// --- beginning and end of a connection ---

struct connection *connection_new(struct server *s) {
  struct connection *c = object_new(sizeof *c);
  c->server = s;
  c->id = ++s->n_created;
  (void)snprintf(c->name, sizeof c->name, "conn%zu", s->n_created);
  (void)uv_tcp_init(loop_uv(s->loop), &c->tcp);
  c->tcp.data = c->large.owner = c->output.owner = c;
  c->next = s->connections;
  if (c->next) c->next->prev = c;
  s->connections = c;
  s->n_connections++;
  return c;
}

static void log_connection(const struct connection *c, const char *context, const char *message) {
  char uuid[37];
  uuid_text(c->uuid, uuid);
  bson_t *attr = BCON_NEW("remote", BCON_UTF8(c->remote), "isLoadBalanced", BCON_BOOL(c->balanced), "uuid", "{", "uuid",
                          "{", "$uuid", BCON_UTF8(uuid), "}", "}", "connectionId", BCON_INT64((int64_t)c->id),
                          "connectionCount", BCON_INT64((int64_t)c->server->n_connections));
  log_connection_event(c->counted ? LOG_INFO : LOG_DEBUG, context, message, attr);
  bson_destroy(attr);
}

static void log_client(const struct connection *c, const bson_t *first_request) {
  enum { CLIENT_BYTES = 1024 }; // drivers send less than 512 bytes
  bson_t client;
  if (!c->counted || !doc_doc(first_request, "client", &client) || client.len > CLIENT_BYTES) return;
  bson_t *attr = BCON_NEW("remote", BCON_UTF8(c->remote), "client", BCON_UTF8(c->name));
  struct bson_array known = BSON_ARRAY_BEGIN(attr, "negotiatedCompressors");
  const char *name;
  for (struct array_reader offered = array_at(first_request, "compression");
       known.n < 4 && array_next_str(&offered, &name);)
    if (compressor_by_name(name) != COMPRESSOR_NONE) bson_array_add_str(&known, name);
  bson_array_end(attr, &known);
  BSON_APPEND_DOCUMENT(attr, "doc", &client);
  log_connection_event(LOG_INFO, c->name, "client metadata", attr);
  bson_destroy(attr);
}

// A daemon starts a connection with its handshake, with its login, or with an internal command.
static bool is_from_daemon(const bson_t *first_request) {
  bson_iter_t it;
  if (!doc_first(first_request, &it)) return false;
  const char *command = bson_iter_key(&it);
  if (!strcmp(command, "saslStart")) return !strcmp(doc_str(first_request, "$db", ""), MEMBER_DB);
  return command[0] == '_' || doc_has(first_request, "internalClient");
}

bool connection_is_daemon_stream(const struct connection *c) {
  return c && !c->from_application && !c->client;
}

bool connection_is_from_application(const struct connection *c) {
  return c->from_application && !c->control;
}

bool connection_has_backlog(const struct connection *c) {
  return c->has_backlog;
}

int64_t connection_silent_ms(const struct connection *c) {
  struct tcp_info info;
  socklen_t size = sizeof info;
  uv_os_fd_t fd;
  bool known = !uv_fileno((const uv_handle_t *)&c->tcp, &fd) && !getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &size);
  return known ? info.tcpi_last_data_recv : 0;
}

// Returns the appName of a handshake, or "" if there is none.
static const char *application_of(const bson_t *first_request) {
  bson_t client, application;
  bool named = doc_doc(first_request, "client", &client) && doc_doc(&client, "application", &application);
  return named ? doc_str(&application, "name", "") : "";
}

// Recognizes a control connection at its first request. Returns false if a cut forbids the request.
static bool passes_cut(struct connection *c, const bson_t *request) {
  if (!c->announced && !c->closing && is_from_daemon(request) &&
      !strcmp(application_of(request), CONTROL_APPLICATION)) {
    c->control = true;
    cut_set_exempt(c->server->loop, &c->tcp, true);
  }
  return c->control || !c->server->loop->cut;
}

size_t connections_counted(const struct server *s) {
  return exempt_internal_connections ? s->n_from_applications : s->n_connections;
}

bool connections_exceed_limit(const struct server *s) {
  if (connections_counted(s) <= s->options.max_connections) return false;
  log_warn("NETWORK", "Connection refused because there are too many open connections", "connectionCount:l maxConns:l",
           (int64_t)connections_counted(s) - 1, (int64_t)s->options.max_connections);
  return true;
}

// Decides at the first request whether client cuts apply to a connection. Returns false if a cut closes it.
static bool passes_client_cuts(struct connection *c, const bson_t *first_request) {
  const char *name = application_of(first_request);
  if (c->control || !c->from_application) return true;
  c->application = bson_strdup(strlen(name) <= MAX_APPLICATION_BYTES ? name : "");
  enum client_cut_mode mode = client_cuts_mode(c->application);
  c->silenced = mode == CLIENTS_SILENCED;
  return mode != CLIENTS_CLOSED;
}

// The writer of `shardlet watch` meets faults as an application does, but it must not use up the applications' limit.
static bool is_from_own_client(const bson_t *first_request) {
  bson_t client, driver;
  return doc_doc(first_request, "client", &client) && doc_doc(&client, "driver", &driver) &&
         !strcmp(doc_str(&driver, "name", ""), APPLICATION_DRIVER);
}

// Logs a connection at its first request, so that other daemons and checks of the port stay out of the default log.
// Returns false if the connection exceeds the limit for applications (connection_limit.h).
static bool announce(struct connection *c, const bson_t *first_request) {
  struct server *s = c->server;
  c->announced = true;
  c->from_application = !is_from_daemon(first_request);
  if (c->from_application && !is_from_own_client(first_request)) {
    s->n_from_applications++;
    if (exempt_internal_connections && connections_exceed_limit(s)) {
      s->n_from_applications--;
      return false;
    }
    c->counted = true;
  }
  if (c->counted) uuid_new(c->uuid);
  log_connection(c, "listener", "Connection accepted");
  log_client(c, first_request);
  return true;
}

void connection_begin(struct connection *c) {
  connection_note_remote(c);
  (void)uv_tcp_nodelay(&c->tcp, 1);
  (void)uv_tcp_keepalive(&c->tcp, 1, KEEPALIVE_SECONDS);
  proceed(c);
}

static void connection_free(struct connection *c) {
  struct server *s = c->server;
  if (c->next) c->next->prev = c->prev;
  if (c->prev)
    c->prev->next = c->next;
  else
    s->connections = c->next;
  s->n_connections--;
  s->n_from_applications -= c->counted;
  if (c->on_close) c->on_close(c->upgrade_ctx);
  if (c->balanced && !s->closing) s->on_balanced_close(s->ctx, c->id);
  delivery_note_end(c);
  log_connection(c, c->name, "Connection ended");
  bson_destroy(c->client);
  bson_free(c->application);
  bson_free(c->advertised_host);
  buffers_release_request(&s->buffers, &c->large);
  buf_free(&c->frame.bytes);
  free(c->rejection);
  buf_free(&c->early);
  buf_free(&c->request);
  buf_free(&c->opening);
  tls_session_free(c->tls);
  if (c->login) c->free_login(c->login);
  free(c);
  event_signal(&s->changed);
}

static void on_closed(uv_handle_t *handle) {
  struct connection *c = handle->data;
  c->closed = true;
  if (!c->op) connection_free(c);
}

static void close_socket(struct connection *c) {
  if (c->closing) return;
  if (c->op && !c->gone) c->gone_us = clock_mono_us();
  c->closing = c->gone = true;
  event_signal(&c->resumed);
  if (c->control || c->postpones_cuts) cut_set_exempt(c->server->loop, &c->tcp, false);
  buffers_set_unsent(&c->server->buffers, &c->output, 0);
  uv_close((uv_handle_t *)&c->tcp, on_closed);
}

void connection_abort(struct connection *c, int32_t code) {
  if (c->op) operation_kill(c->op, code);
  close_socket(c);
}

void connection_finish(struct connection *c) {
  c->ending = true;
  event_signal(&c->resumed);
  proceed(c);
}

// Counts the running request among those that continue without their clients. Returns false if it exceeds a limit.
static bool keep_departed(struct connection *c) {
  struct server *s = c->server;
  size_t bytes = c->large.state == CLAIM_RUNS ? c->large.bytes : c->request.len;
  if (s->n_departed >= BSON_MIN(MAX_DEPARTED_REQUESTS, s->options.max_connections / 2) ||
      s->departed_bytes + bytes > MESSAGE_MAX_BYTES) {
    log_warn("NETWORK", "Interrupting a write because too many writes of disconnected clients are waiting",
             "connectionId:l waiting:l waitingBytes:l", (int64_t)c->id, (int64_t)s->n_departed,
             (int64_t)s->departed_bytes);
    return false;
  }
  s->n_departed++;
  s->departed_bytes += c->departed_bytes = bytes;
  operation_concern(c->op)->client_has_left = true;
  return true;
}

// Kills the running request after a disconnect, unless it outlives its client (disconnects.h).
static void handle_departure(struct connection *c) {
  INVARIANT(c->gone && !c->abandoned && !c->departed_bytes);
  if (!c->op || !c->expects_reply || c->has_backlog) return;
  if (operation_concern(c->op)->outlives_client && keep_departed(c)) return;
  operation_kill(c->op, ERR_ClientDisconnect);
  c->abandoned = true;
  c->server->n_abandoned++;
}

// Removes a finished request from the counts of handle_departure().
static void forget_departure(struct connection *c) {
  c->server->n_abandoned -= c->abandoned;
  c->server->n_departed -= c->departed_bytes > 0;
  c->server->departed_bytes -= c->departed_bytes;
  c->abandoned = false;
  c->departed_bytes = 0;
}

// Handles a client's disconnect, after which the running request's reply has no receiver.
static void lost(struct connection *c) {
  if (c->gone) return;
  c->gone = true;
  if (c->op) c->gone_us = clock_mono_us();
  if (c->reading) (void)uv_read_stop((uv_stream_t *)&c->tcp);
  c->reading = false;
  event_signal(&c->resumed);
  handle_departure(c);
  proceed(c);
}

void connection_notice_disconnects(struct connection *c) {
  if (delivery_is_abandoned(c)) lost(c);
  // One turn suffices, because the killed fibers are ready and their next wait fails at once.
  if (c->server->n_abandoned) (void)op_yield(c->op, NULL);
}

// --- injected faults ---

static bool has_input(const struct connection *c) {
  return c->early.len || c->frame.bytes.len;
}

void connection_apply_client_cuts(struct connection *c) {
  if (!c->application || c->postpones_cuts) return;
  enum client_cut_mode mode = client_cuts_mode(c->application);
  if (c->is_withheld) event_signal(&c->resumed);
  c->is_withheld = client_cuts_withholds(c->application);
  if (mode == CLIENTS_CLOSED && c->op && operation_concern(c->op)->outlives_client) {
    lost(c);
    close_socket(c);
  } else if (mode == CLIENTS_CLOSED) {
    connection_abort(c, ERR_ClientDisconnect);
  } else if (c->silenced != (mode == CLIENTS_SILENCED)) {
    c->silenced = !c->silenced;
    c->has_backlog = c->silenced || c->op || has_input(c);
    event_signal(&c->resumed);
    proceed(c);
  }
}

// Makes the running request wait until a silent cut is repaired. Returns false if the connection ends first. A client
// that connects during the cut and gives up therefore leaves nothing behind.
static bool outlasts_silence(struct connection *c) {
  if (!c->silenced) return true;
  WAITING(c->op, cut, "the repair of a cut");
  while (c->silenced && !c->gone && !c->ending) event_await(c->op, &c->resumed);
  return !c->silenced;
}

static void await_closing(struct connection *c) {
  bool timed_out;
  c->op->deadline_ms = OPERATION_NO_DEADLINE; // The command has finished, so its maxTimeMS no longer applies.
  while (c->is_withheld && !c->gone)
    if (!event_wait_for(c->op, &c->resumed, WITHHOLDING_MS, &timed_out, NULL) && !c->gone) close_socket(c);
}

void connection_await_turn(struct connection *c) {
  if (c->is_withheld) await_closing(c);
  while (outlasts_silence(c)) {
    fiber_join_writers(c->server->loop);
    if (!c->silenced) return; // A cut may have begun during that yield.
  }
}

void connection_postpone_cuts(struct connection *c) {
  c->postpones_cuts = true;
  if (!c->closing) cut_set_exempt(c->server->loop, &c->tcp, true);
}

void connection_call_after_reply(struct connection *c, void (*fn)(int argument), int argument) {
  c->after_reply = fn;
  c->after_reply_argument = argument;
}

static void apply_postponed_faults(struct connection *c) {
  if (c->after_reply) c->after_reply(c->after_reply_argument);
  c->after_reply = NULL;
  c->postpones_cuts = false;
  if (c->control || c->closing) return;
  cut_set_exempt(c->server->loop, &c->tcp, false);
  c->ending |= c->server->loop->cut;
  connection_apply_client_cuts(c);
}

// --- output ---

struct output {
  uv_write_t write;
  struct connection *c;
  struct buf bytes;
};

static void free_output(struct output *o) {
  struct connection *c = o->c;
  if (!c->closing) buffers_set_unsent(&c->server->buffers, &c->output, c->output.bytes - o->bytes.len);
  buf_free(&o->bytes);
  free(o);
}

static void on_written(uv_write_t *write, int status) {
  struct output *o = write->data;
  struct connection *c = o->c;
  free_output(o);
  if (c->closing) return;
  if (status < 0)
    lost(c);
  else
    proceed(c);
}

static size_t unsent(const struct connection *c) {
  return uv_stream_get_write_queue_size((const uv_stream_t *)&c->tcp);
}

// Writes the bytes. If the socket does not take all of them at once, the write takes over the buffer and leaves *bytes
// empty.
static void write_bytes(struct connection *c, struct buf *bytes) {
  if (c->gone || !bytes->len) return;
  c->server->traffic.bytes_out += (int64_t)bytes->len;
  uv_buf_t all = uv_buf_init((char *)bytes->data, (unsigned)bytes->len);
  int n = uv_try_write((uv_stream_t *)&c->tcp, &all, 1);
  if (n == UV_EAGAIN) n = 0;
  if (n < 0) {
    lost(c);
    return;
  }
  if ((size_t)n == bytes->len) return;
  struct output *o = object_new(sizeof *o);
  *o = (struct output){.c = c, .bytes = *bytes};
  *bytes = (struct buf){0};
  o->write.data = o;
  buffers_set_unsent(&c->server->buffers, &c->output, c->output.bytes + o->bytes.len);
  c->queued += o->bytes.len - (size_t)n;
  uv_buf_t rest = uv_buf_init((char *)o->bytes.data + n, (unsigned)(o->bytes.len - (size_t)n));
  if (uv_write(&o->write, (uv_stream_t *)&c->tcp, &rest, 1, on_written) != 0) {
    free_output(o);
    lost(c);
  }
}

static void send_bytes(struct connection *c, struct buf *bytes) {
  struct buf wire = {0};
  if (!c->tls || !bytes->len)
    write_bytes(c, bytes);
  else if (tls_send(c->tls, bytes, &wire))
    write_bytes(c, &wire);
  else
    lost(c);
  buf_free(&wire);
}

static void note_reply(struct connection *c, const bson_t *body) {
  memory_expect_copies(c->request.len + body->len);
  buffers_note_reply(&c->server->buffers, body->len);
}

static void send_message(struct connection *c, int32_t response_to, int32_t opcode, uint32_t flags, bool compress,
                         const bson_t *body) {
  struct buf *out = &c->server->out;
  note_reply(c, body);
  buf_clear(out);
  if (opcode == OP_QUERY)
    message_write_op_reply(out, ++c->last_id, response_to, body);
  else
    message_write(out, ++c->last_id, response_to, flags, body, NULL, 0);
  if (compress) (void)message_compress(out, 0, c->compressor);
  send_bytes(c, out);
  if (out->cap > OUTPUT_BYTES) buf_free(out);
}

// Sends the reply to a request. A large reply is not copied, and *reply is empty afterwards.
static void send_reply(struct connection *c, const struct message *request, bson_t *reply) {
  bool compress = request->compressor != COMPRESSOR_NONE;
  if (reply->len <= OUTPUT_BYTES || compress || request->opcode != OP_MSG) {
    send_message(c, request->request_id, request->opcode, 0, compress, reply);
    return;
  }
  note_reply(c, reply);
  struct message_parts m = message_write_parts(++c->last_id, request->request_id, reply);
  send_bytes(c, &m.head);
  send_bytes(c, &m.body);
  buf_free(&m.head);
  buf_free(&m.body);
}

int32_t connection_send(struct connection *c, int32_t response_to, uint32_t flags, const bson_t *body) {
  if (unsent(c) > MESSAGE_MAX_BYTES)
    lost(c); // the client is not reading the replies that it has requested
  else if (outlasts_silence(c))
    send_message(c, response_to, OP_MSG, flags, false, body);
  return c->last_id;
}

void connection_send_notice(struct connection *c, int32_t response_to, const bson_t *notice) {
  if (c->gone || c->silenced || unsent(c)) return;
  buf_clear(&c->server->out);
  // A notice takes no id, because delivery_of() may already have promised the next id to the reply.
  message_write(&c->server->out, 0, response_to, MSG_MORE_TO_COME, notice, NULL, 0);
  send_bytes(c, &c->server->out);
}

// --- requests ---

// Replies with an error to a bad message. `whole` means that the message has arrived completely, so that the start of
// the next one is known. Otherwise the connection is closed.
static void refuse(struct connection *c, int32_t response_to, int32_t opcode, bool whole, const struct error *err) {
  log_warn("NETWORK", whole ? "Bad message" : "Bad message, closing the connection", "remote:s connectionId:l error:e",
           c->remote, (int64_t)c->id, err);
  if (!whole) c->ending = true;
  bson_t reply = BSON_INITIALIZER;
  reply_error(&reply, err);
  send_message(c, response_to, opcode, 0, false, &reply);
  bson_destroy(&reply);
}

// Returns true if the command is a ping or hello that needs no stored data (probe.h).
static bool is_probe(const bson_t *body) {
  static const char *const commands[] = {"ping", "hello", "isMaster", "ismaster", NULL};
  static const char *const need_data[] = {"txnNumber", "speculativeAuthenticate", "saslSupportedMechs", NULL};
  bson_iter_t it;
  if (!doc_first(body, &it) || !string_in_list(bson_iter_key(&it), commands)) return false;
  while (bson_iter_next(&it))
    if (string_in_list(bson_iter_key(&it), need_data)) return false;
  return true;
}

static void answer(struct connection *c, struct operation *op) {
  struct server *s = c->server;
  struct error err;
  struct message m;
  if (!message_parse(op->arena, c->request.data, c->request.len, &m, &err) ||
      (m.opcode == OP_REPLY && !error_set(&err, ERR_ProtocolError, "A reply cannot be answered"))) {
    // A document that is nested too deeply is an error in one command. Any other error is a violation of the protocol,
    // which closes the connection.
    bool whole = m.opcode == OP_MSG && err.code == ERR_Overflow && !(m.flags & MSG_MORE_TO_COME);
    refuse(c, m.request_id, m.opcode, whole, &err);
    return;
  }
  if (!passes_cut(c, &m.body) || (!c->announced && !(announce(c, &m.body) && passes_client_cuts(c, &m.body))) ||
      !outlasts_silence(c)) {
    c->ending = true;
    return;
  }
  op->control = c->control;
  operation_note_connection(op);
  if (!c->tls && tls_mode(loop_security(s->loop)->tls) == TLS_REQUIRED) {
    (void)error_set(&err, ERR_ProtocolError, "This server takes TLS only: add tls=true to the connection string");
    refuse(c, m.request_id, m.opcode, false, &err);
    return;
  }
  c->expects_reply = !(m.opcode == OP_MSG && m.flags & MSG_MORE_TO_COME);
  if (s->outlives_client && c->counted)
    operation_concern(op)->outlives_client = s->outlives_client(s->survivors_ctx, &m.body);
  if (c->gone) handle_departure(c);
  // An abandoned statement must reach the handler, which aborts its transaction (rule T8).
  if (c->abandoned && !(c->from_application && doc_has(&m.body, "autocommit"))) return;
  if (!is_probe(&m.body)) fiber_end_probe(s->loop);
  bson_t reply = BSON_INITIALIZER;
  s->handler(s->ctx, op, c, &m, &reply);
  if (c->expects_reply && !bson_empty(&reply) && outlasts_silence(c)) send_reply(c, &m, &reply);
  bson_destroy(&reply);
}

// Replies to a request of which discard_frame() has kept only the header and the flags.
static void answer_discarded(struct connection *c) {
  struct {
    uint32_t length, request_id, response_to, opcode, flags;
  } head;
  memcpy(&head, c->request.data, sizeof head);
  bool plain = BSON_UINT32_FROM_LE(head.opcode) == OP_MSG;
  // A compressed message may expect no reply, but its flags are unknown. Its connection is closed after the reply.
  if (plain && BSON_UINT32_FROM_LE(head.flags) & MSG_MORE_TO_COME)
    log_warn("NETWORK", "Discarded an unacknowledged request", "remote:s connectionId:l error:e", c->remote,
             (int64_t)c->id, c->rejection);
  else
    refuse(c, (int32_t)BSON_UINT32_FROM_LE(head.request_id), OP_MSG, plain, c->rejection);
  free(c->rejection);
  c->rejection = NULL;
}

static void run_request(struct operation *op, void *arg) {
  struct connection *c = arg;
  op->fiber->memory = memory_account_open();
  memory_charge_to(op->fiber->memory);
  if (c->rejection)
    answer_discarded(c);
  else
    answer(c, op);
  memory_charge_to(NULL);
  memory_account_close(op->fiber->memory);
  op->fiber->memory = NULL;
  if (c->postpones_cuts) apply_postponed_faults(c);
  if (c->has_backlog) c->has_backlog = c->silenced || has_input(c);
  buf_free(&c->request);
  buffers_release_request(&c->server->buffers, &c->large);
  c->op = NULL;
  forget_departure(c);
  if (c->closed)
    connection_free(c);
  else
    proceed(c);
}

static void start_request(struct connection *c) {
  c->request = frame_take(&c->frame);
  if (c->large.state == CLAIM_MOVES) c->large.state = CLAIM_RUNS;
  c->server->traffic.requests++;
  c->expects_reply = false; // answer() handles a disconnect that precedes the parsing
  c->op = operation_start(c->server->loop, c->name, run_request, c);
  // it counts as a probe until answer() has parsed it.
  if (c->request.len <= PROBE_BYTES) fiber_make_probe(c->op->fiber);
  if (c->server->closing) operation_kill(c->op, c->server->closing_code);
}

static bool awaits_turn(const struct connection *c) {
  return c->large.state == CLAIM_WAITS && !c->ending;
}

static void refuse_frame(struct connection *c, const struct error *err) {
  int32_t id;
  memcpy(&id, c->frame.bytes.data + 4, sizeof id);
  refuse(c, id, OP_MSG, false, err);
}

// Skips a message for which the container has no memory. The reply waits for its end, because a client that is still
// sending would see a closed connection instead of the error.
static void discard_frame(struct connection *c, const struct error *err) {
  c->rejection = object_new(sizeof *c->rejection);
  *c->rejection = *err;
  frame_discard(&c->frame);
  buffers_release_request(&c->server->buffers, &c->large);
}

static void frame_grew(struct connection *c) {
  struct error err;
  size_t weight = c->large.state == CLAIM_NONE ? frame_weight(&c->frame) : 0;
  if (weight > BUFFERS_SMALL_BYTES && !c->trusted && loop_security(c->server->loop)->access_control) {
    // Unauthenticated clients must not hold the memory that authenticated users wait for.
    (void)error_set(&err, ERR_Unauthorized, "A message of %zu bytes requires authentication", weight);
    refuse_frame(c, &err);
    connection_finish(c);
    return;
  }
  if (weight > BUFFERS_SMALL_BYTES) buffers_claim_request(&c->server->buffers, &c->large, weight);
  if (c->large.state == CLAIM_MOVES && !frame_admit(&c->frame, &err)) discard_frame(c, &err);
  if (frame_whole(&c->frame) && !awaits_turn(c)) start_request(c);
}

// Returns false if the frame's invalid header is not the beginning of an HTTP request.
static bool answer_http(struct connection *c) {
  struct buf response __attribute__((cleanup(buf_cleanup))) = {0};
  if (!http_notice(&c->frame.bytes, &response)) return false;
  c->ending = true;
  if (!c->server->loop->cut) send_bytes(c, &response);
  return true;
}

// Gives bytes to the frame, up to the end of one message. Returns how many were taken.
static size_t feed(struct connection *c, const uint8_t *data, size_t len) {
  struct error err;
  size_t used;
  if (!frame_feed(&c->frame, data, len, &used, &err)) {
    if (!answer_http(c)) refuse_frame(c, &err);
    return len; // discard the rest, because the start of the next message is unknown
  }
  frame_grew(c);
  return used;
}

static void feed_early(struct connection *c) {
  size_t used = 0;
  while (used < c->early.len && !c->op && !c->ending && !awaits_turn(c)) {
    used += feed(c, c->early.data + used, c->early.len - used);
  }
  if (used == c->early.len) {
    buf_free(&c->early);
  } else if (used) {
    memmove(c->early.data, c->early.data + used, c->early.len - used);
    c->early.len -= used;
  }
}

static void give_early_to_upgrade(struct connection *c) {
  struct buf early = c->early;
  c->early = (struct buf){0};
  if (early.len) c->on_data(c->upgrade_ctx, early.data, early.len);
  buf_free(&early);
}

// --- input ---

// Returns true if the next message may be parsed, because no request is running and the client is reading its replies.
static bool takes_requests(const struct connection *c) {
  return !c->op && !c->ending && !c->silenced && !awaits_turn(c) && unsent(c) <= OUTPUT_BYTES;
}

// Returns true if the connection begins with an HTTP request. Read as the length of a message, those first bytes exceed
// every limit, so no driver is mistaken for a browser. The bytes stay in the socket. If fewer than four have arrived,
// the result is false, because no HTTP client writes so little.
static bool begins_as_http(const struct connection *c) {
  static const char *const methods[] = {"GET ", "HEAD", "POST", "OPTI"};
  char first[4];
  uv_os_fd_t fd;
  if (uv_fileno((const uv_handle_t *)&c->tcp, &fd) != 0) return false;
  if (recv(fd, first, sizeof first, MSG_PEEK | MSG_DONTWAIT) != (ssize_t)sizeof first) return false;
  for (size_t i = 0; i < sizeof methods / sizeof *methods; i++)
    if (!memcmp(first, methods[i], sizeof first)) return true;
  return false;
}

// Hands a duplicate of the socket's descriptor to the HTTP handler, so that closing this connection leaves the socket
// open.
static void give_to_http(struct connection *c) {
  uv_os_fd_t fd;
  int own = uv_fileno((const uv_handle_t *)&c->tcp, &fd) == 0 ? fcntl(fd, F_DUPFD_CLOEXEC, 0) : -1;
  close_socket(c);
  if (own >= 0) c->server->on_http(c->server->http_ctx, own);
}

static void on_alloc(uv_handle_t *handle, size_t suggested, uv_buf_t *to) {
  struct connection *c = handle->data;
  size_t room = 0;
  if (!c->began && !c->balanced && c->server->on_http && begins_as_http(c)) {
    *to = uv_buf_init(NULL, 0); // on_read() gets UV_ENOBUFS, and the bytes stay in the socket
    return;
  }
  c->began = true;
  uint8_t *place = !c->tls && takes_requests(c) && !c->early.len ? frame_room(&c->frame, &room) : NULL;
  c->direct = place != NULL;
  if (!place) {
    place = c->server->scratch;
    room = sizeof c->server->scratch;
  }
  *to = uv_buf_init((char *)place, (unsigned)room);
}

static void take_bytes(struct connection *c, const uint8_t *data, size_t len) {
  size_t used = 0;
  if (c->upgraded && !c->op && !c->early.len && !c->ending) {
    c->on_data(c->upgrade_ctx, data, len);
    return;
  }
  if (!c->upgraded && !c->early.len) {
    while (used < len && takes_requests(c)) used += feed(c, data + used, len - used);
  }
  if (used < len && !c->ending) buf_add(&c->early, data + used, len - used);
  proceed(c);
}

static void take_encrypted(struct connection *c, const uint8_t *data, size_t len) {
  struct buf plain = {0}, wire = {0};
  const char *over = tls_receive(c->tls, data, len, &plain, &wire);
  write_bytes(c, &wire);
  if (plain.len && !c->closing) take_bytes(c, plain.data, plain.len);
  buf_free(&plain);
  buf_free(&wire);
  if (over && *over)
    log_warn("NETWORK", "TLS has failed", "remote:s connectionId:l reason:s", c->remote, (int64_t)c->id, over);
  if (over) lost(c);
}

static void take_input(struct connection *c, const uint8_t *data, size_t len) {
  if (!c->greeted && len) {
    const struct tls *tls = loop_security(c->server->loop)->tls;
    c->greeted = true;
    if (tls && tls_begins(data, len)) c->tls = tls_accept(tls);
  }
  if (c->tls)
    take_encrypted(c, data, len);
  else
    take_bytes(c, data, len);
}

static void take_opening(struct connection *c, const uint8_t *data, size_t len) {
  size_t header;
  if (len) buf_add(&c->opening, data, len);
  if (!proxy_header_find(c->opening.data, c->opening.len, &header)) return;
  c->may_be_proxied = false;
  take_input(c, c->opening.data + header, c->opening.len - header);
  buf_free(&c->opening);
}

static void on_read(uv_stream_t *stream, ssize_t n, const uv_buf_t *from) {
  struct connection *c = stream->data;
  const uint8_t *data = (const uint8_t *)from->base;
  if (n == UV_ENOBUFS && !c->began) {
    give_to_http(c);
    return;
  }
  if (n < 0) {
    lost(c);
    return;
  }
  size_t len = (size_t)n;
  c->server->traffic.bytes_in += n;
  if (c->direct) {
    frame_filled(&c->frame, len);
    frame_grew(c);
    return;
  }
  (c->may_be_proxied ? take_opening : take_input)(c, data, len);
}

static void read_when_due(struct connection *c) {
  bool want = !c->gone && !c->ending && c->early.len < EARLY_BYTES;
  if (want == c->reading) return;
  c->reading = want;
  if (!want)
    (void)uv_read_stop((uv_stream_t *)&c->tcp);
  else if (uv_read_start((uv_stream_t *)&c->tcp, on_alloc, on_read) != 0)
    lost(c);
}

// Starts the next request, resumes reading or closes the connection, whichever is due. Call it after every change of
// state.
static void proceed(struct connection *c) {
  if (c->closing) return;
  if (!c->op && !c->ending && !c->silenced) {
    if (c->upgraded)
      give_early_to_upgrade(c);
    else if (c->gone || unsent(c) <= OUTPUT_BYTES)
      feed_early(c);
  }
  if (c->closing) return;
  read_when_due(c);
  // A request that awaits admission runs even if its sender has disconnected, because it may expect no reply.
  if (awaits_turn(c)) return;
  if (c->silenced && c->has_backlog && c->early.len && !c->ending) return; // its requests run after the repair
  if (!c->op && (c->gone || (c->ending && unsent(c) == 0))) close_socket(c);
}

// --- the hooks of buffers.h ---

static void on_admitted(struct claim *claim) {
  struct connection *c = claim->owner;
  if (!c->closing && !c->ending) frame_grew(c);
  proceed(c);
}

static size_t bytes_moved(const struct claim *claim) {
  const struct connection *c = claim->owner;
  return claim == &c->large ? c->frame.bytes.len : c->queued - unsent(c);
}

static void on_stalled(struct claim *claim) {
  struct connection *c = claim->owner;
  struct error err;
  if (claim == &c->large) {
    (void)error_set(&err, ERR_NetworkTimeout,
                    "The rest of a message of %zu bytes does not come, and other large messages wait for its memory",
                    c->frame.total);
    refuse_frame(c, &err);
  } else {
    log_warn("NETWORK", "Closing a connection that does not read its reply: too much memory is held by unread replies",
             "remote:s connectionId:l unsentBytes:l", c->remote, (int64_t)c->id, (int64_t)unsent(c));
  }
  connection_abort(c, ERR_ClientDisconnect);
}

const struct buffer_hooks connection_buffer_hooks = {on_admitted, bytes_moved, on_stalled};

// --- upgrading and closing by a handler ---

void connection_upgrade(struct connection *c, void (*on_data)(void *ctx, const uint8_t *data, size_t len),
                        void (*on_close)(void *ctx), void *ctx) {
  c->upgraded = true;
  c->on_data = on_data;
  c->on_close = on_close;
  c->upgrade_ctx = ctx;
}

void connection_close(struct connection *c) {
  if (c->upgraded)
    close_socket(c);
  else
    connection_finish(c);
}
