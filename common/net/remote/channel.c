// An outgoing connection. It reads continuously, so it notices a close by the peer even while it is idle.
#include "common/net/remote/channel.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdlib.h>

#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/net/address.h"
#include "common/net/loop/loop_internal.h"
#include "common/net/loop/trace_notices.h"
#include "common/net/remote/delay_line.h"
#include "common/net/remote/links.h"
#include "common/net/security/security.h"
#include "common/net/server/cut.h"

// A peer can vanish without closing the connection, for example if a cable is pulled or a container is cut off its
// network. The connection then ends after these times, whether or not data is in flight, so that a new connection can
// reach the peer at a new address.
enum { KEEPALIVE_SECONDS = 10, UNACKNOWLEDGED_MS = 10000 };

static bool write_bytes(struct channel *c, struct buf *bytes, bool *sent);
static bool write_now(struct channel *c, struct buf *bytes, bool *sent);
static void start_reading(struct channel *c);
static void take_input(struct channel *c, const uint8_t *data, ssize_t n);

// --- cut links ---

// Imitates TCP on a network that drops all packets. The traffic continues if the link returns in time.
struct silence {
  uv_timer_t timer;
  struct channel *channel;
  int64_t since_ms;
  struct buf unsent;
};

static void free_silence(uv_handle_t *timer) {
  struct silence *s = timer->data;
  buf_free(&s->unsent);
  free(s);
}

static void end_silence(struct channel *c) {
  if (c->silence) uv_close((uv_handle_t *)&c->silence->timer, free_silence);
  c->silence = NULL;
}

static void check_silence(uv_timer_t *timer) {
  struct silence *s = timer->data;
  struct channel *c = s->channel;
  bool sent;
  if (!link_is_cut(c->host, c->port)) {
    end_silence(c);
    if (!c->fail_code) start_reading(c);
    if (s->unsent.len) (void)write_now(c, &s->unsent, &sent);
  } else if (loop_now_ms(c->loop) - s->since_ms >= UNACKNOWLEDGED_MS) {
    channel_fail(c, ERR_HostUnreachable, uv_strerror(UV_ETIMEDOUT));
  }
}

// Returns whether the channel must hold back its traffic. Begins the silence if the link is newly cut.
static bool keeps_silent(struct channel *c) {
  enum { CHECK_MS = 50 };
  if (c->silence) return true;
  if (c->control || !link_is_cut(c->host, c->port)) return false;
  struct silence *s = c->silence = object_new(sizeof *s);
  s->channel = c;
  s->since_ms = loop_now_ms(c->loop);
  (void)uv_timer_init(loop_uv(c->loop), &s->timer);
  s->timer.data = s;
  (void)uv_timer_start(&s->timer, check_silence, CHECK_MS, CHECK_MS);
  return true;
}

// --- slow links ---

// This much may be under way in each direction, as in a TCP window. That is 200 MB/s at a round trip of 300 ms.
enum { WINDOW_BYTES = 32 * 1024 * 1024 };

// The traffic that follows a delay must not overtake the packets that still wait.
static bool is_delayed(const struct channel *c, const struct delay_line *line) {
  return !c->control && (!delay_line_is_empty(line) || link_delay_ms(c->host));
}

static void arrive_here(void *channel, struct packet *p) {
  struct channel *c = channel;
  if (c->fail_code) return;
  if (p->kind == PACKET_HANDSHAKE) {
    if (!keeps_silent(c)) start_reading(c);
    return;
  }
  if (c->window_is_full && delay_line_bytes(c->inward) < WINDOW_BYTES) {
    c->window_is_full = false;
    if (!c->silence) start_reading(c);
  }
  if (!c->fail_code) take_input(c, p->bytes.data, p->kind == PACKET_END ? p->error : (ssize_t)p->bytes.len);
}

