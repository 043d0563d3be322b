#include "deploy/cli/watch/page/listener.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/buf.h"
#include "common/net/server/borrowed_port.h"

enum { BACKLOG = 64 };

struct polled_socket {
  uv_poll_t poll;
  int fd; // -1 if it is unused
};

struct listener {
  struct listener_settings settings; // with the port in use
  struct polled_socket browsers, reclaims;
  int open_handles;
};

static void on_browser(uv_poll_t *poll, int status, int events) {
  const struct listener *l = poll->data;
  int fd = accept4(l->browsers.fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
  if (fd >= 0) l->settings.on_accept(l->settings.ctx, fd);
}

static void on_reclaim(uv_poll_t *poll, int status, int events) {
  const struct listener *l = poll->data;
  l->settings.on_reclaim(l->settings.ctx);
}

static void start_polling(struct listener *l, struct polled_socket *s, int fd, uv_poll_cb on_readable) {
  s->fd = fd;
  if (fd < 0) return;
  (void)uv_poll_init(loop_uv(l->settings.loop), &s->poll, fd);
  s->poll.data = l;
  l->open_handles++;
  (void)uv_poll_start(&s->poll, UV_READABLE, on_readable);
}

// Returns the socket and sets settings->port, or returns -1 and sets errno.
static int listen_on(struct listener_settings *settings) {
  struct sockaddr_in at = {.sin_family = AF_INET, .sin_port = htons((uint16_t)settings->port)};
  socklen_t len = sizeof at;
  at.sin_addr.s_addr = htonl(settings->everywhere ? INADDR_ANY : INADDR_LOOPBACK);
  int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0), on = 1;
  if (fd < 0) return -1;
  (void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  if (bind(fd, (struct sockaddr *)&at, len) == 0 && listen(fd, BACKLOG) == 0 &&
      getsockname(fd, (struct sockaddr *)&at, &len) == 0) {
    settings->port = ntohs(at.sin_port);
    return fd;
  }
  int cause = errno;
  (void)close(fd);
  errno = cause;
  return -1;
}

struct listener *listener_open(const struct listener_settings *settings, struct error *err) {
  struct listener_settings own = *settings;
  // The announcement comes first, so that the port is never taken without it.
  int reclaims = own.on_reclaim && own.port ? borrowed_port_announce(own.port) : -1, fd = listen_on(&own);
  if (fd < 0 && errno == EADDRINUSE && !own.on_reclaim) {
    if (borrowed_port_reclaim(own.port))
      fd = listen_on(&own);
    else
      errno = EADDRINUSE;
  }
  if (fd < 0) {
    (void)error_set(err, ERR_SocketException, "The live view cannot listen on port %d: %s.", own.port, strerror(errno));
    if (reclaims >= 0) (void)close(reclaims);
    return NULL;
  }
  if (own.on_reclaim && !settings->port) reclaims = borrowed_port_announce(own.port);
  struct listener *l = object_new(sizeof *l);
  l->settings = own;
  start_polling(l, &l->browsers, fd, on_browser);
  start_polling(l, &l->reclaims, reclaims, on_reclaim);
  return l;
}

int listener_port(const struct listener *l) {
  return l->settings.port;
}

static void on_closed(uv_handle_t *handle) {
  struct listener *l = handle->data;
  if (--l->open_handles == 0) free(l);
}

// A child process has a copy of the socket between fork() and execve(), so only shutdown() ends the listening at once.
static void close_socket(struct polled_socket *s) {
  if (s->fd < 0) return;
  uv_close((uv_handle_t *)&s->poll, on_closed);
  (void)shutdown(s->fd, SHUT_RDWR);
  (void)close(s->fd);
}

void listener_close(struct listener *l) {
  if (!l) return;
  close_socket(&l->browsers);
  close_socket(&l->reclaims); // This tells the other process that the port is free.
}
