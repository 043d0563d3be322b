// Reports the application's troubled requests in `shardlet watch`.
#ifndef SHARDLET_CLI_WATCH_REQUESTS_H
#define SHARDLET_CLI_WATCH_REQUESTS_H

#include "common/tools/observer/request_list.h"
#include "deploy/cli/watch/connections.h"
#include "deploy/cli/watch/feed.h"
#include "deploy/cli/watch/output.h"

// Prints the event `requests` until the operation is killed. The feed must be open, and its arena must outlive the call.
void requests_follow(struct operation *op, struct feed *f, const struct output *out);

struct request_fetcher {
  struct feed *feed;
  struct connections connections; // the caller closes them
};
// Initializes *x, and returns a reader that uses it. The feed must be open.
struct request_reader request_reader_of(struct request_fetcher *x, struct feed *f);

// Describes an element of `requests`, as in "insert on shop.orders by checkout". Does not yield.
const char *request_subject_text(struct arena *a, const bson_t *r);

#endif
