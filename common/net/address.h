// "host:port" texts and their addresses.
#ifndef SHARDLET_NET_ADDRESS_H
#define SHARDLET_NET_ADDRESS_H

#include "common/net/loop/operation.h"

enum { DEFAULT_PORT = 27017, ADDRESSES_MAX = 8 };

struct addresses {
  struct sockaddr_storage at[ADDRESSES_MAX];
  size_t n;
};

// Splits "host", "host:port" or "[v6]:port"; BadValue when it is none of them. *name is allocated from a.
bool address_split(struct arena *a, const char *host, const char **name, int *port, struct error *err);

// The addresses of a host. Waits for the resolver only for names. until_ms: as loop_now_ms(). err: HostNotFound,
// NetworkTimeout.
// Sets err->unresolved if the lookup fails. The code does not show that after a timeout, which a name server can cause
// for the name of a stopped container.
bool address_resolve(struct operation *op, const char *host, int64_t until_ms, struct addresses *out,
                     struct error *err);
// Returns true if a lookup that began before `time_ms` (as loop_now_ms()) is still running. Later calls for the same name
// share its result. Does not yield.
bool address_lookup_precedes(const struct loop *loop, int64_t time_ms);

#endif
