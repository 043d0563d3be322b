// Listening and accepting, and the orderly end of a server.
#include "common/net/server/server.h"

#include <stdlib.h>
#include <sys/resource.h>

#include "common/base/log.h"
#include "common/net/server/borrowed_port.h"
#include "common/base/log_recent.h"
#include "common/net/loop/loop_internal.h"
#include "common/net/remote/realistic.h"
#include "common/net/server/balanced.h"
#include "common/net/server/client_cuts.h"
#include "common/net/server/connection.h"
#include "common/net/server/connection_limit.h"
#include "common/net/server/disconnects.h"
#include "common/net/server/ready_message.h"
#include "common/net/loop/operation_internal.h"
#include "common/net/security/security.h"

enum { BACKLOG = 1024, MAX_LISTENERS = 32 };

bool exempt_internal_connections;

struct listener {
  uv_tcp_t tcp;
  struct server *server;
  bool balanced;
};

// Returns true if the connection uses one of the last descriptors, which are reserved for the daemon's own files and
// connections. A new descriptor is the lowest free number, so a high number shows that few are left, whatever uses the
// others.
static bool takes_reserved_descriptor(const struct connection *c) {
  enum { MOST_RESERVED = 1024, SHARE = 3 }; // a small limit reserves one descriptor in SHARE
  uv_os_fd_t fd;
  struct rlimit files;
  if (uv_fileno((const uv_handle_t *)&c->tcp, &fd) != 0 || getrlimit(RLIMIT_NOFILE, &files) != 0) return false;
  rlim_t reserved = files.rlim_cur / SHARE < MOST_RESERVED ? files.rlim_cur / SHARE : MOST_RESERVED;
  return files.rlim_cur != RLIM_INFINITY && (rlim_t)fd >= files.rlim_cur - reserved;
}

static void on_connection(uv_stream_t *stream, int status) {
  struct server *s = ((struct listener *)stream->data)->server;
  if (status < 0) {
    log_warn("NETWORK", "Cannot accept a connection", "reason:s", uv_strerror(status));
    return;
  }
  struct connection *c = connection_new(s);
  c->balanced = c->may_be_proxied = ((struct listener *)stream->data)->balanced;
  if (uv_accept(stream, (uv_stream_t *)&c->tcp) != 0 || (!exempt_internal_connections && connections_exceed_limit(s))) {
    connection_abort(c, ERR_ClientDisconnect);
  } else if (takes_reserved_descriptor(c)) {
    log_warn("NETWORK", "Connection refused: too few file descriptors are left", "connectionCount:l advice:s",
             (int64_t)s->n_connections - 1, "raise the limit of open files (ulimit -n)");
    connection_abort(c, ERR_ClientDisconnect);
  } else {
    connection_begin(c);
  }
}

[[nodiscard]] static bool listen_error(int port, const char *option, const char *where, int rc, struct error *err) {
  if (rc == UV_EADDRINUSE) {
    return error_set(err, ERR_SocketException,
                     "cannot listen on %s:%d: address already in use: port %d is taken, choose another with %s", where,
                     port, port, option);
  }
  if (rc == UV_EACCES) {
    return error_set(err, ERR_SocketException,
                     "cannot listen on %s:%d: ports below 1024 need special rights, choose another with %s", where,
                     port, option);
  }
  if (rc == UV_EADDRNOTAVAIL) {
    return error_set(err, ERR_SocketException,
                     "cannot listen on %s:%d: this machine has no such address, choose another with --bind_ip", where,
                     port);
  }
  return error_set(err, ERR_SocketException, "cannot listen on %s:%d: %s", where, port, uv_strerror(rc));
}

static void set_port(struct sockaddr *address, int port) {
  if (address->sa_family == AF_INET6)
    ((struct sockaddr_in6 *)address)->sin6_port = htons((uint16_t)port);
  else
    ((struct sockaddr_in *)address)->sin_port = htons((uint16_t)port);
}

static int bound_port(const uv_tcp_t *tcp) {
  struct sockaddr_storage bound;
  int len = sizeof bound;
  if (uv_tcp_getsockname(tcp, (struct sockaddr *)&bound, &len) != 0) return 0;
  return bound.ss_family == AF_INET6 ? ntohs(((struct sockaddr_in6 *)&bound)->sin6_port)
                                     : ntohs(((struct sockaddr_in *)&bound)->sin_port);
}

