// The judging of one command of one user, and what rules are written with. Internal to common/auth; nothing yields.
//
// A rule has to read a command as its handler will. Where the two could differ (a field that stands twice, a name with
// a zero byte or of another type), the command is refused. What returns false or NULL has filled c->err.
#ifndef SHARDLET_AUTH_CHECK_H
#define SHARDLET_AUTH_CHECK_H

#include "common/auth/user_cache.h"

struct check {
  struct request *r;
  const bson_t *body; // the request's, or the command that it explains
  const struct user *user;
  const char *resource; // what the rule's scope makes of the command
  bson_t *claim;        // {"": the user's identity, resource: actions...}: all that need() was asked for
  struct arena *arena;
  const struct auth_hooks *hooks;
  const struct map *rules;
  struct error *err;
};

bool may(const struct check *c, const char *resource, const char *actions); // leaves c->err alone
bool need(struct check *c, const char *resource, const char *actions);      // resource NULL: false
// The same, and bypassDocumentValidation if the command asks for that.
bool need_to_write(struct check *c, const char *resource, const char *actions);
bool need_membership(struct check *c, const char *what);
bool refuse(struct check *c, const char *why);

bool fields_differ(struct check *c, const bson_t *doc); // and are few
// The name in a field. otherwise: for a field that is not there; NULL: it has to be.
const char *name_in(struct check *c, const bson_t *doc, const char *field, const char *otherwise);
// As resources; NULL for NULL.
const char *collection_resource(struct check *c, const char *db, const char *collection);
const char *namespace_resource(struct check *c, const char *ns); // "db.collection" or "db"

// The request goes on with this value in that field, before all other options.
void replace_field(struct check *c, const char *field, bson_value_t value);

#endif