static void delay_input(struct channel *c, struct packet p) {
  if (!c->inward) c->inward = delay_line_new(c->loop, c->host, arrive_here, c);
  delay_line_add(c->inward, p);
  c->window_is_full = delay_line_bytes(c->inward) >= WINDOW_BYTES;
  if (c->window_is_full || p.kind == PACKET_END) (void)uv_read_stop((uv_stream_t *)&c->tcp);
}

static void arrive_at_peer(void *channel, struct packet *p) {
  bool sent;
  if (p->kind == PACKET_HANDSHAKE)
    delay_input(channel, *p);
  else
    (void)write_now(channel, &p->bytes, &sent); // A failure fails the channel.
}

static void delay_output(struct channel *c, struct packet p) {
  if (!c->outward) c->outward = delay_line_new(c->loop, c->host, arrive_at_peer, c);
  delay_line_add(c->outward, p);
}

// --- closing and failing ---

static void on_closed(uv_handle_t *handle) {
  struct channel *c = handle->data;
  buf_free(&c->frame.bytes);
  buf_free(&c->early);
  tls_session_free(c->tls);
  bson_free(c->host);
  free(c);
}

void channel_close(struct channel *c) {
  c->on_fail = NULL;
  end_silence(c);
  delay_line_close(c->outward);
  delay_line_close(c->inward);
  if (c->control) cut_set_exempt(c->loop, &c->tcp, false);
  if (!c->fail_code) c->fail_code = ERR_HostUnreachable;
  uv_close((uv_handle_t *)&c->tcp, on_closed);
}

void channel_fail(struct channel *c, int32_t code, const char *text) {
  if (c->fail_code) return;
  c->fail_code = code;
  c->fail_text = text;
  (void)uv_read_stop((uv_stream_t *)&c->tcp);
  event_signal(&c->progress);
  if (c->on_fail) c->on_fail(c->ctx, c);
}

[[nodiscard]] static bool failure(const struct channel *c, struct error *err) {
  return error_set(err, c->fail_code, "%s", c->fail_text);
}

// Waits for c->progress; false when until_ms passes first or the operation ends.
[[nodiscard]] static bool wait_progress(struct operation *op, struct channel *c, int64_t until_ms, struct error *err) {
  bool timed_out;
  int64_t left = until_ms == INT64_MAX ? INT64_MAX : until_ms - loop_now_ms(op->loop);
  if (event_wait_for(op, &c->progress, left, &timed_out, err)) return true;
  if (timed_out) (void)error_set(err, ERR_NetworkTimeout, "no answer in time");
  return wait_name_timeout(op, err);
}

// --- input ---

static void on_alloc(uv_handle_t *handle, size_t suggested, uv_buf_t *to) {
  struct channel *c = handle->data;
  size_t room = 0;
  if (c->call ? c->silence != NULL : keeps_silent(c)) { // take_notices() explains the exception
    *to = uv_buf_init(NULL, 0);                         // on_read() gets UV_ENOBUFS, and the bytes stay in the socket
    return;
  }
  bool copies = c->tls || c->ignores_input || c->early.len || is_delayed(c, c->inward);
  uint8_t *place = copies ? NULL : frame_room(&c->frame, &room);
  c->direct = place != NULL;
  *to = uv_buf_init((char *)(place ? place : c->scratch), place ? (unsigned)room : CHANNEL_READ_BYTES);
}

static void take_bytes(struct channel *c, const uint8_t *data, size_t len) {
  struct error err;
  size_t used = 0;
  if (c->ignores_input) return;
  if (!frame_whole(&c->frame) && !frame_feed(&c->frame, data, len, &used, &err)) {
    channel_fail(c, ERR_HostUnreachable, "the other side does not speak the MongoDB protocol");
    return;
  }
  if (used < len) buf_add(&c->early, data + used, len - used);
}

