// libmicrohttpd runs whenever one of its sockets is ready, and none of its callbacks waits.
//
// Only a browser on this machine may use the page. Each check closes another way in:
// - The owner reports no closure, as it does if the cluster requires a password or TLS.
// - Both ends of the connection are loopback addresses, unless the port is forwarded.
// - Host names this machine, so another site's name that resolves to 127.0.0.1 is rejected.
// - Origin, if present, is this server. The events, the requests and the actions also require the token, which only the page has.
#include "common/tools/live_view/web.h"

#include <microhttpd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/clock.h"
#include "common/base/log.h"
#include "common/base/version.h"
#include "common/bson/doc.h"
#include "common/service/faults/daemon_names.h"
#include "common/tools/control/launcher_client.h"
#include "common/tools/control/user_commands.h"
#include "common/tools/live_view/files.h"
#include "common/tools/live_view/json.h"
#include "common/tools/observer/request_list.h"

enum { IDLE_SECONDS = 60, MOST_SOCKETS = 100, BODY_BYTES = 4096, STREAM_BLOCK = 32 * 1024 };
// Events go out together: a write to the socket costs more than making one, and the picture is 300 ms behind anyway.
enum { GATHER_MS = 100 };

struct web {
  struct web_owner owner;
  struct MHD_Daemon *daemon; // NULL until the first browser comes
  uv_poll_t poll;
  uv_timer_t timer, gathering;
  int handles; // that are not closed yet
  bool closing;
  struct page *pages;
  struct body *waiting; // the suspended GET /requests
  char token[33];
};

// A browser that listens to the stream.
struct page {
  struct web *web;
  struct MHD_Connection *connection;
  bool suspended;
  struct buf hello; // goes before the journal
  uint64_t next;    // event of the journal
  size_t sent;      // bytes of the hello, then of that event
  struct page *after, *before;
};

struct body { // a request's, as it comes
  char data[BODY_BYTES];
  size_t len;
  bool too_long;
  struct MHD_Connection *connection; // set when a GET /requests begins to wait
  char *list;                        // its answer, or NULL if the daemons are unknown
  struct body *next;
};

// --- turns ---

static void on_timer(uv_timer_t *timer);

static void run(struct web *w) {
  MHD_UNSIGNED_LONG_LONG ms;
  if (w->closing) return;
  (void)MHD_run(w->daemon);
  if (MHD_get_timeout(w->daemon, &ms) == MHD_YES) (void)uv_timer_start(&w->timer, on_timer, ms, 0);
}

static void on_timer(uv_timer_t *timer) {
  run(timer->data);
}

static void on_ready(uv_poll_t *poll, int status, int events) {
  run(poll->data);
}

static void send_news(uv_timer_t *timer) {
  struct web *w = timer->data;
  for (struct page *p = w->pages; p; p = p->after) {
    if (!p->suspended || !journal_at(w->owner.journal, p->next)) continue;
    p->suspended = false;
    MHD_resume_connection(p->connection);
  }
  run(w);
}

void web_news(struct web *w) {
  if (!w->pages || w->closing || uv_is_active((uv_handle_t *)&w->gathering)) return;
  (void)uv_timer_start(&w->gathering, send_news, GATHER_MS, 0);
}

void web_publish(struct web *w, const char *type, const bson_t *fields) {
  json_fields(journal_event(w->owner.journal, type), fields);
  journal_end(w->owner.journal);
  web_news(w);
}

// --- guards ---

static bool is_loopback(const struct sockaddr *a) {
  if (a->sa_family == AF_INET) return ntohl(((const struct sockaddr_in *)a)->sin_addr.s_addr) >> 24 == 127;
  if (a->sa_family != AF_INET6) return false;
  const struct in6_addr *six = &((const struct sockaddr_in6 *)a)->sin6_addr;
  return IN6_IS_ADDR_LOOPBACK(six) || (IN6_IS_ADDR_V4MAPPED(six) && six->s6_addr[12] == 127);
}

bool web_admits(const struct web *w, const struct sockaddr_storage *client, const struct sockaddr_storage *server) {
  return w->owner.forwarded ||
         (is_loopback((const struct sockaddr *)client) && is_loopback((const struct sockaddr *)server));
}

