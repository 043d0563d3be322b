// Users and roles as documents of admin.system.users and admin.system.roles, in MongoDB's form. Those of a cluster are
// on its config servers; a shard's own are for who connects to it directly.
//
// Invariant: commands change them one after another, each in one entry of the log. So nobody has a role that is not
// there, and no role includes itself. Readers do not rely on that: the collections can be written to or restored.
#ifndef SHARDLET_NODE_USERS_DIRECTORY_H
#define SHARDLET_NODE_USERS_DIRECTORY_H

#include "common/auth/names.h"
#include "common/auth/privileges.h"
#include "common/node/node.h"

#define USERS_NS "admin.system.users"
#define ROLES_NS "admin.system.roles"

// --- reading. What takes an operation gives a part only if that ends meanwhile: op_check() tells. ---

const bson_t *directory_find(struct node *n, struct arena *a, const char *ns, const char *id); // NULL: none
void directory_list(struct operation *op, struct node *n, const char *ns, const char *db,
                    struct names *out);                        // db NULL: of all
void directory_roles_of(const bson_t *doc, struct names *out); // those that a user or a role has been given

struct inheritance {
  struct names roles;
  struct privileges *privileges;
  bson_t *restrictions; // an array of the roles' lists
};
// All that comes with these roles, themselves included; in their arena.
struct inheritance directory_inherit(struct operation *op, struct node *n, const struct names *roles);

// --- changing ---

struct edit {
  struct request *r; // r->ns is the id of the user or role that it is about
  struct node *node;
  struct arena *arena;
  struct write *write;
  bson_t *fields; // for edit_put()
  bson_t *reply;
  struct error *err;
};

bool directory_check_name(const struct request *r, struct error *err); // directory_edit() does, too
// Waits for its turn, runs `change`, which may yield until it first puts or deletes, and commits all or nothing.
// fields: to begin with, or NULL.
bool directory_edit(struct request *r, bool (*change)(struct edit *e), bson_t *fields, bson_t *reply,
                    struct error *err);
// Stores a complete user document, unless any user is stored already, and waits for the commit. May yield.
bool directory_store_first_user(struct operation *op, struct node *n, const bson_t *user, struct error *err);
// Stores `old` (NULL: nothing) with e->fields in the place of its own, and empties them.
bool edit_put(struct edit *e, const char *ns, const bson_t *old);
bool edit_delete(struct edit *e, const char *ns, const struct names *ids);
bool edit_gives(const struct edit *e, const char *field); // the command has it, and not as null
bool edit_revokes(const struct edit *e);                  // by the command's name

// From the command into e->fields, if it gives them. The roles (err: RoleNotFound) are granted or revoked from those of
// `holder`, or with NULL are all that there are; *named receives them.
bool edit_take_roles(struct edit *e, const bson_t *holder, struct names *named);
bool edit_take_restrictions(struct edit *e);

#endif
