// The interface through which dispatch calls access control. common/auth implements it.
#ifndef SHARDLET_SERVICE_GUARD_H
#define SHARDLET_SERVICE_GUARD_H

#include "common/service/requests/command.h"

// Sees every command that comes over a connection. Those that a daemon gives itself are part of one that was let in.
struct guard {
  // Before anything else looks at the command. Sets r->user, and may replace r->body. May yield. err: Unauthorized.
  bool (*admit)(struct request *r, struct error *err);
  // After the command has succeeded. May add to the reply, and may yield. err: Unauthorized.
  bool (*answered)(struct request *r, bson_t *reply, struct error *err);
  bool (*is_open)(const struct guard *g, const struct command *c); // to who has not logged in
  // Returns true if the admitted client has the action bypassDefaultMaxTimeMS. Without access control, every client has it. May yield.
  bool (*bypasses_default_time)(struct request *r);
};

// Sets r->sent, and takes passwords and proofs out of r->body: so no handler puts them into an error.
void request_hide_secrets(struct request *r);

#endif