static bool admits_socket(const struct web *w, int socket) {
  struct sockaddr_storage own, peer;
  socklen_t own_len = sizeof own, peer_len = sizeof peer;
  return getsockname(socket, (struct sockaddr *)&own, &own_len) == 0 &&
         getpeername(socket, (struct sockaddr *)&peer, &peer_len) == 0 && web_admits(w, &peer, &own);
}

static bool names_this_machine(const char *host) {
  static const char *const names[] = {"127.0.0.1", "localhost", "[::1]"};
  for (size_t i = 0; host && i < sizeof names / sizeof *names; i++) {
    size_t len = strlen(names[i]);
    if (strncmp(host, names[i], len) != 0) continue;
    const char *port = host + len;
    if (!*port || (*port == ':' && strspn(port + 1, "0123456789") == strlen(port + 1))) return true;
  }
  return false;
}

static const char *closure(const struct web *w) {
  return w->owner.closure(w->owner.ctx);
}

static bool find_file(const struct web *w, const char *url, struct page_file *file) {
  return page_file_find(!strcmp(url, "/") ? w->owner.home : url, file);
}

// Returns true if a rejected GET has the status 200, for which start scripts wait. Its body is only the reason.
static bool is_readiness_check(const struct web *w, struct MHD_Connection *c, const char *url) {
  if (MHD_lookup_connection_value(c, MHD_HEADER_KIND, "Origin")) return false;
  bool of_view = !strcmp(url, "/events") || !strcmp(url, "/act") || !strcmp(url, "/requests") ||
                 find_file(w, url, &(struct page_file){0});
  return !strcmp(url, "/") || (closure(w) && !of_view);
}

// NULL: it may ask. Else why not.
static const char *objection(const struct web *w, struct MHD_Connection *c) {
  const union MHD_ConnectionInfo *info = MHD_get_connection_info(c, MHD_CONNECTION_INFO_CONNECTION_FD);
  const char *host = MHD_lookup_connection_value(c, MHD_HEADER_KIND, "Host");
  const char *origin = MHD_lookup_connection_value(c, MHD_HEADER_KIND, "Origin");
  if (closure(w)) return closure(w);
  if (!info || !admits_socket(w, info->connect_fd)) return w->owner.remote;
  if (!names_this_machine(host))
    return "The live view is available only under the names 127.0.0.1, localhost and [::1].\n";
  if (origin && (strncmp(origin, "http://", 7) != 0 || strcmp(origin + 7, host) != 0))
    return "The live view rejects requests from other origins.\n";
  return NULL;
}

static bool has_token(const struct web *w, struct MHD_Connection *c) {
  const char *token = MHD_lookup_connection_value(c, MHD_GET_ARGUMENT_KIND, "token");
  return token && !strcmp(token, w->token);
}

// --- answers ---

static enum MHD_Result answer(struct MHD_Connection *c, unsigned status, const char *type, struct MHD_Response *r) {
  static const char *const headers[][2] = {
      {"Cache-Control", "no-store"},
      {"X-Content-Type-Options", "nosniff"},
      {"Referrer-Policy", "no-referrer"},
      {"Cross-Origin-Resource-Policy", "same-origin"},
      // The hash allows the inline script of the HTML files.
      {"Content-Security-Policy",
       "default-src 'self'; script-src 'self' 'sha256-6sSJrK9EQyAPz45V7CG7r3xG970coB58plAWt6l8Xg0='; "
       "img-src 'self' data:; frame-ancestors 'none'; base-uri 'none'; form-action 'none'"},
  };
  if (!r) return MHD_NO;
  (void)MHD_add_response_header(r, "Content-Type", type);
  for (size_t i = 0; i < sizeof headers / sizeof *headers; i++)
    (void)MHD_add_response_header(r, headers[i][0], headers[i][1]);
  enum MHD_Result ok = MHD_queue_response(c, status, r);
  MHD_destroy_response(r);
  return ok;
}

static enum MHD_Result answer_text(struct MHD_Connection *c, unsigned status, const char *type, const char *text) {
  return answer(c, status, type,
                MHD_create_response_from_buffer(strlen(text), (void *)(uintptr_t)text, MHD_RESPMEM_MUST_COPY));
}

