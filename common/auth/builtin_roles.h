// The built-in roles, with MongoDB 8.0's privileges. Some exist in every database, but most exist only in `admin`.
#ifndef SHARDLET_AUTH_BUILTIN_ROLES_H
#define SHARDLET_AUTH_BUILTIN_ROLES_H

#include "common/auth/names.h"
#include "common/auth/privileges.h"

bool builtin_role_exists(const char *id);
// Grants nothing if there is no such role.
void builtin_role_grant(struct arena *a, const char *id, struct privileges *to);
void builtin_roles_of(const char *db, struct names *out);

#endif
