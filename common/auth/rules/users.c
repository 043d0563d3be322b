// The rules for the commands that manage users and roles. An administrator can grant only the roles and privileges of
// the databases that they administer.
#include <string.h>

#include "common/auth/names.h"
#include "common/auth/rules/rules.h"
#include "common/bson/doc.h"

// Requires the action on the database of each role and privilege in the command. A privilege that spans several
// databases requires it on `admin`.
static bool need_for_each(struct check *c, const char *action) {
  struct names roles = {.arena = c->arena};
  bson_t resource;
  if (!names_parse(&roles, c->body, "roles", "role", c->r->db, c->err)) return false;
  for (size_t i = 0; i < roles.n; i++)
    if (!need(c, resource_database(c->arena, roles.ids[i]), action)) return false;
  for (bson_iter_t it = doc_children(c->body, "privileges"); bson_iter_next(&it);) {
    const bson_t *one = ITER_DOC(&it);
    const char *db = doc_doc(one, "resource", &resource) ? doc_str(&resource, "db", "") : "";
    if (!need(c, namespace_resource(c, *db ? db : "admin"), action)) return false;
  }
  return true;
}

bool check_grants(struct check *c) {
  return need_for_each(c, "grantRole") &&
         (!doc_has(c->body, "authenticationRestrictions") || need(c, c->resource, "setAuthenticationRestriction"));
}

bool check_revokes(struct check *c) {
  return need_for_each(c, "revokeRole");
}

// Requires revokeRole on all databases, because the replaced roles and privileges may belong to any of them.
bool check_update_role(struct check *c) {
  return need(c, RESOURCE_DATABASES, "revokeRole") && check_grants(c);
}

static bool need_unless_own(struct check *c, const char *action, const char *own_action) {
  bool own = c->r->ns && !strcmp(c->r->ns, c->user->id);
  return (own && may(c, c->resource, own_action)) || need(c, c->resource, action);
}

bool check_update_user(struct check *c) {
  bool credentials = doc_has(c->body, "pwd") || doc_has(c->body, "mechanisms");
  if (credentials && !need_unless_own(c, "changePassword", "changeOwnPassword")) return false;
  if (doc_has(c->body, "customData") && !need_unless_own(c, "changeCustomData", "changeOwnCustomData")) return false;
  return doc_has(c->body, "roles") ? check_update_role(c) : check_grants(c);
}

bool check_restore_users(struct check *c) {
  static const char *const fields[] = {"tempUsersCollection", "tempRolesCollection"};
  for (size_t i = 0; i < 2; i++) {
    const char *ns = doc_str(c->body, fields[i], "");
    if (*ns && !need(c, namespace_resource(c, ns), "find")) return false;
  }
  return need(c, RESOURCE_DATABASES, "createUser createRole grantRole revokeRole") &&
         (!doc_bool(c->body, "drop", false) || need(c, RESOURCE_DATABASES, "dropUser dropRole"));
}

static bool need_to_view(struct check *c, const char *kind, const char *action, const struct names *own) {
  struct names asked = {.arena = c->arena};
  if (iter_is_number(&c->r->first)) return need(c, c->resource, action);
  if (!names_parse(&asked, c->body, c->r->name, kind, c->r->db, c->err)) return false;
  for (size_t i = 0; i < asked.n; i++)
    if (!names_have(own, asked.ids[i]) && !need(c, resource_database(c->arena, asked.ids[i]), action)) return false;
  return true;
}

bool check_users_info(struct check *c) {
  struct names own = {.arena = c->arena};
  const bson_t *which = ITER_DOC(&c->r->first);
  if (doc_has(which, "forAllDBs")) return need(c, RESOURCE_CLUSTER, "viewUser");
  names_add(&own, c->user->id);
  return need_to_view(c, "user", "viewUser", &own);
}

bool check_roles_info(struct check *c) {
  struct names own = {.arena = c->arena};
  return names_parse(&own, c->user->doc, "roles", "role", "", c->err) && need_to_view(c, "role", "viewRole", &own);
}
