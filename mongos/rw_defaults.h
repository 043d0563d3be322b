// The router's copy of the cluster-wide default read and write concerns. It is read from the config servers every ten
// seconds, and updated at once if a client sets the defaults through this router.
#ifndef SHARDLET_MONGOS_RW_DEFAULTS_H
#define SHARDLET_MONGOS_RW_DEFAULTS_H

#include "mongos/routing/shard_call.h"

void router_rw_defaults_load(struct operation *op, struct router *rt);
void rw_defaults_free(struct router *rt);
// Appends the default concerns that the client's command has omitted to the body of a call to a shard.
void router_rw_defaults_append(const struct request *r, enum call_kind kind, bson_t *body);
// Completes a write concern without `w`, and sets the operation's concern_state for a client's command. Does not yield.
void router_concern_admit(struct request *r);
// Returns the request's write concern or the default. The shards decide whether it needs a wait. Returns NULL instead of
// the implicit default for a daemon's request, and for a nested write of a command with w: 0 or w: 1. The document is valid
// until the next yield.
const bson_t *router_write_concern(const struct request *r);
// Appends defaultRWConcern to the reply of serverStatus. Does not yield.
void router_rw_defaults_append_status(const struct router *rt, bson_t *reply);

[[nodiscard]] bool run_set_rw_defaults(struct request *r, bson_t *reply, struct error *err);
[[nodiscard]] bool run_get_rw_defaults(struct request *r, bson_t *reply, struct error *err);

#endif
