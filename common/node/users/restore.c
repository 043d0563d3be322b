// The _mergeAuthzCollections command. mongorestore writes a dump's users and roles into two temporary collections, and
// this command merges them into the real ones.
#include "common/bson/doc.h"
#include "common/node/users/directory.h"
#include "common/node/users/users.h"

struct part { // the users, or the roles
  const char *ns, *from;
  struct names dumped, there;
};

static bool list_part(struct edit *e, const char *field, const char *ns, struct part *p) {
  const char *db = doc_str(e->r->body, "db", "");
  *p = (struct part){
      .ns = ns, .from = doc_str(e->r->body, field, ""), .dumped.arena = e->arena, .there.arena = e->arena};
  if (!*p->from) return true;
  if (!id_is_of(p->from, "admin")) return error_set(e->err, ERR_InvalidNamespace, "%s is a collection of admin", field);
  directory_list(e->r->op, e->node, p->from, *db ? db : NULL, &p->dumped);
  directory_list(e->r->op, e->node, ns, *db ? db : NULL, &p->there);
  return true;
}

// Copies the dump's entries. Existing entries are kept unchanged, unless `drop` is set, in which case only the dump's
// entries remain.
static bool take_over(struct edit *e, const struct part *p) {
  bool drop = doc_bool(e->r->body, "drop", false);
  struct names surplus = {.arena = e->arena};
  for (size_t i = 0; i < p->dumped.n; i++) {
    const char *id = p->dumped.ids[i];
    const bson_t *doc = drop || !names_have(&p->there, id) ? directory_find(e->node, e->arena, p->from, id) : NULL;
    if (doc && !edit_put(e, p->ns, doc)) return false;
  }
  for (size_t i = 0; drop && i < p->there.n; i++)
    if (!names_have(&p->dumped, p->there.ids[i])) names_add(&surplus, p->there.ids[i]);
  return edit_delete(e, p->ns, &surplus);
}

static bool restore(struct edit *e) {
  struct part users, roles;
  return list_part(e, "tempUsersCollection", USERS_NS, &users) &&
         list_part(e, "tempRolesCollection", ROLES_NS, &roles) && take_over(e, &users) && take_over(e, &roles);
}

bool restore_users_run(struct request *r, bson_t *reply, struct error *err) {
  return directory_edit(r, restore, NULL, reply, err);
}
