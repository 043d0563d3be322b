// Tracks which user has authenticated on a connection. Internal to common/auth.
#ifndef SHARDLET_AUTH_LOGIN_H
#define SHARDLET_AUTH_LOGIN_H

#include "common/auth/user_cache.h"
#include "common/net/security/security.h"

struct auth {
  struct guard guard; // must be first, so that a request's guard can be cast to its auth
  struct auth_hooks hooks;
  const struct security *security;
  struct user_cache *users;
  struct map *rules;
  int64_t schema_version;     // a parameter that mongodump asks for
  bool localhost_exception;   // the parameter enableLocalhostAuthBypass
  struct name_set mechanisms; // the parameter authenticationMechanisms
  bool knows_somebody;        // a user or role has existed, which ends the localhost exception for this process
};

static inline struct auth *auth_of(const struct request *r) {
  return (struct auth *)r->guard;
}

struct login {
  char *id;    // the authenticated user's id; NULL = none
  bool member; // the client is a daemon that has proved that it has the cluster's key
  uint8_t identity[16];
  struct conversation *conversation; // the authentication in progress
  const bson_t *claim;               // the running command's claim, for a cursor that it may open
};

// Sets *user to the connection's user, as user_cache_get() does. It is NULL for an unauthenticated client, for a
// daemon, and for a user that has been dropped since it logged in.
[[nodiscard]] bool login_user(struct request *r, const struct user **user, struct error *err);
// Answers the saslSupportedMechs and speculativeAuthenticate fields of a hello. May yield.
void login_answer_hello(struct request *r, bson_t *reply);

#endif
