// Sends a command to a cluster without going through a launcher.
#ifndef SHARDLET_CLI_DIRECT_H
#define SHARDLET_CLI_DIRECT_H

#include "deploy/cli/uri.h"

// Runs a command on the database admin of the first host that responds, in an event loop of its own. If `control` is
// true, uses a control connection and sends the command at most once. Returns the reply in `a`, or NULL after an error.
[[nodiscard]] const bson_t *direct_command(struct arena *a, const struct uri *uri, bool control, const bson_t *command,
                                           struct error *err);
// Runs `fn` in an event loop of its own with the URI's TLS settings, and returns its result.
[[nodiscard]] bool direct_run(const struct uri *uri, bool (*fn)(struct operation *op, void *ctx, struct error *err),
                              void *ctx, struct error *err);
// Runs a command on the first host that responds, within direct_run(). *reply is in op's arena. May yield.
[[nodiscard]] bool direct_call(struct operation *op, const struct uri *uri, const char *db, const bson_t *command,
                               const bson_t **reply, struct error *err);

#endif
