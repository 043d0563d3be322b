// Runs $changeStream on a member, for direct clients and for routers. A router merges the events of several shards, and
// it runs the remaining stages itself.
#ifndef SHARDLET_NODE_CHANGE_STREAM_H
#define SHARDLET_NODE_CHANGE_STREAM_H

#include "common/node/node.h"

// Runs an aggregate command whose pipeline begins with $changeStream. `ns` is the namespace that its replies report.
[[nodiscard]] bool change_stream_run(struct request *r, const char *ns, const bson_t *stages, bson_t *reply,
                                     struct error *err);
// Appends `stages` to the reply of explain. r->body is the aggregate command. If `execute` is set, it reads the events
// that exist now.
[[nodiscard]] bool change_stream_explain(struct request *r, const char *ns, const bson_t *stages, bool execute,
                                         bson_t *reply, struct error *err);

#endif
