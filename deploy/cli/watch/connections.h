// Connections that log in with the credentials of a URI when a daemon requires it. Several fibers may share them.
#ifndef SHARDLET_CLI_WATCH_CONNECTIONS_H
#define SHARDLET_CLI_WATCH_CONNECTIONS_H

#include "deploy/cli/uri.h"

struct connections {
  struct arena *arena;
  const struct uri *uri;
  const char *application;  // the appName of an ordinary client, or NULL for control connections
  struct login_pool *pools; // internal
};

// Works like uri_log_in(), but with a time limit. Clears the operation's deadline.
[[nodiscard]] bool log_in_promptly(struct operation *op, struct remotes *remotes, const struct uri *uri,
                                   const char *host, struct error *err);
// Works like remote_call(), and logs in if necessary. Only one fiber may use `remotes`.
[[nodiscard]] bool call_with_login(struct operation *op, struct remotes *remotes, const struct uri *uri,
                                   const char *host, const struct remote_command *command, const bson_t **reply,
                                   struct error *err);
// Replaces the error of a missing or rejected login with a sentence for the user. Returns false for any other error.
[[nodiscard]] bool explain_login_error(const struct uri *uri, const char *host, struct error *err);

// Works like remote_call().
[[nodiscard]] bool connections_call(struct operation *op, struct connections *c, const char *host,
                                    const struct remote_command *command, const bson_t **reply, struct error *err);
// Fails the running calls to a host, and closes its idle connections. Does not yield.
void connections_abandon(struct connections *c, const char *host);
void connections_close(struct connections *c);

#endif
