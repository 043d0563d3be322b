// Parses and resolves "host:port" strings.
#ifndef SHARDLET_NET_ADDRESS_H
#define SHARDLET_NET_ADDRESS_H

#include "common/net/loop/operation.h"

enum { DEFAULT_PORT = 27017, ADDRESSES_MAX = 8 };

struct addresses {
  struct sockaddr_storage at[ADDRESSES_MAX];
  size_t n;
};

// Splits "host", "host:port" or "[v6]:port". Fails with BadValue for any other form. *name is allocated from `a`.
[[nodiscard]] bool address_split(struct arena *a, const char *host, const char **name, int *port, struct error *err);

// Resolves a host to its addresses. It waits for the resolver only if the host is a name. `until_ms` is in
// loop_now_ms() time. Fails with HostNotFound or NetworkTimeout.
// A failed lookup also sets err->unresolved, because the code NetworkTimeout does not identify a lookup. A name server
// can cause such a timeout for the name of a stopped container.
[[nodiscard]] bool address_resolve(struct operation *op, const char *host, int64_t until_ms, struct addresses *out,
                                   struct error *err);
// Returns true if a lookup that began before `time_ms` (as loop_now_ms()) is still running. Later calls for the same name
// share its result. Does not yield.
bool address_lookup_precedes(const struct loop *loop, int64_t time_ms);

#endif