// An HTML file gets the token in place of {token}.
static enum MHD_Result answer_file(const struct web *w, struct MHD_Connection *c, const struct page_file *f) {
  static const char mark[] = "{token}";
  size_t len = f->len;
  const char *at = !strncmp(f->type, "text/html", 9) ? memmem(f->data, len, mark, sizeof mark - 1) : NULL;
  if (!at) {
    void *data = (void *)(uintptr_t)f->data; // never written to
    return answer(c, MHD_HTTP_OK, f->type, MHD_create_response_from_buffer(len, data, MHD_RESPMEM_PERSISTENT));
  }
  struct buf page __attribute__((cleanup(buf_cleanup))) = {0};
  buf_add(&page, f->data, (size_t)(at - f->data));
  buf_add(&page, w->token, strlen(w->token));
  at += sizeof mark - 1;
  buf_add(&page, at, (size_t)(f->data + len - at));
  return answer(c, MHD_HTTP_OK, f->type, MHD_create_response_from_buffer(page.len, page.data, MHD_RESPMEM_MUST_COPY));
}

// --- the stream of events ---

// Gives what there is; when there is nothing, the connection sleeps until web_news().
static ssize_t read_events(void *cls, uint64_t pos, char *to, size_t max) {
  struct page *p = cls;
  struct journal *j = p->web->owner.journal;
  size_t n = 0;
  if (p->hello.data) {
    n = p->hello.len - p->sent < max ? p->hello.len - p->sent : max;
    memcpy(to, p->hello.data + p->sent, n);
    p->sent += n;
    if (p->sent < p->hello.len) return (ssize_t)n;
    buf_free(&p->hello);
    p->sent = 0;
  }
  while (n < max) {
    if (!p->sent && p->next < journal_oldest(j)) p->next = journal_oldest(j); // it was too slow
    const struct buf *event = journal_at(j, p->next);
    if (!event) {
      if (!p->sent) break;
      return MHD_CONTENT_READER_END_WITH_ERROR; // dropped in its middle: the browser comes again
    }
    size_t part = event->len - p->sent < max - n ? event->len - p->sent : max - n;
    memcpy(to + n, event->data + p->sent, part);
    n += part;
    p->sent += part;
    if (p->sent < event->len) break;
    p->sent = 0;
    p->next++;
  }
  if (n) return (ssize_t)n;
  p->suspended = true;
  MHD_suspend_connection(p->connection);
  return 0;
}

static void forget_page(void *cls) {
  struct page *p = cls;
  struct web *w = p->web;
  if (p->after) p->after->before = p->before;
  if (p->before)
    p->before->after = p->after;
  else
    w->pages = p->after;
  buf_free(&p->hello);
  free(p);
  if (!w->closing) w->owner.page_closes(w->owner.ctx);
}

static void write_hello(struct page *p) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  const struct web_owner *owner = &p->web->owner;
  bson_t *hello =
      ARENA_BCON(a, "version", BCON_UTF8(shardlet_own_version), "container", BCON_BOOL(runs_in_container()));
  if (runs_in_pod()) BSON_APPEND_UTF8(hello, "kubectl", kubectl_command(a));
  BSON_APPEND_UTF8(hello, "compose", user_compose_command(a));
  BSON_APPEND_INT64(hello, "backlog", (int64_t)(journal_next(owner->journal) - p->next));
  owner->page_opens(owner->ctx, hello);
  // Otherwise the page builds its commands from its own address, which is that of a router.
  if (runs_in_container() || launcher_there() || !doc_has(hello, "router"))
    BSON_APPEND_UTF8(hello, "command", user_command(a, "{words}"));
  buf_printf(&p->hello, "retry: 1000\ndata: {\"type\":\"hello\",\"at\":%lld", (long long)clock_wall_ms());
  json_fields(&p->hello, hello);
  buf_printf(&p->hello, "}\n\n");
}

