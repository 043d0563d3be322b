#include "common/net/server/cut.h"

#include <signal.h>
#include <stdlib.h>
#include <sys/socket.h>

#include "common/base/buf.h"
#include "common/base/log.h"

// To those who use it this looks as if the other side had closed. A listening socket has no other side.
static void break_connection(uv_handle_t *handle, void *arg) {
  struct sockaddr_storage peer;
  int len = sizeof peer;
  uv_os_fd_t fd;
  if (handle->type != UV_TCP || uv_is_closing(handle)) return;
  if (uv_tcp_getpeername((uv_tcp_t *)handle, (struct sockaddr *)&peer, &len) != 0) return;
  if (uv_fileno(handle, &fd) == 0) (void)shutdown(fd, SHUT_RDWR);
}

static void on_signal(uv_signal_t *handle, int number) {
  struct loop *l = handle->data;
  l->cut = number == SIGRTMIN + 1;
  log_warn("NETWORK", l->cut ? "Cut off the network" : "On the network again", NULL);
  if (l->cut) uv_walk(&l->uv, break_connection, NULL);
}

void cut_init(struct loop *l) {
  for (int i = 0; i < 2; i++) {
    l->cut_signals[i].data = l;
    (void)uv_signal_init(&l->uv, &l->cut_signals[i]);
    (void)uv_signal_start(&l->cut_signals[i], on_signal, SIGRTMIN + 1 + i);
    uv_unref((uv_handle_t *)&l->cut_signals[i]);
  }
}

void cut_close(struct loop *l) {
  for (int i = 0; i < 2; i++) uv_close((uv_handle_t *)&l->cut_signals[i], NULL);
}

static void on_closed(uv_handle_t *handle) {
  free(handle);
}

void cut_refuse(uv_stream_t *listener) {
  uv_tcp_t *tcp = object_new(sizeof *tcp);
  (void)uv_tcp_init(listener->loop, tcp);
  (void)uv_accept(listener, (uv_stream_t *)tcp);
  uv_close((uv_handle_t *)tcp, on_closed);
}
