// The roles that are always there, with MongoDB 8.0's privileges: some in every database, most in admin only.
#ifndef SHARDLET_AUTH_BUILTIN_ROLES_H
#define SHARDLET_AUTH_BUILTIN_ROLES_H

#include "common/auth/names.h"
#include "common/auth/privileges.h"

bool builtin_role_exists(const char *id);
void builtin_role_grant(struct arena *a, const char *id, struct privileges *to); // nothing when there is no such role
void builtin_roles_of(const char *db, struct names *out);

#endif
