// Lets a router track the cursors that its calls open on members. mongos/cursors/leases.h describes the protocol.
#ifndef SHARDLET_NET_REMOTE_CURSOR_OWNER_H
#define SHARDLET_NET_REMOTE_CURSOR_OWNER_H

#include "common/net/remote/remote.h"

// In the client metadata of a handshake: a random number that identifies the router's process.
#define CURSOR_OWNER_FIELD "cursorOwner"
// In refreshSessions: the ids of the member's cursors that the router holds.
#define HELD_CURSORS_FIELD "$_heldCursors"
// In the reply: the ids of the router's other cursors, except those whose first reply may still be in transit.
#define UNLISTED_CURSORS_FIELD "unlistedCursors"
// In the reply: true if a cursor was omitted for that reason.
#define CURSORS_IN_TRANSIT_FIELD "cursorsInTransit"

// Adds CURSOR_OWNER_FIELD to all later handshakes. Until remotes_close(), `unanswered` runs whenever a call other than a
// probe ends without a reply. It must not yield.
void remotes_own_cursors(struct remotes *r, void (*unanswered)(void *ctx, const char *host), void *ctx);

#endif
