// Stores users and roles as documents of admin.system.users and admin.system.roles, in MongoDB's format. A cluster's
// users and roles are on its config servers. A shard's own users are for clients that connect to it directly.
//
// Invariant: the commands change users and roles one at a time, each in one log entry. They therefore never leave a
// user or role with a role that does not exist, or a role that includes itself. Readers do not rely on this, because
// the collections can also be written directly or restored.
#ifndef SHARDLET_NODE_USERS_DIRECTORY_H
#define SHARDLET_NODE_USERS_DIRECTORY_H

#include "common/auth/names.h"
#include "common/auth/privileges.h"
#include "common/node/node.h"

#define USERS_NS "admin.system.users"
#define ROLES_NS "admin.system.roles"

// --- reading ---
//
// A function that takes an operation returns a partial result if that operation is interrupted. Call op_check() to find
// out.

// Returns NULL if there is no such document.
const bson_t *directory_find(struct node *n, struct arena *a, const char *ns, const char *id);
void directory_list(struct operation *op, struct node *n, const char *ns, const char *db,
                    struct names *out); // Lists the ids in one database, or in all databases if `db` is NULL.
// Adds the roles that a user or a role has been granted directly.
void directory_roles_of(const bson_t *doc, struct names *out);

struct inheritance {
  struct names roles;
  struct privileges *privileges;
  bson_t *restrictions; // an array with each role's list of restrictions
};
// Returns the given roles with all roles, privileges and restrictions that they include. The result is in the arena of
// `roles`. May yield. The result is incomplete if the operation has ended or has exceeded its memory limit, so call
// op_check() and memory_check() before you use it.
struct inheritance directory_inherit(struct operation *op, struct node *n, const struct names *roles);

// --- changing ---

struct edit {
  struct request *r; // r->ns is the id of the affected user or role
  struct node *node;
  struct arena *arena;
  struct write *write;
  bson_t *fields; // for edit_put()
  bson_t *reply;
  struct error *err;
};

[[nodiscard]] bool directory_check_name(const struct request *r, struct error *err); // directory_edit() also calls it.
// Waits until no other edit is running, calls `change`, and commits its writes atomically. `change` may yield until its
// first put or delete. `fields` is the initial content of edit.fields, or NULL.
[[nodiscard]] bool directory_edit(struct request *r, bool (*change)(struct edit *e), bson_t *fields, bson_t *reply,
                                  struct error *err);
// Stores a complete user document, unless any user is stored already, and waits for the commit. May yield.
[[nodiscard]] bool directory_store_first_user(struct operation *op, struct node *n, const bson_t *user,
                                              struct error *err);
// Stores the document `old` with its fields replaced by e->fields, and then empties e->fields. `old` may be NULL.
bool edit_put(struct edit *e, const char *ns, const bson_t *old);
bool edit_delete(struct edit *e, const char *ns, const struct names *ids);
// Returns true if the command has the field and it is not null.
bool edit_gives(const struct edit *e, const char *field);
bool edit_revokes(const struct edit *e); // Returns true if the command's name says that it revokes.

// These functions copy the command's roles or restrictions into e->fields, if it has them. The roles are granted to
// `holder` or revoked from it. If `holder` is NULL, they become the complete list. *named receives the roles that the
// command names. Fails with RoleNotFound if one does not exist.
[[nodiscard]] bool edit_take_roles(struct edit *e, const bson_t *holder, struct names *named);
[[nodiscard]] bool edit_take_restrictions(struct edit *e);

#endif
