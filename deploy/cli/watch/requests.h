// Reports the application's troubled requests in `shardlet watch`.
#ifndef SHARDLET_CLI_WATCH_REQUESTS_H
#define SHARDLET_CLI_WATCH_REQUESTS_H

#include "deploy/cli/watch/feed.h"
#include "deploy/cli/watch/output.h"

// Prints the event `requests` until the operation is killed. The feed must be open, and its arena must outlive the call.
void requests_follow(struct operation *op, struct feed *f, const struct output *out);

#endif
