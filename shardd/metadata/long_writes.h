// Keeps a range on this shard while a multi-document write, such as updateMany or deleteMany, is running on it. This is
// rule M9 of shardd/migration/migrations.h.
//
// A statement that succeeds has therefore reached every document of its ranges, and no other shard has received a range
// that it has partly changed. The router records the finished ranges (mongos/writes/coverage.h), so it changes each
// document once.
#ifndef SHARDLET_SHARDD_LONG_WRITES_H
#define SHARDLET_SHARDD_LONG_WRITES_H

#include "shardd/metadata/metadata.h"

// Waits up to 20 seconds for the running multi-document writes on `ns`, and holds new ones back meanwhile. Call it just
// before entering the critical section. It fails only if the operation is interrupted, and not after that time.
[[nodiscard]] bool long_writes_await(struct operation *op, struct shard *sh, const char *ns, struct error *err);
// Makes the multi-document writes that still run on the range fail with QueryPlanKilled. Call it in the critical
// section, before the range's owner changes. Does not yield.
void long_writes_end(struct shard *sh, const char *ns, struct key min, struct key max);
// Returns true if a multi-document write on `ns` is running that began at or before the loop time `ms`. Does not yield.
bool long_writes_since(struct shard *sh, const char *ns, int64_t ms);

// Sets the hooks many_begin, many_end and many_wait.
void long_writes_hooks(struct node_hooks *hooks);

#endif
