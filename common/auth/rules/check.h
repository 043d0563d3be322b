// The authorization of one command for one user, and the helpers with which rules are written. Internal to common/auth.
// No function here yields.
//
// A rule must read a command in the same way as its handler. If the two could differ, the command is rejected. That
// applies to a duplicate field, and to a name that has a zero byte or is not a string. A function that returns false or
// NULL has filled c->err.
#ifndef SHARDLET_AUTH_CHECK_H
#define SHARDLET_AUTH_CHECK_H

#include "common/auth/user_cache.h"

struct check {
  struct request *r;
  const bson_t *body; // the request's, or the command that it explains
  const struct user *user;
  const char *resource; // the resource that the rule's scope derives from the command
  // {"": the user's identity, <resource>: <actions>, ...}, which lists all privileges that need() has required.
  bson_t *claim;
  struct arena *arena;
  const struct auth_hooks *hooks;
  const struct map *rules;
  struct error *err;
};

bool may(const struct check *c, const char *resource, const char *actions); // Tests a privilege without setting c->err.
// Requires a privilege. Returns false if `resource` is NULL.
bool need(struct check *c, const char *resource, const char *actions);
// Works like need(), and also requires bypassDocumentValidation if the command uses that option.
bool need_to_write(struct check *c, const char *resource, const char *actions);
bool need_membership(struct check *c, const char *what);
bool refuse(struct check *c, const char *why);

// Checks that the document has no duplicate fields, and not too many fields.
bool fields_differ(struct check *c, const bson_t *doc);
// Returns the name in a field, or `otherwise` if the field is missing. If `otherwise` is NULL, the field is required.
const char *name_in(struct check *c, const bson_t *doc, const char *field, const char *otherwise);
// These functions convert names to resources. They return NULL if an argument is NULL.
const char *collection_resource(struct check *c, const char *db, const char *collection);
const char *namespace_resource(struct check *c, const char *ns); // "db.collection" or "db"

// Rewrites the request so that the field has this value. The field is placed before all other options.
void replace_field(struct check *c, const char *field, bson_value_t value);

#endif
