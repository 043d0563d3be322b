// See directory.h.
#include "common/node/users/directory.h"

#include <string.h>

#include "common/auth/auth.h"
#include "common/auth/builtin_roles.h"
#include "common/auth/restrictions.h"
#include "common/base/log.h"
#include "common/base/memory.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/net/loop/concern_state.h"
#include "common/node/concern_limit.h"
#include "common/node/internal.h"
#include "common/node/local.h"
#include "common/repl/stall.h"
#include "common/service/profiling/client.h"

// --- reading ---

const bson_t *directory_find(struct node *n, struct arena *a, const char *ns, const char *id) {
  bson_value_t key = value_str(id);
  const bson_t *doc;
  return local_find_id(n, a, ns, &key, &doc) ? doc : NULL;
}

void directory_list(struct operation *op, struct node *n, const char *ns, const char *db, struct names *out) {
  enum { PAGE = 32 };
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  bson_value_t last = value_str("");
  for (size_t found = PAGE; found == PAGE && op_yield_if_due(op, NULL); arena_reset(a)) {
    bson_t *filter = arena_bson(a), *range = arena_bson(a), *sort = arena_bson(a);
    const bson_t **docs;
    doc_append_value(range, "$gt", &last);
    BSON_APPEND_DOCUMENT(filter, "_id", range);
    BSON_APPEND_INT32(sort, "_id", 1);
    found = local_find(n, a, ns, filter, sort, PAGE, &docs);
    for (size_t i = 0; i < found; i++) {
      const char *id = doc_str(docs[i], "_id", "");
      if (strchr(id, '.') && (!db || !strcmp(db, doc_str(docs[i], "db", ""))))
        names_add(out, arena_strdup(out->arena, id));
    }
    if (found && doc_value(docs[found - 1], "_id", &last)) last = value_copy(out->arena, &last);
  }
}

void directory_roles_of(const bson_t *doc, struct names *out) {
  // Only a direct write can store a malformed entry. The list then ends there, which cannot grant too much.
  (void)names_parse(out, doc, "roles", "role", "", NULL);
}

struct inheritance directory_inherit(struct operation *op, struct node *n, const struct names *roles) {
  struct arena *a = roles->arena;
  struct inheritance all = {.roles.arena = a, .privileges = privileges_new(a), .restrictions = arena_bson(a)};
  struct bson_array restrictions = {.bson = all.restrictions};
  for (size_t i = 0; i < roles->n; i++) names_add(&all.roles, roles->ids[i]);
  for (size_t i = 0; i < all.roles.n && op_yield_if_due(op, NULL); i++) { // the list grows during the loop
    const char *id = all.roles.ids[i];
    const bson_t *doc = builtin_role_exists(id) ? NULL : directory_find(n, a, ROLES_NS, id);
    bson_t list;
    builtin_role_grant(a, id, all.privileges);
    if (!doc) continue;
    directory_roles_of(doc, &all.roles);
    // A malformed privilege ends the list, which cannot grant too much. The caller checks for an interruption.
    if (doc_doc(doc, "privileges", &list)) (void)privileges_parse(op, all.privileges, &list, NULL);
    if (doc_doc(doc, "authenticationRestrictions", &list) && !bson_empty(&list))
      bson_array_add_value(&restrictions, value_array(&list));
  }
  return all;
}

// --- changing ---

// Stores the authSchema document if it is missing, because the dump tools read it before they handle users.
static bool note_schema(struct edit *e) {
  static const char ns[] = "admin.system.version";
  if (directory_find(e->node, e->arena, ns, "authSchema") || write_is_empty(e->write)) return true;
  BCON_APPEND(e->fields, "_id", "authSchema", "currentVersion", BCON_INT32(AUTH_SCHEMA_VERSION));
  return edit_put(e, ns, NULL);
}

bool directory_check_name(const struct request *r, struct error *err) {
  if (!strcmp(r->db, "local")) return error_set(err, ERR_BadValue, "The database local has neither users nor roles");
  bool of_many = !strncmp(r->name, "dropAll", 7) || !strcmp(r->name, "_mergeAuthzCollections");
  return of_many || (r->coll && *r->coll && strlen(r->coll) <= LONGEST_NAME) ||
         error_set(err, ERR_BadValue, "%s needs a name of 1 to %d bytes", r->name, LONGEST_NAME);
}

static bool begin_edit(struct operation *op, struct edit *e) {
  if (!repl_await_stall(op, e->node->repl, e->err)) return false;
  write_atomic(e->write);
  while (!write_lock_name(e->write, "users and roles"))
    if (!write_wait(op, e->write, e->err)) return false;
  return true;
}

