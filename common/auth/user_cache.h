// A daemon's cache of the users that it has looked up, with their privileges.
#ifndef SHARDLET_AUTH_USER_CACHE_H
#define SHARDLET_AUTH_USER_CACHE_H

#include "common/auth/auth.h"
#include "common/auth/privileges.h"

struct user {
  const char *id;
  uint8_t identity[16]; // changes if the user is dropped and created again
  const bson_t *doc;    // see auth_hooks.find_user
  const bson_t *roles;  // $$USER_ROLES
  struct privileges *privileges;
};

struct user_cache;

struct user_cache *user_cache_new(const struct auth_hooks *hooks); // Borrows the hooks.
void user_cache_free(struct user_cache *c);
void user_cache_invalidate(struct user_cache *c);

// Looks up a user. The result is at most a second old, or current if `fresh` is set. While the lookup fails, the last
// known state is used. *user is NULL if there is no such user, and it is valid until the next yield.
[[nodiscard]] bool user_cache_get(struct operation *op, struct user_cache *c, const char *id, bool fresh,
                                  const struct user **user, struct error *err);

#endif
