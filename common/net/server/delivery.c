// See delivery.h.
#include "common/net/server/delivery.h"

#include <errno.h>
#include <sys/socket.h>

#include "common/net/server/connection.h"

bool delivery_is_abandoned(const struct connection *c) {
  uv_os_fd_t fd;
  char byte;
  if (!c->expects_reply) return false;
  if (c->gone || uv_fileno((const uv_handle_t *)&c->tcp, &fd) != 0) return true;
  ssize_t n = recv(fd, &byte, 1, MSG_PEEK | MSG_DONTWAIT);
  return n == 0 || (n < 0 && errno == ECONNRESET);
}

struct delivery delivery_of(const struct connection *c) {
  return (struct delivery){.connection = c->id, .message = (int32_t)((uint32_t)c->last_id + 1)};
}

bool delivery_is_pending(const struct server *s, struct delivery d) {
  for (const struct connection *c = s->connections; c && d.connection; c = c->next)
    if (c->id == d.connection) return !c->gone && (c->last_id == d.message || delivery_of(c).message == d.message);
  return false;
}