// Two names in the list of addresses, such as localhost and 127.0.0.1, can resolve to the same address.
static bool listens_already(const struct server *s, const struct sockaddr *address) {
  size_t size = address->sa_family == AF_INET6 ? sizeof(struct sockaddr_in6) : sizeof(struct sockaddr_in);
  for (size_t i = 0; i < s->n_listeners; i++) {
    struct sockaddr_storage bound;
    int len = sizeof bound;
    if (uv_tcp_getsockname(&s->listeners[i].tcp, (struct sockaddr *)&bound, &len) == 0 &&
        !memcmp(&bound, address, size))
      return true;
  }
  return false;
}

// An IPv4 socket may listen beside an IPv6 one on the same port, so the latter must not take both.
static int bind_and_listen(struct listener *l, const struct sockaddr *address) {
  int rc = uv_tcp_bind(&l->tcp, address, address->sa_family == AF_INET6 ? UV_TCP_IPV6ONLY : 0);
  return rc ? rc : uv_listen((uv_stream_t *)&l->tcp, BACKLOG, on_connection);
}

static int listen_on(struct server *s, struct sockaddr *address, int *port, bool balanced) {
  struct listener *l = &s->listeners[s->n_listeners];
  set_port(address, *port);
  if (listens_already(s, address)) return 0;
  int rc = uv_tcp_init(loop_uv(s->loop), &l->tcp);
  if (rc) return rc;
  l->tcp.data = l;
  l->server = s;
  l->balanced = balanced;
  s->n_listeners++;
  rc = bind_and_listen(l, address);
  if (rc == UV_EADDRINUSE && borrowed_port_reclaim(*port)) rc = bind_and_listen(l, address);
  if (!rc) *port = bound_port(&l->tcp); // further addresses share the port that the first one got
  return rc;
}

[[nodiscard]] static bool listen_on_name(struct server *s, const char *name, int *port, bool balanced,
                                         struct error *err) {
  const char *option = balanced ? "loadBalancerPort" : "--port";
  uv_getaddrinfo_t lookup;
  struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_PASSIVE};
  // This blocks the thread, which is harmless before any client is served.
  int rc = uv_getaddrinfo(loop_uv(s->loop), &lookup, NULL, name, NULL, &hints);
  if (rc) return error_set(err, ERR_HostNotFound, "cannot listen on %s: %s", name, uv_strerror(rc));
  size_t listening = 0;
  for (struct addrinfo *a = lookup.addrinfo; a; a = a->ai_next) {
    if (s->n_listeners == MAX_LISTENERS) break;
    int one = listen_on(s, a->ai_addr, port, balanced);
    if (!one) listening++;
    // Skip an address that the machine lacks, because a name like "localhost" may have an IPv6 address on a machine
    // without IPv6. A port that is in use is always an error.
    if (one && (one != UV_EADDRNOTAVAIL && one != UV_EAFNOSUPPORT)) {
      uv_freeaddrinfo(lookup.addrinfo);
      return listen_error(*port, option, name, one, err);
    }
    rc = one ? one : rc;
  }
  uv_freeaddrinfo(lookup.addrinfo);
  return listening || listen_error(*port, option, name, rc, err);
}

void server_stop_accepting(struct server *s) {
  buffers_close(&s->buffers);
  for (size_t i = 0; i < s->n_listeners; i++) {
    uv_handle_t *handle = (uv_handle_t *)&s->listeners[i].tcp;
    if (!uv_is_closing(handle)) uv_close(handle, NULL);
  }
}

// Runs from loop_free(), because the memory can be freed only after the loop has closed the listeners' handles.
static void free_server(void *arg) {
  struct server *s = arg;
  client_cuts_observe(NULL, NULL);
  buf_free(&s->out);
  free(s->listeners);
  free(s);
}

static void apply_client_cuts(void *server) {
  const struct server *s = server;
  for (struct connection *c = s->connections; c; c = c->next) connection_apply_client_cuts(c);
}

static bool listens_beyond_loopback(const struct server *s) {
  for (size_t i = 0; i < s->n_listeners; i++) {
    struct sockaddr_storage bound;
    int len = sizeof bound;
    // A listener has no port if this machine lacks its address.
    if (!bound_port(&s->listeners[i].tcp) ||
        uv_tcp_getsockname(&s->listeners[i].tcp, (struct sockaddr *)&bound, &len) != 0)
      continue;
    if (bound.ss_family == AF_INET6 ? !IN6_IS_ADDR_LOOPBACK(&((struct sockaddr_in6 *)&bound)->sin6_addr)
                                    : ntohl(((struct sockaddr_in *)&bound)->sin_addr.s_addr) >> 24 != IN_LOOPBACKNET)
      return true;
  }
  return false;
}

