// The users that a daemon has met, with what they may do.
#ifndef SHARDLET_AUTH_USER_CACHE_H
#define SHARDLET_AUTH_USER_CACHE_H

#include "common/auth/auth.h"
#include "common/auth/privileges.h"

struct user {
  const char *id;
  uint8_t identity[16]; // another one for a user who is dropped and made again
  const bson_t *doc;    // see auth_hooks.find_user
  const bson_t *roles;  // $$USER_ROLES
  struct privileges *privileges;
};

struct user_cache;

struct user_cache *user_cache_new(const struct auth_hooks *hooks); // borrows them
void user_cache_free(struct user_cache *c);
void user_cache_invalidate(struct user_cache *c);

// As of a second ago at most, or with `fresh` as of now; while that cannot be found out, as last known. *user is valid
// until the next yield; NULL: there is none.
bool user_cache_get(struct operation *op, struct user_cache *c, const char *id, bool fresh, const struct user **user,
                    struct error *err);

#endif
