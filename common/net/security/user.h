// The user on whose behalf a command runs, and how one daemon forwards that user to another.
#ifndef SHARDLET_NET_USER_H
#define SHARDLET_NET_USER_H

#include <bson/bson.h>

#include "common/net/loop/operation.h"

struct user_name {
  const char *user, *db;
};

// Creates the value for request.user in `a`. `roles` has the bytes of the value of $$USER_ROLES, or it is NULL if they
// are unknown. The name's strings and `roles` are borrowed.
const struct user_name *user_new(struct arena *a, struct user_name name, const uint8_t *roles, uint32_t roles_len);
// Returns false if the roles are unknown or `user` is NULL.
bool user_roles(const struct user_name *user, bson_t *view);
// These functions forward the user to another daemon in the command's $audit field. user_passed_on() returns NULL if
// the command has no such field.
void user_pass_on(const struct user_name *user, bson_t *command);
const struct user_name *user_passed_on(struct arena *a, const bson_t *command);

// Returns the user whose command the operation runs, in whole or in part, or NULL if there is none.
const struct user_name *operation_user(const struct operation *op);
// These functions append {user, db} as a field, and as the only element of an array field.
void user_name_append(bson_t *doc, const char *field, const struct user_name *name);
void user_name_append_list(bson_t *doc, const char *field, const struct user_name *name);

#endif