static void take_encrypted(struct channel *c, const uint8_t *data, size_t len) {
  struct buf plain = {0}, wire = {0};
  bool sent, shaking_hands = !tls_established(c->tls);
  const char *over = tls_receive(c->tls, data, len, &plain, &wire);
  if (wire.len) (void)write_bytes(c, &wire, &sent);
  if (plain.len && !c->fail_code) take_bytes(c, plain.data, plain.len);
  buf_free(&plain);
  buf_free(&wire);
  if (over) channel_fail(c, ERR_HostUnreachable, *over ? over : "connection closed by the other side");
  if (shaking_hands) event_signal(&c->progress);
}

// Removes the notices that have arrived. A cut link drops them, and it begins its silence only with the reply. The notices
// would otherwise make a long call time out during a cut that it survives without them.
static void take_notices(struct channel *c) {
  enum { FLAGS_AT = 16, BODY_AT = FLAGS_AT + 5 };
  while (c->frame.bytes.len > FLAGS_AT) {
    if (!(c->frame.bytes.data[FLAGS_AT] & MSG_MORE_TO_COME)) {
      (void)keeps_silent(c);
      return;
    }
    if (!frame_whole(&c->frame)) return;
    struct buf message = frame_take(&c->frame), rest = c->early;
    size_t len = message.len > BODY_AT ? message.len - BODY_AT : 0;
    bson_t notice;
    if ((c->control || !link_is_cut(c->host, c->port)) && len && doc_validate(message.data + BODY_AT, len, NULL) &&
        bson_init_static(&notice, message.data + BODY_AT, len))
      traced_call_hear(c->call, &notice);
    c->early = (struct buf){0};
    if (rest.len) take_bytes(c, rest.data, rest.len);
    buf_free(&rest);
    buf_free(&message);
  }
}

// `n` is libuv's error code if it is negative. `data` is NULL if the bytes are already in the frame.
static void take_input(struct channel *c, const uint8_t *data, ssize_t n) {
  if (n < 0) {
    channel_fail(c, ERR_HostUnreachable, n == UV_EOF ? "connection closed by the other side" : uv_strerror((int)n));
    return;
  }
  if (!data)
    frame_filled(&c->frame, (size_t)n);
  else if (c->tls)
    take_encrypted(c, data, (size_t)n);
  else
    take_bytes(c, data, (size_t)n);
  if (c->call) take_notices(c);
  if (frame_whole(&c->frame)) event_signal(&c->progress);
}

static void on_read(uv_stream_t *stream, ssize_t n, const uv_buf_t *from) {
  struct channel *c = stream->data;
  if (c->silence || (n < 0 && keeps_silent(c))) {
    (void)uv_read_stop(stream);
  } else if (n >= 0 && c->direct) {
    take_input(c, nullptr, n);
  } else if (!is_delayed(c, c->inward)) {
    take_input(c, (const uint8_t *)from->base, n);
  } else if (n < 0) {
    delay_input(c, (struct packet){PACKET_END, .error = (int)n});
  } else if (n) {
    struct packet p = {PACKET_DATA};
    buf_add(&p.bytes, from->base, (size_t)n);
    delay_input(c, p);
  }
}

bool channel_receive(struct operation *op, struct channel *c, int64_t until_ms, struct buf *message,
                     struct error *err) {
  while (!frame_whole(&c->frame) || (c->call && c->silence)) {
    if (c->fail_code) return failure(c, err);
    if (!wait_progress(op, c, until_ms, err)) return false;
  }
  *message = frame_take(&c->frame);
  return true;
}

// --- output ---

struct output {
  uv_write_t write;
  struct channel *c;
  struct buf bytes;
};

static void on_written(uv_write_t *write, int status) {
  struct output *o = write->data;
  struct channel *c = o->c;
  buf_free(&o->bytes);
  free(o);
  if (status < 0 && status != UV_ECANCELED) channel_fail(c, ERR_HostUnreachable, uv_strerror(status));
}

size_t channel_backlog(const struct channel *c) {
  size_t under_way = delay_line_bytes(c->outward);
  return uv_stream_get_write_queue_size((const uv_stream_t *)&c->tcp) + (c->silence ? c->silence->unsent.len : 0) +
         (under_way > WINDOW_BYTES ? under_way - WINDOW_BYTES : 0);
}

