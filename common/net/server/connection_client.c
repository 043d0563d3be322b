// The properties of a connection's client: its address, handshake metadata, compressor and authentication.
#include <stdio.h>
#include <string.h>

#include "common/net/security/security.h"
#include "common/net/server/balanced.h"
#include "common/net/server/connection.h"

void connection_note_remote(struct connection *c) {
  struct sockaddr_storage peer;
  int len = sizeof peer;
  char ip[46] = "unknown";
  unsigned port = 0;
  if (uv_tcp_getpeername(&c->tcp, (struct sockaddr *)&peer, &len) == 0) {
    if (peer.ss_family == AF_INET6) {
      const struct sockaddr_in6 *six = (const struct sockaddr_in6 *)&peer;
      (void)uv_ip6_name(six, ip, sizeof ip);
      port = ntohs(six->sin6_port);
    } else {
      const struct sockaddr_in *four = (const struct sockaddr_in *)&peer;
      (void)uv_ip4_name(four, ip, sizeof ip);
      port = ntohs(four->sin_port);
    }
  }
  (void)snprintf(c->remote, sizeof c->remote, strchr(ip, ':') ? "[%s]:%u" : "%s:%u", ip, port);
}

uint64_t connection_id(const struct connection *c) {
  return c->id;
}

const char *connection_remote(const struct connection *c) {
  return c->remote;
}

bool connection_alive(const struct connection *c) {
  return !c->gone;
}

void connection_set_client(struct connection *c, const bson_t *client) {
  bson_destroy(c->client);
  c->client = bson_copy(client);
}

const bson_t *connection_client(const struct connection *c) {
  return c->client;
}

void connection_set_compressor(struct connection *c, enum compressor comp) {
  c->compressor = comp;
}

struct login *connection_login(const struct connection *c) {
  return c->login;
}

void connection_set_login(struct connection *c, struct login *login, void (*free_login)(struct login *login)) {
  c->login = login;
  c->free_login = free_login;
}

void connection_trust(struct connection *c) {
  c->trusted = true;
}

const char *connection_subject(const struct connection *c, struct arena *a) {
  return c->tls ? tls_peer_subject(c->tls, a) : NULL;
}

bool connection_is_balanced(const struct connection *c) {
  return c->balanced;
}

bool connection_addresses(const struct connection *c, struct sockaddr_storage *client,
                          struct sockaddr_storage *server) {
  int client_len = sizeof *client, server_len = sizeof *server;
  // Behind a load balancer, the client's address is unknown, and it matches no address range.
  *client = (struct sockaddr_storage){.ss_family = AF_UNSPEC};
  return (c->balanced || uv_tcp_getpeername(&c->tcp, (struct sockaddr *)client, &client_len) == 0) &&
         uv_tcp_getsockname(&c->tcp, (struct sockaddr *)server, &server_len) == 0;
}
