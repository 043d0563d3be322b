#include "common/node/users/initial_root.h"

#include <stdlib.h>
#include <string.h>

#include "common/auth/auth.h"
#include "common/base/clock.h"
#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/net/security/scram.h"
#include "common/node/internal.h"
#include "common/node/local.h"
#include "common/node/users/directory.h"

enum { RETRY_MS = 50 };

[[nodiscard]] static const bson_t *make_document(struct arena *a, const char *name, const char *password,
                                                 struct error *err) {
  __attribute__((cleanup(arena_cleanup))) struct arena *scratch = arena_new();
  bson_t *user = arena_bson(a), *credentials = arena_bson(scratch);
  const char *id = arena_printf(scratch, "admin.%s", name);
  for (enum scram_hash hash = 0; hash < SCRAM_HASHES; hash++) {
    struct scram_keys keys;
    const char *prepared = scram_prepare(scratch, hash, name, password, err);
    if (!prepared) return NULL;
    scram_keys_init(&keys, hash);
    scram_derive(&keys, prepared);
    scram_keys_append(scratch, &keys, credentials);
  }
  uint8_t uuid[16];
  uuid_new(uuid);
  BSON_APPEND_UTF8(user, "_id", id);
  doc_append_uuid(user, "userId", uuid);
  id_append(id, "user", user);
  BCON_APPEND(user, "credentials", BCON_DOCUMENT(credentials), "roles", "[", "{", "role", "root", "db", "admin", "}",
              "]");
  return user;
}

static bool has_stored_user(struct node *n) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  const bson_t *user;
  return local_find_one(n, a, USERS_NS, arena_bson(a), &user);
}

const bson_t *initial_root_pending(struct node *n) {
  if (n->own->initial_root && has_stored_user(n)) n->own->initial_root = NULL;
  return n->own->initial_root;
}

static void store_when_primary(struct operation *op, void *arg) {
  struct node *n = arg;
  struct error err = {0};
  while (initial_root_pending(n)) {
    if (repl_in_office(n->repl) && directory_store_first_user(op, n, n->own->initial_root, &err))
      log_info("ACCESS", "Stored the initial root user", NULL);
    else if (!op_sleep(op, RETRY_MS, &err))
      return;
  }
  auth_users_changed(n->auth);
}

static const char *take_variable(struct arena *a, const char *name) {
  const char *value = getenv(name);
  value = value && *value ? arena_strdup(a, value) : NULL;
  (void)unsetenv(name);
  return value;
}

bool initial_root_start(struct node *n, struct error *err) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  const char *name = take_variable(a, "SHARDLET_ROOT_USERNAME"), *password = take_variable(a, "SHARDLET_ROOT_PASSWORD");
  if (!name && !password) return true;
  if (!name || !password) return error_set(err, ERR_BadValue, "The initial root user needs both a name and a password");
  if (strlen(name) > LONGEST_NAME || !bson_utf8_validate(name, strlen(name), false))
    return error_set(err, ERR_BadValue, "The initial root user's name must be UTF-8 of at most %d bytes", LONGEST_NAME);
  if (has_stored_user(n)) return true;
  n->own->initial_root = make_document(n->own->arena, name, password, err);
  if (!n->own->initial_root) return error_prefix(err, "Cannot create the initial root user");
  node_background(n, "initial root user", store_when_primary, n);
  return true;
}
