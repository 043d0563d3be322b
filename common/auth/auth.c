// Authenticates and authorizes each request before it runs. See auth.h.
#include "common/auth/auth.h"

#include <stdlib.h>
#include <string.h>

#include "common/auth/client_time.h"
#include "common/auth/login.h"
#include "common/auth/names.h"
#include "common/auth/rules/rules.h"
#include "common/base/clock.h"
#include "common/base/log.h"
#include "common/base/map.h"
#include "common/bson/doc.h"
#include "common/service/profiling/client.h"

// Copies the roles into the request, because the cached user is valid only until the next yield.
static void note_roles(struct request *r, const bson_t *roles) {
  struct arena *a = r->op->arena;
  r->user = user_new(a, *r->user, arena_memdup(a, bson_get_data(roles), roles->len), roles->len);
}

// A client passes on the latest cluster time that it has seen, and it could forge one. The time is therefore ignored if
// the client is unauthenticated or if it lies too far in the future. It is overwritten in the message, which belongs to
// this request.
static void doubt_cluster_time(const struct request *r, bool known) {
  bson_t gossip;
  bson_iter_t it;
  if (!doc_doc(r->body, "$clusterTime", &gossip) || !doc_get(&gossip, "clusterTime", &it) ||
      !BSON_ITER_HOLDS_TIMESTAMP(&it))
    return;
  if (!known || !client_time_is_plausible(iter_timestamp(&it), auth_of(r)->hooks.clock->time, clock_wall_ms()))
    bson_iter_overwrite_timestamp(&it, 0, 0);
}

// --- unauthenticated clients ---

// Applies the localhost exception. While no user or role exists, a local client may set up the cluster and create its
// first user.
static bool admit_first_steps(struct check *c, const struct rule *rule) {
  struct auth *a = auth_of(c->r);
  struct privileges *p = privileges_new(c->arena);
  privileges_grant(p, RESOURCE_CLUSTER, "addShard replSetConfigure replSetGetStatus");
  privileges_grant(p, "admin.", "createUser createRole setAuthenticationRestriction");
  privileges_grant(p, EXTERNAL_DB ".", "createUser");
  privileges_grant(p, RESOURCE_ANY, "grantRole");
  c->user = arena_memdup(c->arena, &(struct user){.id = "", .privileges = p}, sizeof *c->user);
  bool any;
  if (!a->localhost_exception || a->knows_somebody || !client_is_local(c->r, &(struct sockaddr_storage){0}) ||
      !rule_check(c, rule) || !a->hooks.knows_anybody(c->r->op, a->hooks.daemon, &any, c->err))
    return false;
  a->knows_somebody = a->knows_somebody || any;
  return !a->knows_somebody;
}

// Drivers do not log in to an arbiter, so the localhost exception lets its operator inspect and stop it. It allows
// nothing else, because the arbiter stores the data.
static bool admit_on_arbiter(const struct request *r) {
  const struct auth *a = auth_of(r);
  const char *name = r->command->name;
  if (!a->localhost_exception || !a->hooks.is_arbiter || !a->hooks.is_arbiter(a->hooks.daemon)) return false;
  bool allowed = !strcmp(name, "replSetGetStatus") || !strcmp(name, "serverStatus") || !strcmp(name, "shutdown");
  return allowed && client_is_local(r, &(struct sockaddr_storage){0});
}

static bool admit_stranger(struct check *c, const struct rule *rule) {
  struct request *r = c->r;
  r->has_lsid = r->has_txn_number = false; // only an authenticated user can have a session
  if (rule && !r->autocommit_given &&
      (rule->scope == OPEN || admit_on_arbiter(r) || (rule->first_step && admit_first_steps(c, rule))))
    return true;
  return error_set(c->err, ERR_Unauthorized, "Command %s requires authentication", r->command->name);
}

// --- the guard ---

