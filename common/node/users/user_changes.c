// The commands that make, change and drop users.
#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/net/security/scram.h"
#include "common/node/users/directory.h"
#include "common/node/users/users.h"

// --- passwords ---

[[nodiscard]] static bool wanted_mechanisms(const bson_t *command, bool wanted[SCRAM_HASHES], struct error *err) {
  bson_t list;
  enum scram_hash hash;
  bool given = doc_doc(command, "mechanisms", &list);
  memset(wanted, !given, SCRAM_HASHES);
  if (!given) return true;
  for (bson_iter_t it = doc_iter(&list); bson_iter_next(&it);) {
    if (!BSON_ITER_HOLDS_UTF8(&it) || !scram_by_name(bson_iter_utf8(&it, NULL), &hash))
      return error_set(err, ERR_BadValue, "mechanisms are SCRAM-SHA-256 and SCRAM-SHA-1");
    wanted[hash] = true;
  }
  return !bson_empty(&list) || error_set(err, ERR_BadValue, "mechanisms must not be empty");
}

struct derivation {
  struct scram_keys keys;
  const char *password;
};

static void derive(void *arg) {
  struct derivation *d = arg;
  scram_derive(&d->keys, d->password);
}

// Appends `credentials`, if the command has a password. May yield.
[[nodiscard]] static bool take_password(struct request *r, bson_t *fields, struct error *err) {
  struct arena *a = r->op->arena;
  const char *password;
  bool wanted[SCRAM_HASHES], digested = !doc_bool(r->body, "digestPassword", true);
  if (!doc_has(r->sent, "pwd")) return true;
  if (!request_required_str(&(struct request){.name = r->name, .body = r->sent}, "pwd", &password, err) ||
      !wanted_mechanisms(r->body, wanted, err))
    return false;
  if (!strcmp(r->db, EXTERNAL_DB)) return error_set(err, ERR_BadValue, "Users of " EXTERNAL_DB " have no password");
  if (digested && wanted[SCRAM_SHA_256])
    return error_set(err, ERR_BadValue, "SCRAM-SHA-256 needs the password itself: digestPassword must be true");
  bson_t *credentials = arena_bson(a);
  for (enum scram_hash hash = 0; hash < SCRAM_HASHES; hash++) {
    if (!wanted[hash]) continue;
    struct derivation d = {.password = digested ? password : scram_prepare(a, hash, r->coll, password, err)};
    if (!d.password) return false;
    scram_keys_init(&d.keys, hash);
    op_run_in_pool(r->op, derive, &d);
    scram_keys_append(a, &d.keys, credentials);
  }
  return BSON_APPEND_DOCUMENT(fields, "credentials", credentials);
}

// Applies `mechanisms` if the command has no password. It can then only remove mechanisms.
static bool keep_mechanisms(struct edit *e, const bson_t *user) {
  bson_t *kept = arena_bson(e->arena), had;
  bson_iter_t it;
  bool wanted[SCRAM_HASHES];
  if (!edit_gives(e, "mechanisms") || doc_has(e->fields, "credentials")) return true;
  if (!wanted_mechanisms(e->r->body, wanted, e->err)) return false;
  for (enum scram_hash hash = 0; hash < SCRAM_HASHES; hash++) {
    if (!wanted[hash]) continue;
    if (!doc_doc(user, "credentials", &had) || !doc_get(&had, scram_name(hash), &it))
      return error_set(e->err, ERR_BadValue, "%s can only be added together with the password", scram_name(hash));
    doc_append_iter(kept, NULL, &it);
  }
  return BSON_APPEND_DOCUMENT(e->fields, "credentials", kept);
}

// --- the commands ---

static const bson_t *existing_user(struct edit *e) {
  const bson_t *user = directory_find(e->node, e->arena, USERS_NS, e->r->ns);
  if (!user) (void)error_set(e->err, ERR_UserNotFound, "User %s@%s not found", e->r->coll, e->r->db);
  return user;
}

static bool take_fields(struct edit *e) {
  struct names unused;
  bson_t data;
  if (doc_doc(e->r->body, "customData", &data)) BSON_APPEND_DOCUMENT(e->fields, "customData", &data);
  return edit_take_restrictions(e) && edit_take_roles(e, NULL, &unused);
}

static bool create_user(struct edit *e) {
  enum { USER_EXISTS = 51003 };
  if (directory_find(e->node, e->arena, USERS_NS, e->r->ns))
    return error_set(e->err, USER_EXISTS, "User \"%s@%s\" already exists", e->r->coll, e->r->db);
  return take_fields(e) && edit_put(e, USERS_NS, NULL);
}

bool create_user_run(struct request *r, bson_t *reply, struct error *err) {
  bson_t *fields = arena_bson(r->op->arena);
  uint8_t uuid[16];
  if (!directory_check_name(r, err)) return false;
  uuid_new(uuid);
  BSON_APPEND_UTF8(fields, "_id", r->ns);
  doc_append_uuid(fields, "userId", uuid);
  id_append(r->ns, "user", fields);
  if (!take_password(r, fields, err)) return false;
  if (!strcmp(r->db, EXTERNAL_DB)) BCON_APPEND(fields, "credentials", "{", "external", BCON_BOOL(true), "}");
  if (!doc_has(fields, "credentials")) return error_set(err, ERR_BadValue, "A user needs a 'pwd', but in " EXTERNAL_DB);
  return directory_edit(r, create_user, fields, reply, err);
}

static bool update_user(struct edit *e) {
  if (!take_fields(e)) return false;
  if (bson_empty(e->fields) && !edit_gives(e, "mechanisms"))
    return error_set(e->err, ERR_BadValue, "updateUser needs something to change");
  const bson_t *user = existing_user(e);
  return user && keep_mechanisms(e, user) && edit_put(e, USERS_NS, user);
}

bool update_user_run(struct request *r, bson_t *reply, struct error *err) {
  bson_t *fields = arena_bson(r->op->arena);
  return directory_check_name(r, err) && take_password(r, fields, err) &&
         directory_edit(r, update_user, fields, reply, err);
}

static bool change_roles(struct edit *e) {
  const bson_t *user = existing_user(e);
  struct names unused;
  return user && edit_take_roles(e, user, &unused) && edit_put(e, USERS_NS, user);
}

bool change_users_roles_run(struct request *r, bson_t *reply, struct error *err) {
  return directory_edit(r, change_roles, NULL, reply, err);
}

static bool drop_user(struct edit *e) {
  struct names one = {.arena = e->arena};
  names_add(&one, e->r->ns);
  return existing_user(e) && edit_delete(e, USERS_NS, &one);
}

bool drop_user_run(struct request *r, bson_t *reply, struct error *err) {
  return directory_edit(r, drop_user, NULL, reply, err);
}

static bool drop_all_users(struct edit *e) {
  struct names all = {.arena = e->arena};
  directory_list(e->r->op, e->node, USERS_NS, e->r->db, &all);
  doc_append_num(e->reply, "n", (int64_t)all.n);
  return edit_delete(e, USERS_NS, &all);
}

bool drop_all_users_run(struct request *r, bson_t *reply, struct error *err) {
  return directory_edit(r, drop_all_users, NULL, reply, err);
}
