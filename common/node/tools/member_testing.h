// Chaos and the report on a member of a plain replica set. common/tools/tracker/README.md describes the design.
// A member has no state for them until it gets settings or a request for a report. Except for member_testing_start(),
// these functions need that state, so the caller must check `n->own->testing`.
#ifndef SHARDLET_NODE_TESTING_MEMBER_TESTING_H
#define SHARDLET_NODE_TESTING_MEMBER_TESTING_H

#include "common/node/node.h"

// Applies the settings in the file that SETTINGS_VARIABLE names, if it is set. Fails if the file is unreadable or invalid.
[[nodiscard]] bool member_testing_start(struct operation *op, struct node *n, struct error *err);
// Saves the records and frees the state. The member's requests and background work must have ended.
void member_testing_stop(struct node *n);
void member_testing_role_changed(struct node *n); // Does not yield.

// Looks at a request after tracker_arrive() and transaction_enter(). Fails if it injects a fault, and may kill the
// process. Yields only if it fails.
[[nodiscard]] bool member_testing_admit(struct request *r, struct error *err);
// Records any request after transaction_leave(). May replace a successful reply, and then sets *err. Returns false if it
// has closed the connection. May yield.
bool member_testing_finish(struct request *r, bson_t *reply, const struct error **err);

extern const struct command node_testing_commands[];

#endif
