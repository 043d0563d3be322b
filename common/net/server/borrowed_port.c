#include "common/net/server/borrowed_port.h"

#include <errno.h>
#include <stddef.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

enum { BACKLOG = 8, RELEASE_SECONDS = 5 };

// Returns the length of the address.
static socklen_t name_of(int port, struct sockaddr_un *name) {
  *name = (struct sockaddr_un){.sun_family = AF_UNIX};
  int len = snprintf(name->sun_path + 1, sizeof name->sun_path - 1, "shardlet/borrowed/%d", port);
  return (socklen_t)(offsetof(struct sockaddr_un, sun_path) + 1 + (size_t)len);
}

int borrowed_port_announce(int port) {
  struct sockaddr_un name;
  socklen_t len = name_of(port, &name);
  int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  if (fd < 0 || (bind(fd, (struct sockaddr *)&name, len) == 0 && listen(fd, BACKLOG) == 0)) return fd;
  (void)close(fd);
  return -1;
}

bool borrowed_port_reclaim(int port) {
  struct sockaddr_un name;
  struct timeval limit = {.tv_sec = RELEASE_SECONDS};
  socklen_t len = name_of(port, &name);
  char byte;
  int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (fd < 0) return false;
  (void)setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit);
  (void)setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
  // The launcher closes its listening socket without accepting the connection, which resets it.
  bool released = connect(fd, (struct sockaddr *)&name, len) == 0 && (read(fd, &byte, 1) == 0 || errno == ECONNRESET);
  (void)close(fd);
  return released;
}
