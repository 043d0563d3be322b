// Who is at the other end of a connection. Internal to common/auth.
#ifndef SHARDLET_AUTH_LOGIN_H
#define SHARDLET_AUTH_LOGIN_H

#include "common/auth/user_cache.h"
#include "common/net/security/security.h"

struct auth {
  struct guard guard; // first: a request's guard is its auth
  struct auth_hooks hooks;
  const struct security *security;
  struct user_cache *users;
  struct map *rules;
  int64_t schema_version;     // a parameter that mongodump asks for
  bool localhost_exception;   // the parameter
  struct name_set mechanisms; // the parameter authenticationMechanisms
  bool knows_somebody;        // once it was so, the exception is over for this process
};

static inline struct auth *auth_of(const struct request *r) {
  return (struct auth *)r->guard;
}

struct login {
  char *id;    // NULL: nobody yet
  bool member; // of the cluster: it has proved the key
  uint8_t identity[16];
  struct conversation *conversation; // that is under way
  const bson_t *claim;               // of the running command, for the cursor that it may leave
};

// The connection's user as user_cache_get() gives it. NULL for a stranger, a member, and one who was dropped since.
bool login_user(struct request *r, const struct user **user, struct error *err);
// Adds what a hello asks about logging in: saslSupportedMechs, speculativeAuthenticate. May yield.
void login_answer_hello(struct request *r, bson_t *reply);

#endif
