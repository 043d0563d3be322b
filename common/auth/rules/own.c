// The rules for the objects that a user owns (cursors, sessions and operations), and for limiting the lists of
// databases and collections to those that the user may access.
#include <openssl/sha.h>
#include <string.h>

#include "common/auth/names.h"
#include "common/auth/rules/rules.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"

// --- cursors ---

void claim_begin(struct check *c) {
  doc_append_uuid(c->claim, "", c->user->identity);
}

static bool is_own(const struct check *c, const bson_t *claim) {
  uint8_t identity[16];
  return claim && doc_uuid(claim, "", identity) && !memcmp(identity, c->user->identity, sizeof identity);
}

static const bson_t **claim_of(const struct check *c, const bson_iter_t *id) {
  struct arena *unused;
  return c->hooks->cursor_claim(c->hooks->daemon, iter_i64(id), &unused);
}

// Checks again the privileges that opening the cursor required, so that a change stream ends if its user loses the
// role.
bool check_get_more(struct check *c) {
  const bson_t **claim = claim_of(c, &c->r->first);
  if (!claim) return true; // the handler reports the missing cursor
  if (!is_own(c, *claim)) return refuse(c, "the cursor is another user's");
  for (bson_iter_t it = doc_iter(*claim); bson_iter_next(&it);)
    if (BSON_ITER_HOLDS_UTF8(&it) && !need(c, bson_iter_key(&it), bson_iter_utf8(&it, NULL))) return false;
  return true;
}

// Returns true if the user may kill the cursor. The check uses the resource that the cursor reads, and not the
// collection that the command names.
static bool may_kill(const struct check *c, const bson_t *claim) {
  bson_iter_t it;
  if (is_own(c, claim) || may(c, RESOURCE_CLUSTER, "killAnyCursor")) return true;
  return claim && bson_iter_init_find(&it, claim, "") && bson_iter_next(&it) &&
         may(c, bson_iter_key(&it), "killAnyCursor");
}

bool check_kill_cursors(struct check *c) {
  bson_t ids;
  if (!request_required_doc(c->r, "cursors", &ids, c->err)) return false;
  for (bson_iter_t it = doc_iter(&ids); bson_iter_next(&it);) {
    const bson_t **claim = claim_of(c, &it);
    if (claim && !may_kill(c, *claim)) return refuse(c, "the cursor is another user's");
  }
  return true;
}

// --- sessions ---

// Invariant: within the cluster, a session id begins with this many bytes of its user's identity. The rest is a hash of
// that identity and of the id that the client chose. No user can therefore name another user's session, transaction or
// retryable write, on any daemon or after any restart, and the code behind authorization need not know about users.
enum { OWNER_BYTES = 6 };

void own_session(const struct check *c, const bson_t *lsid) {
  uint8_t both[32], digest[SHA256_DIGEST_LENGTH];
  bson_value_t id;
  // The code that parses the id rejects it later.
  if (!doc_uuid(lsid, "id", both) || !doc_value(lsid, "id", &id)) return;
  memcpy(both + 16, c->user->identity, 16);
  memcpy(id.value.v_binary.data, SHA256(both, sizeof both, digest), 16);
  memcpy(id.value.v_binary.data, c->user->identity, OWNER_BYTES);
}

const bson_t *own_sessions_filter(struct check *c, const char *path) {
  bson_t *filter = arena_bson(c->arena), range;
  uint8_t id[16] = {0};
  memcpy(id, c->user->identity, OWNER_BYTES);
  BSON_APPEND_DOCUMENT_BEGIN(filter, path, &range);
  doc_append_uuid(&range, "$gte", id);
  memset(id + OWNER_BYTES, 0xff, sizeof id - OWNER_BYTES);
  doc_append_uuid(&range, "$lte", id);
  bson_append_document_end(filter, &range);
  return filter;
}

// A session may be named by the id that the client chose, or by the rewritten id that currentOp shows.
bool check_sessions(struct check *c) {
  bool any = !strcmp(c->r->name, "killSessions") && may(c, RESOURCE_CLUSTER, "killAnySession");
  struct bson_array named = {.bson = arena_bson(c->arena)};
  uint8_t id[16];
  if (!BSON_ITER_HOLDS_ARRAY(&c->r->first)) return true; // the handler rejects it
  for (bson_iter_t it = iter_children(&c->r->first); bson_iter_next(&it);) {
    if (named.n > MESSAGE_MAX_STATEMENTS)
      return error_set(c->err, ERR_InvalidLength, "Too many sessions are named at once");
    const bson_t *lsid = ITER_DOC(&it);
    if (any) bson_array_add_iter(&named, &it);
    if (doc_uuid(lsid, "id", id) && memcmp(id, c->user->identity, OWNER_BYTES) != 0) own_session(c, lsid);
    bson_array_add_iter(&named, &it);
  }
  replace_field(c, c->r->name, value_array(named.bson));
  return true;
}

