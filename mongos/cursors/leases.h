// Ensures that a member keeps a cursor only while this router holds it. An abandoned cursor would block range deletions.
//
// A member's cursor is held first by the request that has opened it, and then by a stream of a router cursor. Each of them
// kills it when it ends. That is not sufficient, because the reply with the cursor's id or the kill can be lost.
//
// The router therefore sends each member the ids that it holds there, which renews their leases. The member replies with
// the router's other cursors, and the router kills those that it still does not hold. It does this every four seconds while
// it holds a cursor on the member, and soon after a call to the member has ended without a reply. If the router dies, the
// leases expire (common/node/sessions/cursors.c).
//
// No function yields.
#ifndef SHARDLET_MONGOS_CURSORS_LEASES_H
#define SHARDLET_MONGOS_CURSORS_LEASES_H

#include "mongos/router.h"

struct leases;
struct opened_cursor;

// Starts the fiber that renews the leases. That fiber and all requests must end before leases_free().
struct leases *leases_new(struct router *rt);
void leases_free(struct leases *l);

// Holds the cursor that a member's reply has opened, and kills it when `a` is freed. `host` must live as long as `a`.
// Returns NULL if the reply has no open cursor.
struct opened_cursor *lease_hold(struct router *rt, struct arena *a, const char *host, const bson_t *reply);
// Cancels that kill, because a stream now holds the cursor. Accepts NULL.
void lease_hand_over(struct opened_cursor *o);

// Schedules a search for abandoned cursors on the host. Implements the hook of remotes_own_cursors().
void leases_note_unanswered(void *router, const char *host);

#endif
