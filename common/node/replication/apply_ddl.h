// Replays the oplog entries that change the catalog. The member's data can be newer than the entry, because a dump is
// newer than the start of its oplog. An entry that the catalog has superseded is skipped.
#ifndef SHARDLET_NODE_APPLY_DDL_H
#define SHARDLET_NODE_APPLY_DDL_H

#include "common/node/replication/apply_measurement.h"

// Applies an operation whose action is OPLOG_COMMAND or OPLOG_VIEW. May yield.
[[nodiscard]] bool apply_ddl(struct request *r, const struct oplog_operation *o, replay_command_fn run,
                             struct error *err);

#endif
