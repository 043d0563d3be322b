// How a process is secured: its TLS, whether it lets in only whom it knows, and the key of its cluster.
#ifndef SHARDLET_NET_SECURITY_H
#define SHARDLET_NET_SECURITY_H

#include "common/net/loop/loop.h"
#include "common/net/security/scram.h"
#include "common/net/security/tls.h"

// Who a daemon is to the others. Its password is the key.
#define MEMBER_USER "__system"
#define MEMBER_DB "local"

enum { CLUSTER_KEYS = 2 }; // an old one and a new one, while daemons are restarted one by one

// Never changes, so all threads share it.
struct security {
  struct tls *tls; // NULL = none
  bool access_control;
  struct scram_keys keys[CLUSTER_KEYS];
  size_t n_keys;        // 0: only without access control, or on a server that stands alone
  const char *key_file; // an absolute path, or NULL
};

extern const struct option security_options[]; // --auth, --keyFile, --tls...; ends with name == NULL

// Reads the files that the options name; lives in `a`. NULL: err is BadValue and says what to do.
const struct security *security_from_options(struct arena *a, const struct options *o, struct error *err);

// All connections of a loop, incoming and outgoing, are secured alike. Before the first one; s outlives the loop.
void loop_secure(struct loop *l, const struct security *s);
const struct security *loop_security(const struct loop *l); // all zero when there is none

#endif
