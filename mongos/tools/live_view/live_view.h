// The live view: a page on the router's own port that shows the cluster at work (README.md).
//
// Costs nothing until a browser has the page open: then `watched` is set, watchers ask the cluster how it is, and the
// router tells of its requests.
#ifndef SHARDLET_MONGOS_LIVE_VIEW_H
#define SHARDLET_MONGOS_LIVE_VIEW_H

#include "mongos/routing/shard_call.h"

struct view;

extern const struct command router_view_commands[]; // shardletWatch

// Shows itself to browsers that come to the router's port (rt->server).
struct view *view_new(struct router *rt, bool forwarded); // forwarded: not only for connections over loopback
void view_free(struct view *v);                           // NULL is allowed; none of its operations runs any more

// What the router tells of a command while rt->watched: it begins, calls shards, ends. None of these waits.
void view_request_begins(struct request *r);                                              // sets r->sample
void view_request_ends(struct view *v, const struct request *r, const struct error *err); // err NULL: it went well
struct view_leg;
// Returns NULL if the call goes to no shard. The caller must pass any other result to view_leg_ends().
struct view_leg *view_leg_begins(const struct request *r, const struct shard_call *call, enum call_kind kind);
void view_leg_ends(struct view *v, struct view_leg *leg, const struct shard_call *call); // leg may be NULL

// Reports a fault that chaos has injected. Does nothing if no page is open. `detail` may be NULL.
void view_chaos_injected(struct router *rt, const char *action, const char *target, const char *detail);

#endif