bool check_kill_all_sessions(struct check *c) {
  const bson_t *users = ITER_DOC(&c->r->first);
  return bson_empty(users) ||
         error_set(c->err, ERR_CommandNotSupported,
                   "killAllSessions of some users is not supported: killSessions takes the ids that currentOp shows");
}

// --- operations ---

// Returns the clauses of an $and, with the restricting filter first. The user's own filter then never sees other rows,
// so it cannot reveal them through an error.
static bson_t *both(struct check *c, const bson_t *first, const bson_t *second) {
  bson_t *list = arena_bson(c->arena);
  BSON_APPEND_DOCUMENT(list, "0", first);
  if (second) BSON_APPEND_DOCUMENT(list, "1", second);
  return list;
}

static const bson_t *joined(struct check *c, const char *by, const bson_t *list) {
  bson_t *filter = arena_bson(c->arena);
  BSON_APPEND_ARRAY(filter, by, list);
  return filter;
}

const bson_t *own_operations_filter(struct check *c) {
  bson_t *running = arena_bson(c->arena);
  user_name_append(running, "effectiveUsers", c->r->user);
  return joined(c, "$or", both(c, running, own_sessions_filter(c, "lsid.id")));
}

bool check_current_op(struct check *c) {
  bool own = doc_bool(c->body, "$ownOps", false);
  if ((!own || c->hooks->routes) && !need(c, RESOURCE_CLUSTER, "inprog")) return false;
  bson_t list;
  const bson_t *given = doc_doc(c->body, "$and", &list) ? joined(c, "$and", &list) : NULL;
  if (own) replace_field(c, "$and", value_array(both(c, own_operations_filter(c), given)));
  return true;
}

bool check_kill_op(struct check *c) {
  const struct operation *op = operation_find(c->r->op->loop, (uint64_t)doc_i64(c->body, "op", -1));
  const struct user_name *owner = op ? operation_user(op) : NULL, *asker = c->r->user;
  return (owner && !strcmp(owner->user, asker->user) && !strcmp(owner->db, asker->db)) ||
         need(c, RESOURCE_CLUSTER, "killop");
}

// --- lists ---

// Restricts the command's list to these names, and to the names that match `pattern` if that is not NULL.
static void narrow_list(struct check *c, const struct names *names, const char *pattern) {
  bson_t *filter = arena_bson(c->arena), given;
  struct bson_array list = {.bson = arena_bson(c->arena)};
  for (size_t i = 0; i < names->n; i++) bson_array_add_str(&list, names->ids[i]);
  if (pattern) bson_append_regex(list.bson, bson_array_next_key(&list), -1, pattern, "");
  BSON_APPEND_DOCUMENT(filter, "name", joined(c, "$in", list.bson));
  bool filtered = doc_doc(c->body, "filter", &given);
  replace_field(c, "filter", value_doc(joined(c, "$and", both(c, filter, filtered ? &given : NULL))));
}

bool check_list_databases(struct check *c) {
  if (!doc_bool(c->body, "authorizedDatabases", !may(c, RESOURCE_CLUSTER, "listDatabases")))
    return need(c, RESOURCE_CLUSTER, "listDatabases");
  struct names names = {.arena = c->arena};
  const char *resource, *pattern = NULL;
  for (size_t i = 0; (resource = privileges_resource(c->user->privileges, i)); i++) {
    if (!strcmp(resource, RESOURCE_DATABASES))
      pattern = "^(?!(config|local)$)";
    else if (resource_database(c->arena, resource))
      names_add(&names, namespace_database(c->arena, resource));
    else if (strcmp(resource, RESOURCE_CLUSTER) != 0)
      return true; // this privilege applies to every database, so all are listed
  }
  narrow_list(c, &names, pattern);
  return true;
}

bool check_list_collections(struct check *c) {
  const struct privileges *p = c->user->privileges;
  if (!doc_bool(c->body, "authorizedCollections", false) || !doc_bool(c->body, "nameOnly", false))
    return need(c, c->resource, "listCollections");
  if (privileges_reach(p, RESOURCE_ANY)) return true;
  struct names names = {.arena = c->arena};
  const char *resource;
  for (size_t i = 0; (resource = privileges_resource(p, i)); i++)
    if ((*resource == '.' || id_is_of(resource, c->r->db)) && *id_name(resource)) names_add(&names, id_name(resource));
  bool ordinary = privileges_reach(p, c->resource);
  narrow_list(c, &names, ordinary ? "^(?!system\\.)" : NULL);
  return ordinary || names.n || need(c, c->resource, "listCollections");
}
