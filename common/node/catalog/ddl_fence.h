// Rejects the late requests of DDL coordinators. No function yields.
//
// A DDL step is idempotent only until the next operation on its namespace. A delayed duplicate, or the request of a
// coordinator that was paused and replaced, could otherwise drop a database that has been created again.
//
// D1. A receiver rejects a request once it knows that the sending shard no longer waits for it.
// D2. A step that removes a collection by name also checks stored state, because a receiver may not know that yet or may
//     have restarted. Dropping a database requires its version in the catalog. A rename requires its critical section on
//     a shard, and the recorded target on the config server.
//
// For D1, each request has a stamp, and it names the oldest stamp for which its sender still awaits this receiver. The
// receiver keeps the highest of those values for each shard, in memory. It accepts the internal commands of other
// senders, which have no stamp.
#ifndef SHARDLET_NODE_DDL_FENCE_H
#define SHARDLET_NODE_DDL_FENCE_H

#include "common/node/node.h"

// This field carries the stamp. Any command may have it, so it is ignored when a retried DDL step is compared with the
// running one.
#define DDL_FENCE_FIELD "$replData"

// The fields are big-endian, so memcmp() orders the requests of a shard across its primaries. The time comes first,
// because the terms start again if a shard is replaced.
struct ddl_stamp {
  uint64_t applied_time, term, number;
};

struct fenced_request {
  const char *receiver; // borrowed
  struct ddl_stamp stamp;
  struct fenced_request *older;
};

struct ddl_fence *ddl_fence_new(void);
void ddl_fence_free(struct ddl_fence *f);

// Registers a request of the shard `sender`, and appends its stamp to `body`. The caller sets request->receiver, and
// keeps *request alive until ddl_fence_end(). This member must be the primary.
void ddl_fence_begin(struct node *n, const char *sender, struct fenced_request *request, bson_t *body);
void ddl_fence_end(struct node *n, const struct fenced_request *request);

// Fails with Interrupted if an internal command is late, and with BadValue if its stamp is malformed.
[[nodiscard]] bool ddl_fence_admit(const struct request *r, struct error *err);

#endif
