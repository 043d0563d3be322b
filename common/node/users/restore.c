// _mergeAuthzCollections: mongorestore writes a dump's users and roles into two collections, and has them taken over.
#include "common/bson/doc.h"
#include "common/node/users/directory.h"
#include "common/node/users/users.h"

// Those that are there stay as they are; with `drop` only the dump's are left.
static bool take_over(struct edit *e, const char *field, const char *ns) {
  const char *from = doc_str(e->r->body, field, ""), *db = doc_str(e->r->body, "db", "");
  bool drop = doc_bool(e->r->body, "drop", false);
  struct names dumped = {.arena = e->arena}, there = dumped, surplus = dumped;
  if (!*from) return true;
  if (!id_is_of(from, "admin")) return error_set(e->err, ERR_InvalidNamespace, "%s is a collection of admin", field);
  directory_list(e->node, from, *db ? db : NULL, &dumped);
  directory_list(e->node, ns, *db ? db : NULL, &there);
  for (size_t i = 0; i < dumped.n; i++) {
    const char *id = dumped.ids[i];
    if ((drop || !names_have(&there, id)) && !edit_put(e, ns, directory_find(e->node, e->arena, from, id)))
      return false;
  }
  for (size_t i = 0; drop && i < there.n; i++)
    if (!names_have(&dumped, there.ids[i])) names_add(&surplus, there.ids[i]);
  return edit_delete(e, ns, &surplus);
}

static bool restore(struct edit *e) {
  return take_over(e, "tempUsersCollection", USERS_NS) && take_over(e, "tempRolesCollection", ROLES_NS);
}

bool restore_users_run(struct request *r, bson_t *reply, struct error *err) {
  return directory_edit(r, restore, NULL, reply, err);
}
