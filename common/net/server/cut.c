#include "common/net/server/cut.h"

#include <sys/socket.h>

#include "common/base/log.h"
#include "common/base/map.h"
#include "common/net/loop/loop_internal.h"

static _Atomic int latest_balance; // for a loop that starts during a cut

// Shuts a connection down, which looks to its owner like a close by the peer. Listening sockets have no peer, so they
// are skipped.
static void break_connection(uv_handle_t *handle, void *exempt) {
  struct sockaddr_storage peer;
  int len = sizeof peer;
  uv_os_fd_t fd;
  if (handle->type != UV_TCP || uv_is_closing(handle) || map_get(exempt, &handle, sizeof(void *))) return;
  if (uv_tcp_getpeername((uv_tcp_t *)handle, (struct sockaddr *)&peer, &len) != 0) return;
  if (uv_fileno(handle, &fd) == 0) (void)shutdown(fd, SHUT_RDWR);
}

static void on_signal(uv_signal_t *handle, int number) {
  struct loop *l = handle->data;
  l->cut_balance += number == CUT_SIGNAL ? 1 : -1;
  latest_balance = l->cut_balance;
  if (l->cut == (l->cut_balance > 0)) return;
  l->cut = !l->cut;
  log_warn("NETWORK", l->cut ? "Cut off the network" : "On the network again", NULL);
  if (l->cut) uv_walk(&l->uv, break_connection, l->cut_exempt);
}

sigset_t cut_signal_set(void) {
  sigset_t both;
  (void)sigemptyset(&both);
  (void)sigaddset(&both, CUT_SIGNAL);
  (void)sigaddset(&both, JOIN_SIGNAL);
  return both;
}

void cut_unblock_signals(void) {
  sigset_t both = cut_signal_set();
  (void)pthread_sigmask(SIG_UNBLOCK, &both, NULL);
}

void cut_init(struct loop *l) {
  l->cut_balance = latest_balance;
  l->cut = l->cut_balance > 0;
  l->cut_exempt = map_new();
  for (int i = 0; i < 2; i++) {
    l->cut_signals[i].data = l;
    (void)uv_signal_init(&l->uv, &l->cut_signals[i]);
    (void)uv_signal_start(&l->cut_signals[i], on_signal, i ? JOIN_SIGNAL : CUT_SIGNAL);
    uv_unref((uv_handle_t *)&l->cut_signals[i]);
  }
}

void cut_close(struct loop *l) {
  map_free(l->cut_exempt, NULL);
  for (int i = 0; i < 2; i++) uv_close((uv_handle_t *)&l->cut_signals[i], NULL);
}

bool cut_is_active(const struct loop *l) {
  return l->cut;
}

void cut_set_exempt(struct loop *l, uv_tcp_t *tcp, bool exempt) {
  if (exempt)
    (void)map_put(l->cut_exempt, &tcp, sizeof(void *), tcp);
  else
    (void)map_remove(l->cut_exempt, &tcp, sizeof(void *));
}
