// Parses the connection string of --uri, and logs in with its credentials. Errors never repeat the password.
#ifndef SHARDLET_CLI_URI_H
#define SHARDLET_CLI_URI_H

#include "common/net/remote/remote.h"
#include "common/net/security/security.h"

struct uri {
  const char **hosts;
  size_t n_hosts;
  const char *user, *password; // NULL without credentials
  const char *auth_source;
  const char *replica_set;         // NULL if any server is acceptable
  const struct security *security; // for loop_secure()
};

// Supports replicaSet, SCRAM-SHA-256 with authSource, and tls with tlsCAFile and tlsCertificateKeyFile. Ignores options
// that concern only drivers. The result is allocated from `a`. Errors are BadValue.
[[nodiscard]] bool uri_parse(struct arena *a, const char *text, struct uri *uri, struct error *err);
// Replaces the TLS settings with those among the security_options `o`. Ignores a key file.
[[nodiscard]] bool uri_use_tls(struct arena *a, const struct options *o, struct uri *uri, struct error *err);
// Returns a copy of the first `len` bytes of `s` in which each %XX is replaced by its byte.
const char *uri_decode(struct arena *a, const char *s, size_t len);
// Fails with InvalidReplicaSetConfig if the URI has replicaSet, and the host's reply to hello does not name that set.
[[nodiscard]] bool uri_check_hello(const struct uri *uri, const char *host, const bson_t *hello, struct error *err);
// Does the same, but first sends hello if the URI has replicaSet. May yield.
[[nodiscard]] bool uri_check_set(struct operation *op, struct remotes *remotes, const struct uri *uri, const char *host,
                                 int64_t timeout_ms, struct error *err);
// Authenticates the connection to `host`. The caller must make only one call at a time through `remotes`, so that the
// pool has a single connection. Only the operation's deadline limits the wait.
[[nodiscard]] bool uri_log_in(struct operation *op, struct remotes *remotes, const struct uri *uri, const char *host,
                              struct error *err);

#endif
