// The addresses that the members of a launcher's replica set report to clients.
//
// The set's configuration names the members as 127.0.0.1:PORT, and a driver connects to the addresses in the reply to
// hello. For a client in another container, that reply must therefore name another host. Daemons and shardlet's tools
// identify members by the configured addresses, so their replies keep those and describe the translation instead.
//
// No function yields. A returned address is the argument itself, or it is allocated from the arena. `c` may be NULL.
#ifndef SHARDLET_NET_ADVERTISED_H
#define SHARDLET_NET_ADVERTISED_H

#include "common/net/server/server.h"

// The launcher sets this variable to "FIRST-LAST HOST". The numbers are the ports of its members. HOST is the value of
// --advertise, and it is empty without that option. A daemon without the variable translates nothing.
#define ADVERTISED_VARIABLE "SHARDLET_ADVERTISED_MEMBERS"

// Returns true if the text is a host name, an IPv4 address, or an IPv6 address in brackets. It must have no port.
bool advertised_host_is_valid(const char *host);

// Appends the fields of `description`, which is the replica set's part of hello, with the addresses for this client.
void advertised_append(struct arena *a, struct connection *c, const bson_t *description, bson_t *reply);
// Returns the configured address of a member that this client knows as `address`. Returns any other text unchanged.
const char *advertised_to_configured(struct arena *a, struct connection *c, const char *address);
// Returns the address at which a tool reaches a member. `hello` is the reply that the tool got from any member.
const char *advertised_address(struct arena *a, const bson_t *hello, const char *configured);

#endif
