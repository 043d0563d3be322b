// $changeStream on a member: for clients that are connected to it, and for routers, which merge what several shards
// give and do the rest themselves.
#ifndef SHARDLET_NODE_CHANGE_STREAM_H
#define SHARDLET_NODE_CHANGE_STREAM_H

#include "common/node/node.h"

// An aggregate command whose pipeline begins with $changeStream; ns: as replies name it.
bool change_stream_run(struct request *r, const char *ns, const bson_t *stages, bson_t *reply, struct error *err);
// Appends its `stages` to explain's reply; r's body is the aggregate command. execute: reads what there is now.
bool change_stream_explain(struct request *r, const char *ns, const bson_t *stages, bool execute, bson_t *reply,
                           struct error *err);

#endif