bool directory_store_first_user(struct operation *op, struct node *n, const bson_t *user, struct error *err) {
  struct arena *a = op->arena;
  struct edit e = {NULL, n, a, write_begin(op, n->repl), arena_bson(a), NULL, err};
  const bson_t *stored;
  if (!begin_edit(op, &e)) return false;
  bool first = !local_find_one(n, a, USERS_NS, arena_bson(a), &stored);
  if (first && edit_put(&e, USERS_NS, user) && note_schema(&e)) return write_commit(op, e.write, err);
  write_abandon(e.write);
  return !first;
}

bool directory_edit(struct request *r, bool (*change)(struct edit *e), bson_t *fields, bson_t *reply,
                    struct error *err) {
  struct node *n = request_node(r);
  struct arena *a = r->op->arena;
  struct edit e = {r, n, a, write_begin(r->op, n->repl), fields ? fields : arena_bson(a), reply, err};
  if (!directory_check_name(r, err) || !begin_edit(r->op, &e)) return false;
  // The lists of users and roles are incomplete if the operation has ended or has exceeded its memory limit.
  if (!change(&e) || !op_check(r->op, err) || !memory_check(err) || !note_schema(&e)) {
    write_abandon(e.write);
    return false;
  }
  if (!node_commit_last(r->op, e.write, client_is_daemon(r), err)) return false;
  auth_users_changed(n->auth);
  bool confirmed = !operation_concern(r->op)->unconfirmed;
  log_info("ACCESS", confirmed ? "Users or roles were changed" : "A change of users or roles awaits a majority",
           "command:s name:s db:s by:s", r->name, r->coll, r->db,
           r->user ? arena_printf(a, "%s@%s", r->user->user, r->user->db) : NULL);
  node_write_concern(r, write_last_index(e.write), reply);
  return true;
}

bool edit_put(struct edit *e, const char *ns, const bson_t *old) {
  bson_t *doc = arena_bson(e->arena);
  bson_iter_t other;
  for (bson_iter_t it = doc_iter(old); bson_iter_next(&it);)
    doc_append_iter(doc, NULL, doc_get(e->fields, bson_iter_key(&it), &other) ? &other : &it);
  for (bson_iter_t it = doc_iter(e->fields); bson_iter_next(&it);)
    if (!doc_has(doc, bson_iter_key(&it))) doc_append_iter(doc, NULL, &it);
  bson_reinit(e->fields);
  if (doc->len > DOC_MAX_BYTES || !doc_nests_within(bson_get_data(doc), doc->len, DOC_MAX_STORED_DEPTH))
    return error_set(e->err, ERR_BSONObjectTooLarge, "The document for %s is too large, or nested too deeply", ns);
  return local_put(e->node, e->write, ns, doc, e->err);
}

bool edit_delete(struct edit *e, const char *ns, const struct names *ids) {
  for (size_t i = 0; i < ids->n; i++) {
    bson_value_t id = value_str(ids->ids[i]);
    if (!local_delete(e->node, e->write, ns, &id, e->err)) return false;
  }
  return true;
}

bool edit_gives(const struct edit *e, const char *field) {
  bson_t unused;
  return doc_doc(e->r->body, field, &unused);
}

bool edit_revokes(const struct edit *e) {
  return !strncmp(e->r->name, "revoke", 6);
}

bool edit_take_roles(struct edit *e, const bson_t *holder, struct names *named) {
  struct names all = *named = (struct names){.arena = e->arena};
  if (!edit_gives(e, "roles")) return true;
  if (!names_parse(named, e->r->body, "roles", "role", e->r->db, e->err)) return false;
  if (holder && !named->n) return error_set(e->err, ERR_BadValue, "%s needs at least one role", e->r->name);
  if (holder) directory_roles_of(holder, &all);
  for (size_t i = 0; i < named->n; i++) {
    const char *id = named->ids[i];
    if (!builtin_role_exists(id) && !names_have(&all, id) && !directory_find(e->node, e->arena, ROLES_NS, id))
      return error_set(e->err, ERR_RoleNotFound, "Could not find role: %s@%s", id_name(id),
                       namespace_database(e->arena, id));
    names_add(&all, id);
    if (!op_yield_if_due(e->r->op, e->err)) return false;
  }
  if (all.n > MOST_NAMES && !edit_revokes(e))
    return error_set(e->err, ERR_BadValue, "Nobody is given more than %d roles directly", MOST_NAMES);
  names_append_roles(&all, edit_revokes(e) ? named : NULL, e->fields, "roles");
  return true;
}

bool edit_take_restrictions(struct edit *e) {
  static const char field[] = "authenticationRestrictions";
  bson_t list;
  if (!doc_doc(e->r->body, field, &list)) return true;
  doc_append_array(e->fields, field, &list);
  return restrictions_check(&list, e->err);
}
