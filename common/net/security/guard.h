// What dispatch knows of access control, which common/auth is the making of: that somebody has to be asked, and on
// whose behalf a command runs.
#ifndef SHARDLET_NET_GUARD_H
#define SHARDLET_NET_GUARD_H

#include "common/net/requests/command.h"

// Sees every command that comes over a connection. Those that a daemon gives itself are part of one that was let in.
struct guard {
  // Before anything else looks at the command. Sets r->user, and may replace r->body. May yield. err: Unauthorized.
  bool (*admit)(struct request *r, struct error *err);
  void (*answered)(struct request *r, bson_t *reply);              // it went well; may add to the reply
  bool (*is_open)(const struct guard *g, const struct command *c); // to who has not logged in
};

// What request.user points to; in `a`. roles (NULL: not known): the bytes of the value of $$USER_ROLES. All is
// borrowed.
const struct user_name *user_new(struct arena *a, struct user_name name, const uint8_t *roles, uint32_t roles_len);
bool user_roles(const struct user_name *user, bson_t *view); // false: not known, or user is NULL
// From one daemon to the next, as the field $audit of a command. NULL: it has none.
void user_pass_on(const struct user_name *user, bson_t *command);
const struct user_name *user_passed_on(struct arena *a, const bson_t *command);

// Whose command the operation runs, or a part of it; NULL: nobody's.
const struct user_name *operation_user(const struct operation *op);
// {user, db} as a field; the same as the only element of an array.
void user_name_append(bson_t *doc, const char *field, const struct user_name *name);
void user_name_append_list(bson_t *doc, const char *field, const struct user_name *name);
// Sets r->sent, and takes passwords and proofs out of r->body: so no handler puts them into an error.
void request_hide_secrets(struct request *r);

#endif
