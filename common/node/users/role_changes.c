// The commands that create, change and drop roles. A role of a database other than `admin` can refer only to that
// database.
#include <string.h>

#include "common/auth/builtin_roles.h"
#include "common/bson/doc.h"
#include "common/node/users/directory.h"
#include "common/node/users/users.h"

static bool is_custom(struct edit *e) {
  return !builtin_role_exists(e->r->ns) ||
         error_set(e->err, ERR_BadValue, "%s@%s is a built-in role, which stays as it is", e->r->coll, e->r->db);
}

static const bson_t *existing_role(struct edit *e) {
  if (!is_custom(e)) return NULL;
  const bson_t *role = directory_find(e->node, e->arena, ROLES_NS, e->r->ns);
  if (!role) (void)error_set(e->err, ERR_RoleNotFound, "Could not find role: %s@%s", e->r->coll, e->r->db);
  return role;
}

// Checks that the role may refer to `what`, which is a role's id or a resource.
static bool stays_within(struct edit *e, const char *what) {
  return !strcmp(e->r->db, "admin") || id_is_of(what, e->r->db) ||
         error_set(e->err, ERR_InvalidRoleModification,
                   "A role of the database %s cannot have roles or privileges outside of it: one of admin can",
                   e->r->db);
}

// In this function and the following ones, `holder` has the same meaning as in edit_take_roles().
static bool take_roles(struct edit *e, const bson_t *holder) {
  struct names named;
  bool taken = edit_take_roles(e, holder, &named);
  if (edit_revokes(e)) return taken;
  struct inheritance all = directory_inherit(e->r->op, e->node, &named);
  if (names_have(&all.roles, e->r->ns))
    return error_set(e->err, ERR_InvalidRoleModification, "The role %s@%s would include itself", e->r->coll, e->r->db);
  for (size_t i = 0; i < named.n; i++)
    if (!stays_within(e, named.ids[i])) return false;
  return taken;
}

static bool take_privileges(struct edit *e, const bson_t *holder) {
  struct privileges *all = privileges_new(e->arena), *revoked = privileges_new(e->arena);
  bson_t given, had;
  if (!doc_doc(e->r->body, "privileges", &given)) return true;
  if (holder && bson_empty(&given)) return error_set(e->err, ERR_BadValue, "%s needs a privilege", e->r->name);
  if (holder && doc_doc(holder, "privileges", &had) && !privileges_parse(e->r->op, all, &had, e->err)) return false;
  if (!privileges_parse(e->r->op, edit_revokes(e) ? revoked : all, &given, e->err)) return false;
  privileges_revoke(all, revoked);
  for (size_t i = 0; privileges_resource(all, i); i++)
    if (!stays_within(e, privileges_resource(all, i))) return false;
  privileges_append(e->r->op, all, e->fields, "privileges");
  return true;
}

static bool take_fields(struct edit *e) {
  return take_privileges(e, NULL) && take_roles(e, NULL) && edit_take_restrictions(e);
}

// --- making and changing ---

static bool create_role(struct edit *e) {
  enum { ROLE_EXISTS = 51002 };
  const struct request *r = e->r;
  if (!strcmp(r->db, EXTERNAL_DB)) return error_set(e->err, ERR_BadValue, EXTERNAL_DB " has no roles");
  if (directory_find(e->node, e->arena, ROLES_NS, r->ns))
    return error_set(e->err, ROLE_EXISTS, "Role \"%s@%s\" already exists", r->coll, r->db);
  BSON_APPEND_UTF8(e->fields, "_id", r->ns);
  id_append(r->ns, "role", e->fields);
  return is_custom(e) && take_fields(e) && edit_put(e, ROLES_NS, NULL);
}

bool create_role_run(struct request *r, bson_t *reply, struct error *err) {
  return directory_edit(r, create_role, NULL, reply, err);
}

static bool update_role(struct edit *e) {
  const bson_t *role = existing_role(e);
  if (!role || !take_fields(e)) return false;
  if (bson_empty(e->fields)) return error_set(e->err, ERR_BadValue, "updateRole needs something to change");
  return edit_put(e, ROLES_NS, role);
}

bool update_role_run(struct request *r, bson_t *reply, struct error *err) {
  return directory_edit(r, update_role, NULL, reply, err);
}

static bool change_roles(struct edit *e) {
  const bson_t *role = existing_role(e);
  return role && take_roles(e, role) && edit_put(e, ROLES_NS, role);
}

bool change_roles_roles_run(struct request *r, bson_t *reply, struct error *err) {
  return directory_edit(r, change_roles, NULL, reply, err);
}

static bool change_privileges(struct edit *e) {
  const bson_t *role = existing_role(e);
  return role && take_privileges(e, role) && edit_put(e, ROLES_NS, role);
}

bool change_privileges_run(struct request *r, bson_t *reply, struct error *err) {
  return directory_edit(r, change_privileges, NULL, reply, err);
}

// --- dropping ---

// Returns the users or roles that have one of the dropped roles and are not being dropped themselves.
static struct names find_holders(struct edit *e, const char *ns, const struct names *dropped) {
  struct names all = {.arena = e->arena}, holders = all;
  struct arena *scratch __attribute__((cleanup(arena_cleanup))) = arena_new();
  directory_list(e->r->op, e->node, ns, NULL, &all);
  for (size_t i = 0; i < all.n && op_yield_if_due(e->r->op, NULL); i++, arena_reset(scratch)) {
    if (!strcmp(ns, ROLES_NS) && names_have(dropped, all.ids[i])) continue;
    const bson_t *doc = directory_find(e->node, scratch, ns, all.ids[i]);
    struct names roles = {.arena = scratch};
    if (doc) directory_roles_of(doc, &roles);
    for (size_t k = 0; k < roles.n; k++)
      if (names_have(dropped, roles.ids[k])) names_add(&holders, all.ids[i]);
  }
  return holders;
}

// Revokes the dropped roles from their holders, which would otherwise get a later role with the same name.
static bool take_from(struct edit *e, const char *ns, const struct names *holders, const struct names *dropped) {
  for (size_t i = 0; i < holders->n; i++) {
    const bson_t *holder = directory_find(e->node, e->arena, ns, holders->ids[i]);
    struct names roles = {.arena = e->arena};
    if (!holder) continue;
    directory_roles_of(holder, &roles);
    names_append_roles(&roles, dropped, e->fields, "roles");
    if (!edit_put(e, ns, holder)) return false;
  }
  return true;
}

static bool drop_roles(struct edit *e, const struct names *ids) {
  struct names users = find_holders(e, USERS_NS, ids), roles = find_holders(e, ROLES_NS, ids);
  return take_from(e, USERS_NS, &users, ids) && take_from(e, ROLES_NS, &roles, ids) && edit_delete(e, ROLES_NS, ids);
}

static bool drop_role(struct edit *e) {
  struct names one = {.arena = e->arena};
  names_add(&one, e->r->ns);
  return existing_role(e) && drop_roles(e, &one);
}

bool drop_role_run(struct request *r, bson_t *reply, struct error *err) {
  return directory_edit(r, drop_role, NULL, reply, err);
}

static bool drop_all_roles(struct edit *e) {
  struct names all = {.arena = e->arena};
  directory_list(e->r->op, e->node, ROLES_NS, e->r->db, &all);
  doc_append_num(e->reply, "n", (int64_t)all.n);
  return drop_roles(e, &all);
}

bool drop_all_roles_run(struct request *r, bson_t *reply, struct error *err) {
  return directory_edit(r, drop_all_roles, NULL, reply, err);
}
