// The security settings of a process: its TLS configuration, whether it requires authentication, and its cluster's key.
#ifndef SHARDLET_NET_SECURITY_H
#define SHARDLET_NET_SECURITY_H

#include "common/net/loop/loop.h"
#include "common/net/security/scram.h"
#include "common/net/security/tls.h"

// The user as which a daemon authenticates to other daemons. Its password is the cluster's key.
#define MEMBER_USER "__system"
#define MEMBER_DB "local"

enum { CLUSTER_KEYS = 2 }; // the old and the new key, while a rolling restart changes the key

// Never changes, so all threads share it.
struct security {
  struct tls *tls; // NULL = none
  bool access_control;
  struct scram_keys keys[CLUSTER_KEYS];
  size_t n_keys;        // 0 only without access control, or on a standalone server
  const char *key_file; // an absolute path, or NULL
};

extern const struct option security_options[]; // --auth, --keyFile, --tls...; ends with name == NULL

// Reads the files that the options name. The result lives in `a`. Returns NULL with BadValue, whose message says how to
// correct the options.
[[nodiscard]] const struct security *security_from_options(struct arena *a, const struct options *o, struct error *err);

// Applies the settings to all incoming and outgoing connections of the loop. Call it before the first connection. `s`
// must outlive the loop.
void loop_secure(struct loop *l, const struct security *s);
const struct security *loop_security(const struct loop *l); // all zero when there is none

#endif
