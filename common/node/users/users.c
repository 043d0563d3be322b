// The usersInfo and rolesInfo commands, and the same lookups for access control. See users.h.
#include "common/node/users/users.h"

#include <string.h>

#include "common/auth/builtin_roles.h"
#include "common/base/memory.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/net/loop/work.h"
#include "common/node/internal.h"
#include "common/node/local.h"
#include "common/node/sessions/cursors.h"
#include "common/node/users/directory.h"
#include "common/node/users/initial_root.h"
#include "common/query/match/match.h"
#include "common/repl/members/arbiter.h"
#include "common/tools/control/fault_command.h"

struct shown {
  bool credentials, custom_data, privileges, restrictions;
};

static struct shown shown_by(const bson_t *command) {
  return (struct shown){doc_bool(command, "showCredentials", false), doc_bool(command, "showCustomData", true),
                        doc_bool(command, "showPrivileges", false),
                        doc_bool(command, "showAuthenticationRestrictions", false)};
}

static void list_of(const bson_t *doc, const char *field, bson_t *view) {
  if (!doc_doc(doc, field, view)) bson_init(view);
}

// Returns NULL if the user does not exist.
static const bson_t *describe_user(struct operation *op, struct node *n, struct arena *a, const char *id,
                                   struct shown shown) {
  const bson_t *stored = directory_find(n, a, USERS_NS, id), *root = initial_root_pending(n);
  if (root && !strcmp(id, doc_str(root, "_id", ""))) stored = root;
  if (!stored) return NULL;
  struct names roles = {.arena = a};
  bson_t *out = arena_bson(a), list;
  struct bson_array mechanisms = {.bson = arena_bson(a)};
  BSON_APPEND_UTF8(out, "_id", id);
  doc_append_field(out, NULL, stored, "userId");
  id_append(id, "user", out);
  if (shown.credentials) doc_append_field(out, NULL, stored, "credentials");
  if (shown.custom_data) doc_append_field(out, NULL, stored, "customData");
  directory_roles_of(stored, &roles);
  names_append_roles(&roles, NULL, out, "roles");
  list_of(stored, "credentials", &list);
  for (bson_iter_t it = doc_iter(&list); bson_iter_next(&it);) bson_array_add_str(&mechanisms, bson_iter_key(&it));
  BSON_APPEND_ARRAY(out, "mechanisms", mechanisms.bson);
  if (!shown.privileges && !shown.restrictions) return out;
  struct inheritance all = directory_inherit(op, n, &roles);
  list_of(stored, "authenticationRestrictions", &list);
  if (shown.restrictions) doc_append_array(out, "authenticationRestrictions", &list);
  names_append_roles(&all.roles, NULL, out, "inheritedRoles");
  privileges_append(op, all.privileges, out, "inheritedPrivileges");
  BSON_APPEND_ARRAY(out, "inheritedAuthenticationRestrictions", all.restrictions);
  return out;
}

static const bson_t *describe_role(struct operation *op, struct node *n, struct arena *a, const char *id,
                                   struct shown shown) {
  bool builtin = builtin_role_exists(id);
  const bson_t *stored = builtin ? arena_bson(a) : directory_find(n, a, ROLES_NS, id);
  if (!stored) return NULL;
  struct names itself = {.arena = a}, roles = {.arena = a};
  bson_t *out = arena_bson(a), *lists = arena_bson(a), list;
  names_add(&itself, id);
  directory_roles_of(stored, &roles);
  struct inheritance all = directory_inherit(op, n, &itself);
  doc_append_field(out, NULL, stored, "_id");
  id_append(id, "role", out);
  BSON_APPEND_BOOL(out, "isBuiltin", builtin);
  names_append_roles(&roles, NULL, out, "roles");
  names_append_roles(&all.roles, &itself, out, "inheritedRoles");
  if (shown.privileges) {
    if (builtin) privileges_append(op, all.privileges, out, "privileges");
    doc_append_field(out, NULL, stored, "privileges");
    privileges_append(op, all.privileges, out, "inheritedPrivileges");
  }
  if (!shown.restrictions) return out;
  list_of(stored, "authenticationRestrictions", &list);
  if (!bson_empty(&list)) doc_append_array(lists, "0", &list);
  BSON_APPEND_ARRAY(out, "authenticationRestrictions", lists);
  BSON_APPEND_ARRAY(out, "inheritedAuthenticationRestrictions", all.restrictions);
  return out;
}

typedef const bson_t *describer(struct operation *op, struct node *n, struct arena *a, const char *id,
                                struct shown shown);

