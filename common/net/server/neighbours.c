#include "common/net/server/neighbours.h"

#include <stdlib.h>
#include <string.h>

// The columns after the interface's name. Their addresses are in network byte order.
enum { DESTINATION, GATEWAY, FLAGS, REFERENCES, USES, METRIC, MASK, N_COLUMNS };

bool client_is_neighbour(FILE *routes, struct in_addr client, struct in_addr server) {
  char line[256];
  bool attached = false;
  if (client.s_addr == server.s_addr || !fgets(line, sizeof line, routes)) return false; // The first line is a heading.
  while (fgets(line, sizeof line, routes)) {
    in_addr_t route[N_COLUMNS];
    char *rest = line + strcspn(line, " \t");
    for (size_t i = 0; i < N_COLUMNS; i++) route[i] = (in_addr_t)strtoul(rest, &rest, 16);
    if (route[GATEWAY] == client.s_addr) return false;
    attached |= !route[GATEWAY] && route[MASK] && (client.s_addr & route[MASK]) == route[DESTINATION];
  }
  return attached;
}
