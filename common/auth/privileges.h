// Privileges: which actions may be done to which resources.
//
// A resource is a text: "db.collection", "db." (a database and its ordinary collections), ".collection" (of that name
// in any database), or one of the three below. Collections named system.* are not ordinary.
// Actions are MongoDB's names with spaces between: "find insert".
#ifndef SHARDLET_AUTH_PRIVILEGES_H
#define SHARDLET_AUTH_PRIVILEGES_H

#include "common/net/loop/operation.h"

#define RESOURCE_CLUSTER "cluster"
#define RESOURCE_ANY "anyResource"
#define RESOURCE_DATABASES "." // all but config and local

struct privileges;

struct privileges *privileges_new(struct arena *a); // none yet; lives in `a`
void privileges_grant(struct privileges *p, const char *resource, const char *actions);
void privileges_revoke(struct privileges *p, const struct privileges *those);
// Adds an array of {resource, actions}. err: BadValue, IDLFailedToParse, TypeMismatch. op NULL: no yield.
bool privileges_parse(struct operation *op, struct privileges *p, const bson_t *array, struct error *err);
// In that form; all of them, also if the operation ends meanwhile.
void privileges_append(struct operation *op, const struct privileges *p, bson_t *doc, const char *field);

// Whether all these actions may be done there. An action that has no name here is allowed to nobody.
bool privileges_allow(const struct privileges *p, const char *resource, const char *actions);
// Whether anything may be done there.
bool privileges_reach(const struct privileges *p, const char *resource);
// The i-th of the resources that were named; NULL behind the last.
const char *privileges_resource(const struct privileges *p, size_t i);

bool resource_is_ordinary(const char *resource); // of one with a dot
// "db." of a resource that lies in one database, else NULL.
const char *resource_database(struct arena *a, const char *resource);

#endif
