// Chaos: the router injects faults while an application runs, as the setting `chaos` of shardletConfigure asks.
// README.md in this folder describes the design.
#ifndef SHARDLET_MONGOS_CHAOS_H
#define SHARDLET_MONGOS_CHAOS_H

#include "mongos/router.h"

struct chaos *chaos_new(struct router *rt);
// Accepts NULL. The router's operations must have ended.
void chaos_free(struct chaos *c);

// Counts a request after transactions_enter(), and starts a fault if one is due. May wait for a fault. Fails if the
// request is killed while it waits, or if an aimed fault hits it. Does not yield if chaos is off.
[[nodiscard]] bool chaos_admit(struct request *r, struct error *err);
// Must be called for every request, after transactions_leave(). May yield, and may replace a successful reply with an
// error. Returns false if it has closed the connection, in which case no reply must be sent.
bool chaos_finish(struct request *r, bson_t *reply, const struct error *err);
// Returns whether chaos may have left orphans, because it injects migrations or has done so since the last report.
bool chaos_migrates(const struct router *rt);
// Returns whether the request's transaction is spared and has written to a collection in which chaos has migrated a
// range. Without that migration, it might have written to only one shard. Does not yield.
bool chaos_displaced(const struct request *r);

// Waits for the running fault, and records the findings that are still undecided. Call it before findings are exported.
void chaos_settle(struct operation *op, struct router *rt);
// Appends the report's `chaos` document, merged over all routers, unless chaos was never on. With `clear`, all routers
// then forget their events.
void chaos_append_report(struct operation *op, struct router *rt, bool clear, bson_t *reply);

extern const struct command router_chaos_commands[]; // between routers

#endif