static bool write_now(struct channel *c, struct buf *bytes, bool *sent) {
  *sent = false;
  if (c->fail_code) return false;
  if (keeps_silent(c)) {
    buf_add(&c->silence->unsent, bytes->data, bytes->len);
    *sent = true;
    return true;
  }
  uv_buf_t all = uv_buf_init((char *)bytes->data, (unsigned)bytes->len);
  int n = uv_try_write((uv_stream_t *)&c->tcp, &all, 1);
  if (n == UV_EAGAIN) n = 0;
  if (n < 0) {
    channel_fail(c, ERR_HostUnreachable, uv_strerror(n));
    return false;
  }
  *sent = true; // a part that is only queued also counts, because it may be sent before it can be cancelled
  if ((size_t)n == bytes->len) return true;
  struct output *o = object_new(sizeof *o);
  *o = (struct output){.c = c, .bytes = *bytes};
  *bytes = (struct buf){0};
  o->write.data = o;
  uv_buf_t rest = uv_buf_init((char *)o->bytes.data + n, (unsigned)(o->bytes.len - (size_t)n));
  int rc = uv_write(&o->write, (uv_stream_t *)&c->tcp, &rest, 1, on_written);
  if (!rc) return true;
  buf_free(&o->bytes);
  free(o);
  channel_fail(c, ERR_HostUnreachable, uv_strerror(rc));
  return false;
}

static bool write_bytes(struct channel *c, struct buf *bytes, bool *sent) {
  if (c->fail_code || !is_delayed(c, c->outward)) return write_now(c, bytes, sent);
  delay_output(c, (struct packet){PACKET_DATA, *bytes});
  *bytes = (struct buf){};
  *sent = true;
  return true;
}

bool channel_send(struct channel *c, struct buf *bytes, bool *sent) {
  if (!c->tls) return write_bytes(c, bytes, sent);
  struct buf wire __attribute__((cleanup(buf_cleanup))) = {0};
  if (!c->fail_code && !tls_send(c->tls, bytes, &wire)) channel_fail(c, ERR_HostUnreachable, "TLS has failed");
  return write_bytes(c, &wire, sent);
}

// --- connecting ---

// Completes the connection attempt, or resumes after a silence.
static void start_reading(struct channel *c) {
  int status = c->connect_error;
  if (!status && c->loop->cut && !c->control) status = UV_ENETUNREACH;
  if (!status) status = uv_read_start((uv_stream_t *)&c->tcp, on_alloc, on_read);
  if (status && status != UV_EALREADY) {
    channel_fail(c, ERR_HostUnreachable, uv_strerror(status));
    return;
  }
  c->connected = true;
  event_signal(&c->progress);
}

// The kernel can choose a free port as the source of a connection to that same port, and then connects the socket to itself.
static bool reaches_itself(struct channel *c) {
  struct sockaddr_storage own = {0}, peer = {0};
  int own_size = sizeof own, peer_size = sizeof peer;
  return !uv_tcp_getsockname(&c->tcp, (struct sockaddr *)&own, &own_size) &&
         !uv_tcp_getpeername(&c->tcp, (struct sockaddr *)&peer, &peer_size) && !memcmp(&own, &peer, (size_t)own_size);
}

static void on_connected(uv_connect_t *request, int status) {
  struct channel *c = request->data;
  free(request);
  if (status == UV_ECANCELED) return; // cancelled by channel_close()
  c->connect_error = !status && reaches_itself(c) ? UV_ECONNREFUSED : status;
  if (is_delayed(c, c->outward))
    delay_output(c, (struct packet){PACKET_HANDSHAKE}); // TCP's handshake takes a round trip too.
  else if (!keeps_silent(c))
    start_reading(c);
}