// A browser that lost the stream says which event it had last.
static enum MHD_Result answer_stream(struct web *w, struct MHD_Connection *c) {
  const char *last = MHD_lookup_connection_value(c, MHD_HEADER_KIND, "Last-Event-ID");
  if (!last) last = MHD_lookup_connection_value(c, MHD_GET_ARGUMENT_KIND, "after");
  struct page *p = object_new(sizeof *p);
  p->web = w;
  p->connection = c;
  p->after = w->pages;
  if (p->after) p->after->before = p;
  w->pages = p;
  struct journal *j = w->owner.journal;
  uint64_t seen = last ? strtoull(last, NULL, 10) + 1 : 0;
  p->next = seen > journal_oldest(j) && seen <= journal_next(j) ? seen : journal_oldest(j);
  write_hello(p);
  return answer(c, MHD_HTTP_OK, "text/event-stream",
                MHD_create_response_from_callback(MHD_SIZE_UNKNOWN, STREAM_BLOCK, read_events, p, forget_page));
}

// --- the application's requests ---

static enum MHD_Result answer_list(struct web *w, struct MHD_Connection *c, struct body *b) {
  if (b->list) return answer_text(c, MHD_HTTP_OK, "application/json", b->list);
  if (b->connection)
    return answer_text(c, MHD_HTTP_SERVICE_UNAVAILABLE, "text/plain", "No daemon has responded yet.\n");
  b->connection = c;
  b->next = w->waiting;
  w->waiting = b;
  MHD_suspend_connection(c);
  w->owner.wants_requests(w->owner.ctx);
  return MHD_YES;
}

static void resume_waiting(struct web *w, const char *json) {
  for (; w->waiting; w->waiting = w->waiting->next) {
    w->waiting->list = bson_strdup(json);
    MHD_resume_connection(w->waiting->connection);
  }
}

struct encoding {
  const bson_t *list;
  char *json;
};

static void encode(void *encoding) {
  struct encoding *e = encoding;
  e->json = bson_as_relaxed_extended_json(e->list, NULL);
}

void web_serve_requests(struct operation *op, struct web *w, const struct observer *o) {
  if (!w->waiting || (o && !evidence_is_complete(o->evidence))) return;
  struct encoding e = {o ? request_list_fetch(op, &(struct request_reader){o->evidence, o->call, o->ctx}) : NULL};
  if (e.list) op_run_in_pool(op, encode, &e); // A list of some megabytes would hold up a router's clients.
  resume_waiting(w, e.json);
  bson_free(e.json);
  run(w);
}

// --- requests ---

static enum MHD_Result answer_order(struct web *w, struct MHD_Connection *c, const struct body *b) {
  bson_error_t bad;
  struct error err = {0};
  bson_t *order = b->too_long ? NULL : bson_new_from_json((const uint8_t *)b->data, (ssize_t)b->len, &bad);
  bool ok = order ? w->owner.act(w->owner.ctx, order, &err)
                  : error_set(&err, ERR_BadValue, "The request is not valid JSON or is too long.");
  if (order) bson_destroy(order);
  if (ok) return answer_text(c, MHD_HTTP_ACCEPTED, "application/json", "{}");
  struct buf text __attribute__((cleanup(buf_cleanup))) = {0};
  buf_printf(&text, "{\"error\":");
  json_text(&text, err.message);
  buf_printf(&text, "}");
  return answer_text(c, MHD_HTTP_BAD_REQUEST, "application/json", buf_str(&text));
}

