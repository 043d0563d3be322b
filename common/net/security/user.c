#include "common/net/security/user.h"

#include "common/bson/doc.h"
#include "common/net/loop/operation_internal.h"

struct acting_user {
  struct user_name name; // must be first
  const uint8_t *roles;  // forwarded as raw bytes, which are validated only when they are read
  uint32_t roles_len;
};

const struct user_name *user_new(struct arena *a, struct user_name name, const uint8_t *roles, uint32_t roles_len) {
  return arena_memdup(a, &(struct acting_user){name, roles, roles_len}, sizeof(struct acting_user));
}

bool user_roles(const struct user_name *user, bson_t *view) {
  const struct acting_user *u = (const struct acting_user *)user;
  return u && u->roles && doc_validate(u->roles, u->roles_len, NULL) && bson_init_static(view, u->roles, u->roles_len);
}

void user_pass_on(const struct user_name *user, bson_t *command) {
  const struct acting_user *u = (const struct acting_user *)user;
  bson_t *audit = DOC_BEGIN(command, "$audit");
  BSON_APPEND_UTF8(audit, "user", user->user);
  BSON_APPEND_UTF8(audit, "db", user->db);
  if (u->roles) BSON_APPEND_BINARY(audit, "roles", BSON_SUBTYPE_BINARY, u->roles, u->roles_len);
  bson_append_document_end(command, audit);
}

const struct user_name *user_passed_on(struct arena *a, const bson_t *command) {
  const uint8_t *roles = NULL;
  uint32_t len = 0;
  bson_t audit;
  bson_iter_t it;
  if (!doc_doc(command, "$audit", &audit)) return NULL;
  if (doc_get(&audit, "roles", &it)) bson_iter_binary(&it, NULL, &len, &roles);
  return user_new(a, (struct user_name){doc_str(&audit, "user", ""), doc_str(&audit, "db", "")}, roles, len);
}

const struct user_name *operation_user(const struct operation *op) {
  while (op && !operation_request(op)) op = op->parent;
  return op ? *operation_command(op).user : NULL;
}

void user_name_append(bson_t *doc, const char *field, const struct user_name *name) {
  BCON_APPEND(doc, BCON_UTF8(field), "{", "user", BCON_UTF8(name->user), "db", BCON_UTF8(name->db), "}");
}

void user_name_append_list(bson_t *doc, const char *field, const struct user_name *name) {
  bson_t list;
  BSON_APPEND_ARRAY_BEGIN(doc, field, &list);
  user_name_append(&list, "0", name);
  bson_append_array_end(doc, &list);
}