struct server *server_listen(struct loop *l, const struct server_options *o, server_handler handler, void *ctx,
                             struct error *err) {
  struct server *s = object_new(sizeof *s);
  s->loop = l;
  s->options = *o;
  s->handler = handler;
  s->ctx = ctx;
  s->port = o->port;
  size_t cap = 0;
  s->listeners = array_grow(NULL, &cap, MAX_LISTENERS, sizeof *s->listeners);
  buffers_init(&s->buffers, l, &connection_buffer_hooks);
  loop_at_free(l, free_server, s);
  client_cuts_observe(apply_client_cuts, s);
  for (size_t i = 0; i < o->n_bind_ips; i++) {
    if (listen_on_name(s, o->bind_ips[i], &s->port, false, err)) continue;
    server_stop_accepting(s);
    log_error("NETWORK", "Failed to set up listener", "error:e", err);
    return NULL;
  }
  // A container listens on all its addresses, even if its ports are published only on the host's loopback address.
  if (!loop_security(l)->access_control && listens_beyond_loopback(s) && !getenv("SHARDLET_PUBLISHED_ON_LOOPBACK"))
    log_startup_warning("CONTROL", "Access control is not enabled, and this server listens beyond loopback. Every "
                                   "client that reaches it can read and change all data");
  log_info("NETWORK", "Listening", "what:s port:d", o->what, s->port);
  ready_messages_log(s->port, loop_security(l)->tls);
  return s;
}

bool server_listen_balanced(struct server *s, int port, void (*on_close)(void *ctx, uint64_t connection),
                            struct error *err) {
  s->on_balanced_close = on_close;
  for (size_t i = 0; i < s->options.n_bind_ips; i++)
    if (!listen_on_name(s, s->options.bind_ips[i], &port, true, err)) return false;
  log_info("NETWORK", "Listening for a load balancer", "port:d", port);
  return true;
}

void server_on_http(struct server *s, void (*fn)(void *ctx, int socket), void *ctx) {
  s->on_http = fn;
  s->http_ctx = ctx;
}

void server_select_survivors(struct server *s, bool (*outlives_client)(void *ctx, const bson_t *command), void *ctx) {
  s->outlives_client = realistic_failures ? outlives_client : NULL;
  s->survivors_ctx = ctx;
}

bool server_end_survivors(struct operation *op, struct server *s, struct error *err) {
  while (s->n_departed) {
    for (struct connection *c = s->connections; c; c = c->next)
      if (c->departed_bytes) operation_kill(c->op, ERR_ClientDisconnect);
    if (!op_sleep(op, 1, err)) return false;
  }
  return true;
}

int server_port(const struct server *s) {
  return s->port;
}

struct server_traffic server_traffic(const struct server *s) {
  return s->traffic;
}

bool server_has_connection(const struct server *s, uint64_t id) {
  for (const struct connection *c = s->connections; c; c = c->next)
    if (c->id == id) return !c->gone && !c->closing;
  return false;
}

size_t server_connections(const struct server *s, size_t *total_created) {
  if (total_created) *total_created = s->n_created;
  return s->n_connections;
}

size_t server_connections_left(const struct server *s) {
  size_t most = s->options.max_connections;
  return most > connections_counted(s) ? most - connections_counted(s) : 0;
}

static void each_connection(struct server *s, void (*fn)(struct connection *c, int32_t code), int32_t code) {
  struct connection *next;
  for (struct connection *c = s->connections; c; c = next) {
    next = c->next;
    fn(c, code);
  }
}

static void end_request(struct connection *c, int32_t code) {
  if (c->op) operation_kill(c->op, code);
  if (c->upgraded)
    connection_close(c);
  else
    connection_finish(c);
}

void server_close(struct operation *op, struct server *s, int32_t code, int64_t grace_ms) {
  s->closing = true;
  s->closing_code = code;
  server_stop_accepting(s);
  each_connection(s, end_request, code);
  struct error err;
  int64_t until = loop_now_ms(op->loop) + grace_ms;
  while (s->connections && loop_now_ms(op->loop) < until) {
    bool timed_out;
    if (!event_wait_for(op, &s->changed, until - loop_now_ms(op->loop), &timed_out, &err)) break;
  }
  each_connection(s, connection_abort, code);
  while (s->connections) event_await(op, &s->changed); // requests that were killed end by themselves
}