static struct channel *start_connecting(struct loop *l, const char *host, bool control, const struct sockaddr *to,
                                        uint8_t *scratch) {
  struct channel *c = object_new(sizeof *c);
  c->loop = l;
  c->scratch = scratch;
  c->host = bson_strdup(host);
  c->control = control;
  if (control) cut_set_exempt(l, &c->tcp, true);
  if (to->sa_family == AF_INET) c->port = ntohs(((const struct sockaddr_in *)to)->sin_port);
  (void)uv_tcp_init(loop_uv(l), &c->tcp);
  c->tcp.data = c;
  uv_connect_t *request = object_new(sizeof *request);
  request->data = c;
  int rc = uv_tcp_connect(request, &c->tcp, to, on_connected);
  if (rc) {
    free(request);
    c->connect_error = rc;
    channel_fail(c, ERR_HostUnreachable, uv_strerror(rc));
    return c;
  }
  (void)uv_tcp_nodelay(&c->tcp, 1);
  (void)uv_tcp_keepalive(&c->tcp, 1, KEEPALIVE_SECONDS);
  uv_os_fd_t fd;
  const unsigned ms = UNACKNOWLEDGED_MS, on = 1;
  if (uv_fileno((uv_handle_t *)&c->tcp, &fd)) return c;
  (void)setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &ms, sizeof ms);
  (void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on); // A daemon may need the source port to listen on.
  return c;
}

// Performs the TLS handshake. It returns false in the same cases as wait_progress(). A failed handshake fails the
// channel instead.
[[nodiscard]] static bool start_tls(struct operation *op, struct channel *c, const char *host, int64_t until_ms,
                                    struct error *err) {
  const struct tls *tls = loop_security(op->loop)->tls;
  const char *name;
  int port;
  if (tls_mode(tls) < TLS_PREFERRED) return true;
  if (!address_split(op->arena, host, &name, &port, err)) return false;
  c->tls = tls_connect(tls, name);
  take_encrypted(c, NULL, 0);
  while (!c->fail_code && !tls_established(c->tls))
    if (!wait_progress(op, c, until_ms, err)) return false;
  if (c->fail_code) log_warn("NETWORK", "TLS has failed", "host:s reason:s", host, c->fail_text);
  return true;
}

void opening_fail(struct opening *o, int32_t code, const char *text) {
  o->fail_code = code;
  o->fail_text = text;
  if (o->c) channel_fail(o->c, code, text);
}

// Returns true if the attempt has failed because this machine has no IPv6. Many hosts files list ::1 nevertheless.
static bool lacks_ipv6(const struct sockaddr *to, int error) {
  return to->sa_family == AF_INET6 &&
         (error == UV_EAFNOSUPPORT || error == UV_EADDRNOTAVAIL || error == UV_ENETUNREACH);
}

struct channel *channel_open(struct operation *op, const char *host, uint8_t *scratch, struct opening *o,
                             int64_t until_ms, struct error *err) {
  struct addresses a;
  struct opening own = {0};
  if (!o) o = &own;
  if (!address_resolve(op, host, until_ms, &a, err)) return NULL;
  bool waited = true;
  size_t refused = 0, unusable = 0;
  // after a timeout or an interruption, no further address is tried.
  for (size_t i = 0; i < a.n && waited && !o->fail_code; i++) {
    struct channel *c = o->c = start_connecting(op->loop, host, o->control, (const struct sockaddr *)&a.at[i], scratch);
    while (waited && !c->connected && !c->fail_code) waited = wait_progress(op, c, until_ms, err);
    if (waited && !c->fail_code) waited = start_tls(op, c, host, until_ms, err);
    if (waited && !c->fail_code) return c;
    if (waited) (void)failure(c, err);
    refused += !c->silence && c->connect_error == UV_ECONNREFUSED;
    unusable += lacks_ipv6((const struct sockaddr *)&a.at[i], c->connect_error);
    channel_close(c);
    o->c = NULL;
  }
  o->refused = refused && refused + unusable == a.n;
  if (waited && o->fail_code) (void)error_set(err, o->fail_code, "%s", o->fail_text);
  (void)error_prefix(err, "Error connecting to %s", host);
  return NULL;
}
