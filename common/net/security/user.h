// The user on whose behalf a command runs, and how one daemon forwards that user to another.
#ifndef SHARDLET_NET_USER_H
#define SHARDLET_NET_USER_H

#include <bson/bson.h>

#include "common/net/loop/operation.h"

struct user_name {
  const char *user, *db;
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

#endif