[[nodiscard]] static bool admit(struct request *r, struct error *err) {
  struct auth *a = auth_of(r);
  struct login *l = connection_login(r->conn);
  struct arena *arena = r->op->arena;
  if (l) l->claim = NULL;
  if (l && l->member) {
    r->user = user_passed_on(arena, r->body);
    return true;
  }
  if (l && l->id)
    r->user = user_new(arena, (struct user_name){arena_strdup(arena, id_name(l->id)), namespace_database(arena, l->id)},
                       NULL, 0);
  if (!a->security->access_control) return true;
  const struct rule *rule = rule_of(a->rules, r->command);
  struct check c = {.r = r, .body = r->body, .arena = arena, .hooks = &a->hooks, .rules = a->rules, .err = err};
  c.claim = arena_bson(arena);
  if (!login_user(r, &c.user, err)) return false;
  doubt_cluster_time(r, c.user != NULL);
  if (!l || !c.user) return admit_stranger(&c, rule);
  note_roles(r, c.user->roles);
  claim_begin(&c);
  l->claim = c.claim;
  if (rule_check(&c, rule)) return true;
  if (err->code == ERR_Unauthorized)
    log_info("ACCESS", "Checking authorization failed", "user:s db:s client:s error:e", r->user->user, r->user->db,
             connection_remote(r->conn), err);
  return false;
}

// A getMore can wait for a long time. Its user must still exist when it delivers the batch.
[[nodiscard]] static bool check_user_remains(struct request *r, struct error *err) {
  const struct login *l = connection_login(r->conn);
  const struct user *user;
  if (!auth_of(r)->security->access_control || !l || !l->id || l->member || strcmp(r->command->name, "getMore") != 0)
    return true;
  return login_user(r, &user, err) &&
         (user || error_set(err, ERR_Unauthorized, "Command %s requires authentication", r->command->name));
}

// Stores the command's claim in a cursor that it has opened. A cursor without a claim belongs to no user, which is the
// case for the cursors with which a pipeline reads other collections.
[[nodiscard]] static bool answered(struct request *r, bson_t *reply, struct error *err) {
  const struct auth_hooks *hooks = &auth_of(r)->hooks;
  const struct login *l = connection_login(r->conn);
  struct arena *memory;
  bson_t cursor;
  if (l && l->claim && doc_doc(reply, "cursor", &cursor)) {
    const bson_t **claim = hooks->cursor_claim(hooks->daemon, doc_i64(&cursor, "id", 0), &memory);
    if (claim && !*claim) *claim = doc_copy(memory, l->claim);
  }
  if (r->command->flags & CMD_OP_QUERY && doc_has(reply, "maxWireVersion")) login_answer_hello(r, reply);
  return check_user_remains(r, err);
}

static bool is_open(const struct guard *g, const struct command *c) {
  const struct rule *rule = rule_of(((const struct auth *)g)->rules, c);
  return rule && rule->scope == OPEN;
}

static bool bypasses_default_time(struct request *r) {
  const struct login *l = connection_login(r->conn);
  const struct user *user;
  struct error ignored;
  if (!auth_of(r)->security->access_control || (l && l->member)) return true;
  return login_user(r, &user, &ignored) && user &&
         privileges_allow(user->privileges, RESOURCE_CLUSTER, "bypassDefaultMaxTimeMS");
}

struct auth *auth_new(struct loop *l, const struct auth_hooks *hooks, struct parameters *parameters) {
  struct auth *a = object_new(sizeof *a);
  *a = (struct auth){.guard = {admit, answered, is_open, bypasses_default_time},
                     .hooks = *hooks,
                     .security = loop_security(l),
                     .users = user_cache_new(&a->hooks),
                     .rules = rules_new(),
                     .schema_version = AUTH_SCHEMA_VERSION,
                     .localhost_exception = true};
  static const char *const mechanisms[] = {"MONGODB-X509", "SCRAM-SHA-1", "SCRAM-SHA-256", NULL};
  a->mechanisms = (struct name_set){mechanisms, ~0U};
  parameters_add_names(parameters, "authenticationMechanisms", &a->mechanisms);
  parameters_add_bool(parameters, "enableLocalhostAuthBypass", &a->localhost_exception, false);
  parameters_add_int(parameters, "authSchemaVersion", &a->schema_version, a->schema_version, a->schema_version, false);
  return a;
}

void auth_free(struct auth *a) {
  if (!a) return;
  user_cache_free(a->users);
  map_free(a->rules, NULL);
  free(a);
}

struct guard *auth_guard(struct auth *a) {
  return &a->guard;
}

void auth_users_changed(struct auth *a) {
  user_cache_invalidate(a->users);
}
