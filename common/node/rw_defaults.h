// Defaults of read and write concern (setDefaultRWConcern).
#ifndef SHARDLET_NODE_RW_DEFAULTS_H
#define SHARDLET_NODE_RW_DEFAULTS_H

#include "common/node/node.h"

struct rw_defaults { // The defaults for requests that specify no concern. Only a plain replica set has them.
  bson_t *write;     // NULL = none
  bool has_read;
  enum read_level read;
};

[[nodiscard]] bool set_rw_defaults_run(struct request *r, bson_t *reply, struct error *err);
[[nodiscard]] bool get_rw_defaults_run(struct request *r, bson_t *reply, struct error *err);
// Builds the reply to getDefaultRWConcern from the document in config.settings. An empty document gives the implicit
// defaults.
void rw_defaults_append(const struct node *n, const bson_t *doc, bson_t *reply);
// Appends defaultRWConcern to the reply of serverStatus, except on a shard. Does not yield.
void rw_defaults_append_status(struct node *n, struct arena *a, bson_t *reply);
// Returns true if setDefaultRWConcern has stored a write concern in this replica set.
bool rw_defaults_has_write_concern(struct node *n, struct arena *a);
// Reloads the defaults. The node calls it periodically and when its role changes, because they may have been set on another member.
void rw_defaults_load(struct node *n);
// Applies the defaults to a request that specifies no concern.
void rw_defaults_apply(const struct node *n, struct request *r);

#endif