static enum MHD_Result on_request(void *cls, struct MHD_Connection *c, const char *url, const char *method,
                                  const char *version, const char *data, size_t *len, void **state) {
  static const char plain[] = "text/plain; charset=utf-8";
  struct web *w = cls;
  struct body *b = *state;
  if (!b) { // the headers are there
    *state = object_new(sizeof *b);
    return MHD_YES;
  }
  if (*len) {
    b->too_long = b->too_long || *len > sizeof b->data - b->len;
    if (!b->too_long) memcpy(b->data + b->len, data, *len);
    if (!b->too_long) b->len += *len;
    *len = 0;
    return MHD_YES;
  }
  const char *no = objection(w, c);
  bool reads = !strcmp(method, "GET") || !strcmp(method, "HEAD"), stream = !strcmp(url, "/events");
  if (no) return answer_text(c, reads && is_readiness_check(w, c, url) ? MHD_HTTP_OK : MHD_HTTP_FORBIDDEN, plain, no);
  bool act = !strcmp(url, "/act"), list = !strcmp(url, "/requests");
  if (act || stream || list) {
    if (!has_token(w, c)) return answer_text(c, MHD_HTTP_FORBIDDEN, plain, "The token is invalid. Reload the page.\n");
    if (stream && !strcmp(method, "GET")) return answer_stream(w, c);
    if (list && !strcmp(method, "GET")) return answer_list(w, c, b);
    if (act && !strcmp(method, "POST")) return answer_order(w, c, b);
  }
  struct page_file file;
  if (reads && find_file(w, url, &file)) {
    if (strcmp(url, "/") != 0) w->owner.page_loads(w->owner.ctx); // Health checks fetch "/" all the time.
    return answer_file(w, c, &file);
  }
  return answer_text(c, reads ? MHD_HTTP_NOT_FOUND : MHD_HTTP_METHOD_NOT_ALLOWED, plain, "Not found.\n");
}

static void on_completed(void *cls, struct MHD_Connection *c, void **state, enum MHD_RequestTerminationCode how) {
  struct body *b = *state;
  if (b) bson_free(b->list);
  free(b);
  *state = NULL;
}

// --- beginning and end ---

static bool start_daemon(struct web *w) {
  unsigned flags = MHD_USE_EPOLL | MHD_USE_NO_LISTEN_SOCKET | MHD_ALLOW_SUSPEND_RESUME;
  w->daemon = MHD_start_daemon(flags, 0, NULL, NULL, on_request, w, MHD_OPTION_NOTIFY_COMPLETED, on_completed, NULL,
                               MHD_OPTION_CONNECTION_TIMEOUT, (unsigned)IDLE_SECONDS, MHD_OPTION_CONNECTION_LIMIT,
                               (unsigned)MOST_SOCKETS, MHD_OPTION_END);
  const union MHD_DaemonInfo *info = w->daemon ? MHD_get_daemon_info(w->daemon, MHD_DAEMON_INFO_EPOLL_FD) : NULL;
  if (!info) {
    log_warn("NETWORK", "Cannot serve the live view", NULL);
    return false;
  }
  uv_loop_t *loop = loop_uv(w->owner.loop);
  (void)uv_poll_init(loop, &w->poll, info->epoll_fd);
  (void)uv_timer_init(loop, &w->timer);
  (void)uv_timer_init(loop, &w->gathering);
  w->handles = 3;
  w->poll.data = w->gathering.data = w->timer.data = w;
  return uv_poll_start(&w->poll, UV_READABLE, on_ready) == 0;
}

struct web *web_new(const struct web_owner *owner) {
  struct web *w = object_new(sizeof *w);
  w->owner = *owner;
  uint64_t secret[2];
  random_bytes(secret, sizeof secret);
  (void)snprintf(w->token, sizeof w->token, "%016llx%016llx", (unsigned long long)secret[0],
                 (unsigned long long)secret[1]);
  return w;
}

void web_accept(void *arg, int socket) {
  struct web *w = arg;
  struct sockaddr_storage peer;
  socklen_t len = sizeof peer;
  if (w->closing || (!w->daemon && !start_daemon(w)) || getpeername(socket, (struct sockaddr *)&peer, &len) != 0) {
    close(socket);
    return;
  }
  (void)MHD_add_connection(w->daemon, socket, (struct sockaddr *)&peer, len); // closes it when it fails
  run(w);
}

static void on_closed(uv_handle_t *handle) {
  struct web *w = handle->data;
  if (--w->handles == 0) free(w);
}

void web_free(struct web *w) {
  w->closing = true;
  if (!w->daemon) {
    free(w);
    return;
  }
  for (struct page *p = w->pages; p; p = p->after)
    if (p->suspended) MHD_resume_connection(p->connection);
  resume_waiting(w, NULL);
  (void)uv_poll_stop(&w->poll);
  MHD_stop_daemon(w->daemon);
  uv_close((uv_handle_t *)&w->poll, on_closed);
  uv_close((uv_handle_t *)&w->timer, on_closed);
  uv_close((uv_handle_t *)&w->gathering, on_closed);
}
