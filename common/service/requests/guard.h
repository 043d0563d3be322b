// The interface through which dispatch calls access control. common/auth implements it.
#ifndef SHARDLET_SERVICE_GUARD_H
#define SHARDLET_SERVICE_GUARD_H

#include "common/service/requests/command.h"

// The guard checks every command that arrives over a connection. It does not see the commands that a daemon sends to
// itself, because they are part of a command that was already admitted.
struct guard {
  // Runs before any other check of the command. Sets r->user, and may replace r->body. May yield. Fails with
  // Unauthorized.
  bool (*admit)(struct request *r, struct error *err);
  // Runs after the command has succeeded. May add to the reply, and may yield. Fails with Unauthorized.
  bool (*answered)(struct request *r, bson_t *reply, struct error *err);
  // Returns true if a client may run the command without logging in.
  bool (*is_open)(const struct guard *g, const struct command *c);
  // Returns true if the admitted client has the action bypassDefaultMaxTimeMS. Without access control, every client has it. May yield.
  bool (*bypasses_default_time)(struct request *r);
};

// Sets r->sent, and removes passwords and proofs from r->body, so that no handler can quote them in an error.
void request_hide_secrets(struct request *r);

#endif
