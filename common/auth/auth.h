// Access control of one daemon: who is logged in on a connection, and whether a command is allowed to them.
//
// Invariant: a command is judged once, where it enters the cluster, by all that it names. What daemons then ask of each
// other or of themselves is not judged again: so a view shows what its reader could not read directly.
// Whatever has no rule (rules/rules.c) is for the cluster's members only.
#ifndef SHARDLET_AUTH_AUTH_H
#define SHARDLET_AUTH_AUTH_H

#include "common/service/parameters/parameters.h"
#include "common/service/requests/guard.h"

struct auth;

struct auth_hooks {
  void *daemon;
  bool routes;
  // The user with this id (names.h) as usersInfo shows it with all its options, in op's arena; NULL: there is none.
  bool (*find_user)(struct operation *op, void *daemon, const char *id, const bson_t **user, struct error *err);
  bool (*knows_anybody)(struct operation *op, void *daemon, bool *any, struct error *err); // a user or a role
  // Where a cursor keeps who opened it with which privileges (NULL at first), and its memory. NULL: no such cursor.
  const bson_t **(*cursor_claim)(void *daemon, int64_t id, struct arena **memory);
};

// Enforces what the loop's security says; users can be made and log in either way. Adds its parameters.
struct auth *auth_new(struct loop *l, const struct auth_hooks *hooks, struct parameters *parameters);
void auth_free(struct auth *a); // NULL is allowed
struct guard *auth_guard(struct auth *a);
// Users or roles were changed through this daemon: the next command sees it. Other changes are seen within a second.
void auth_users_changed(struct auth *a);

extern const struct command login_commands[]; // saslStart saslContinue authenticate logout connectionStatus ...

#endif
