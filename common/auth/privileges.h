// Privileges: which actions may be done to which resources.
//
// A resource is a string: "db.collection", "db." (a database and its ordinary collections), ".collection" (the
// collections with that name in any database), or one of the three constants below. Collections named system.* are not
// ordinary. Actions are MongoDB's names, separated by spaces, as in "find insert".
#ifndef SHARDLET_AUTH_PRIVILEGES_H
#define SHARDLET_AUTH_PRIVILEGES_H

#include "common/net/loop/operation.h"

#define RESOURCE_CLUSTER "cluster"
#define RESOURCE_ANY "anyResource"
#define RESOURCE_DATABASES "." // all databases except config and local

struct privileges;

struct privileges *privileges_new(struct arena *a); // Returns an empty set that lives in `a`.
void privileges_grant(struct privileges *p, const char *resource, const char *actions);
void privileges_revoke(struct privileges *p, const struct privileges *those);
// Adds an array of {resource, actions}. Fails with BadValue, IDLFailedToParse or TypeMismatch. May yield unless `op` is
// NULL.
[[nodiscard]] bool privileges_parse(struct operation *op, struct privileges *p, const bson_t *array, struct error *err);
// Appends all privileges in the same format, even if the operation is interrupted meanwhile.
void privileges_append(struct operation *op, const struct privileges *p, bson_t *doc, const char *field);

// Returns true if all these actions are allowed on the resource. An unknown action is never allowed.
bool privileges_allow(const struct privileges *p, const char *resource, const char *actions);
// Returns true if any action is allowed on the resource.
bool privileges_reach(const struct privileges *p, const char *resource);
// Returns the resource of privilege number `i`, or NULL after the last one.
const char *privileges_resource(const struct privileges *p, size_t i);

bool resource_is_ordinary(const char *resource); // `resource` must contain a dot.
// Returns "db." if the resource lies within one database, and NULL otherwise.
const char *resource_database(struct arena *a, const char *resource);

#endif
