// Authentication and authorization in one daemon. The hooks that take an operation may yield, but the functions do not.
//
// A command is authorized once, where it enters the cluster, against all resources that it names. The commands that
// daemons then send to each other or to themselves are not authorized for the user again. A user can therefore read
// through a view without access to its source. A command without a rule (rules/rules.c) is allowed only for members of
// the cluster.
#ifndef SHARDLET_AUTH_AUTH_H
#define SHARDLET_AUTH_AUTH_H

#include "common/net/cluster_time.h"
#include "common/service/parameters/parameters.h"
#include "common/service/requests/guard.h"

struct auth;

struct auth_hooks {
  void *daemon;
  bool routes;
  const struct cluster_clock *clock;
  // Finds the user with this id (names.h). *user is the document that usersInfo returns with all its options, in op's
  // arena, or NULL if there is no such user.
  bool (*find_user)(struct operation *op, void *daemon, const char *id, const bson_t **user, struct error *err);
  // Sets *any if a user or a role exists.
  bool (*knows_anybody)(struct operation *op, void *daemon, bool *any, struct error *err);
  // Returns the slot in which a cursor stores its owner and privileges, and the cursor's arena in *memory. The slot is
  // initially NULL. Returns NULL if the cursor does not exist.
  const bson_t **(*cursor_claim)(void *daemon, int64_t id, struct arena **memory);
  bool (*is_arbiter)(void *daemon); // NULL on a router
  // Returns true if the form of shardletFault with this name would stop or start a process.
  bool (*fault_controls_process)(const char *name);
};

// Creates the access control of a daemon and registers its parameters. It enforces authorization if the loop's security
// settings require that. Users can be created and can authenticate in either case.
struct auth *auth_new(struct loop *l, const struct auth_hooks *hooks, struct parameters *parameters);
void auth_free(struct auth *a); // Accepts NULL.
struct guard *auth_guard(struct auth *a);
// Reports that this daemon has changed users or roles, so that the next command sees the change. Changes through other
// daemons become visible within a second.
void auth_users_changed(struct auth *a);

extern const struct command login_commands[]; // saslStart saslContinue authenticate logout connectionStatus ...

#endif
