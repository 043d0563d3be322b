// See delivery.h.
#include "common/net/server/delivery.h"

#include <errno.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include "common/base/clock.h"
#include "common/net/server/connection.h"

bool delivery_is_abandoned(const struct connection *c) {
  uv_os_fd_t fd;
  char byte;
  if (!c->expects_reply) return false;
  if (c->gone || uv_fileno((const uv_handle_t *)&c->tcp, &fd) != 0) return true;
  ssize_t n = recv(fd, &byte, 1, MSG_PEEK | MSG_DONTWAIT);
  return n == 0 || (n < 0 && errno == ECONNRESET);
}

struct departure delivery_departure(const struct connection *c) {
  if (!delivery_is_abandoned(c)) return (struct departure){};
  int64_t now_us = clock_mono_us(), at_us = c->gone_us ? c->gone_us : now_us;
  struct tcp_info info;
  socklen_t size = sizeof info;
  uv_os_fd_t fd;
  // The client's last acknowledgment is the one that came with its FIN.
  if (!uv_fileno((const uv_handle_t *)&c->tcp, &fd) && !getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &size) &&
      info.tcpi_state == TCP_CLOSE_WAIT)
    at_us = BSON_MIN(at_us, now_us - (int64_t)info.tcpi_last_ack_recv * 1000);
  return (struct departure){at_us, c->closing};
}

bool delivery_is_withheld(const struct connection *c) {
  return c->is_withheld;
}

struct delivery delivery_of(const struct connection *c) {
  return (struct delivery){.connection = c->id, .message = (int32_t)((uint32_t)c->last_id + 1)};
}

bool delivery_is_pending(const struct server *s, struct delivery d) {
  for (const struct connection *c = s->connections; c && d.connection; c = c->next)
    if (c->id == d.connection) return !c->gone && (c->last_id == d.message || delivery_of(c).message == d.message);
  return false;
}

static void (*on_end)(uint64_t connection);

void delivery_observe_ends(void (*fn)(uint64_t connection)) {
  on_end = fn;
}

void delivery_note_end(const struct connection *c) {
  if (on_end) on_end(c->id);
}