// Describes a user or role consistently. Reading many roles yields, and parts from before and after a change could add
// up to privileges that were never granted together. The read is therefore repeated until no entry was applied during
// it, or until it gives the same result twice.
[[nodiscard]] static bool describe_steadily(struct operation *op, struct node *n, struct arena *a, describer *describe,
                                            const char *id, struct shown shown, const bson_t **out, struct error *err) {
  struct arena *scratch __attribute__((cleanup(arena_cleanup))) = arena_new();
  *out = NULL;
  for (bool steady = false; !steady; arena_reset(scratch)) {
    uint64_t applied = repl_last_applied(n->repl).index;
    const bson_t *doc = describe(op, n, scratch, id, shown);
    if (!op_check(op, err) || !memory_check(err)) return false; // The description is then incomplete.
    steady = applied == repl_last_applied(n->repl).index || (doc && *out && doc_equal_bytes(doc, *out));
    *out = doc ? doc_copy(a, doc) : NULL;
  }
  return true;
}

// --- the commands ---

[[nodiscard]] static bool append_all(struct request *r, const struct names *ids, describer *describe, const char *field,
                                     bson_t *reply, struct error *err) {
  struct arena *scratch = arena_child(r->op->arena);
  bson_t given;
  struct bson_array array = {.bson = arena_bson(r->op->arena)};
  list_of(r->body, "filter", &given);
  const struct match *filter =
      match_parse_without_where(r->op->arena, &given, &(struct match_options){.budget = work_yielding(r->op)}, err);
  if (!filter) return false;
  for (size_t i = 0; i < ids->n; i++) {
    const bson_t *doc;
    if (!describe_steadily(r->op, request_node(r), scratch, describe, ids->ids[i], shown_by(r->body), &doc, err))
      return false;
    if (doc && match_doc(filter, doc)) bson_array_add(&array, doc);
    arena_reset(scratch);
    if (array.bson->len > DOC_MAX_BYTES)
      return error_set(err, ERR_BSONObjectTooLarge, "Too many %s for one reply", field);
    if (!match_ok(filter, err) || !op_yield_if_due(r->op, err)) return false;
  }
  return op_check(r->op, err) && BSON_APPEND_ARRAY(reply, field, array.bson);
}

bool users_info_run(struct request *r, bson_t *reply, struct error *err) {
  struct names ids = {.arena = r->op->arena};
  struct shown shown = shown_by(r->body);
  const bson_t *which = ITER_DOC(&r->first);
  bool everywhere = doc_bool(which, "forAllDBs", false), all = everywhere || iter_is_number(&r->first);
  if ((all || doc_has(r->body, "filter")) && (shown.privileges || shown.restrictions))
    return error_set(err, ERR_IllegalOperation,
                     "Privileges and restrictions can be shown only for users that the command names");
  if (all)
    directory_list(r->op, request_node(r), USERS_NS, everywhere ? NULL : r->db, &ids);
  else if (!names_parse(&ids, r->body, r->name, "user", r->db, err))
    return false;
  return append_all(r, &ids, describe_user, "users", reply, err);
}

bool roles_info_run(struct request *r, bson_t *reply, struct error *err) {
  struct names ids = {.arena = r->op->arena};
  if (iter_is_number(&r->first)) {
    directory_list(r->op, request_node(r), ROLES_NS, r->db, &ids);
    if (doc_bool(r->body, "showBuiltinRoles", false)) builtin_roles_of(r->db, &ids);
  } else if (!names_parse(&ids, r->body, r->name, "role", r->db, err)) {
    return false;
  }
  return append_all(r, &ids, describe_role, "roles", reply, err);
}

const struct command node_user_commands[] = {
#define MANAGEMENT_COMMAND(name, flags, run, help) {name, NULL, flags, run, help},
#include "common/auth/management_commands.def"
#undef MANAGEMENT_COMMAND
    {0},
};

// --- for access control ---

[[nodiscard]] static bool find_user(struct operation *op, void *daemon, const char *id, const bson_t **user,
                                    struct error *err) {
  struct shown all = {.credentials = true, .privileges = true, .restrictions = true};
  return describe_steadily(op, daemon, op->arena, describe_user, id, all, user, err);
}

[[nodiscard]] static bool knows_anybody(struct operation *op, void *daemon, bool *any, struct error *err) {
  const bson_t *all = arena_bson(op->arena), *one;
  *any = initial_root_pending(daemon) || local_find_one(daemon, op->arena, USERS_NS, all, &one) ||
         local_find_one(daemon, op->arena, ROLES_NS, all, &one);
  return true;
}

static const bson_t **cursor_claim(void *daemon, int64_t id, struct arena **memory) {
  struct cursor *c = cursor_find(daemon, id);
  if (!c) return NULL;
  *memory = c->arena;
  return &c->claim;
}

static bool is_arbiter(void *daemon) {
  const struct node *n = daemon;
  return repl_is_arbiter(n->repl);
}

struct auth *node_auth_new(struct node *n) {
  struct auth_hooks hooks = {.daemon = n,
                             .clock = &n->clock,
                             .find_user = find_user,
                             .knows_anybody = knows_anybody,
                             .cursor_claim = cursor_claim,
                             .is_arbiter = is_arbiter,
                             .fault_controls_process = fault_controls_process};
  return auth_new(n->loop, &hooks, &n->parameters);
}
