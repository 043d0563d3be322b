// Logging in and out: SCRAM, and X.509 by the certificate of the TLS handshake.
//
// A client learns only that its authentication has failed. The reason appears only in the server log.
#include "common/auth/login.h"

#include <stdlib.h>
#include <string.h>

#include "common/auth/names.h"
#include "common/auth/restrictions.h"
#include "common/base/log.h"
#include "common/base/log_connections.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"

static const char member_id[] = MEMBER_DB "." MEMBER_USER, x509[] = "MONGODB-X509";
enum { CONVERSATION_ID = 1 }; // a connection has one at a time

// One attempt to log in; all of it is in the arena of `scram`.
struct conversation {
  struct scram scram;
  const char *mechanism, *db, *user;
  uint8_t identity[16];
  struct scram_keys keys[CLUSTER_KEYS];
  size_t n_keys;
  bool member, speculative;
  bool proved, skips_empty_exchange; // older clients send one more, empty message after the proofs
};

static void end_conversation(struct login *l) {
  if (l->conversation) arena_free(l->conversation->scram.arena);
  l->conversation = NULL;
}

static void free_login(struct login *l) {
  end_conversation(l);
  bson_free(l->id);
  free(l);
}

static struct login *login_of(const struct request *r) {
  if (!connection_login(r->conn)) connection_set_login(r->conn, object_new(sizeof(struct login)), free_login);
  return connection_login(r->conn);
}

bool login_user(struct request *r, const struct user **user, struct error *err) {
  const struct login *l = connection_login(r->conn);
  *user = NULL;
  if (!l || !l->id || l->member) return true;
  if (!user_cache_get(r->op, auth_of(r)->users, l->id, false, user, err)) return false;
  if (*user && memcmp((*user)->identity, l->identity, sizeof l->identity) != 0) *user = NULL;
  return true;
}

// --- an attempt ---

static struct conversation *begin(struct request *r, const bson_t *command, const char *db) {
  enum { SHOWN = 64 };
  struct login *l = login_of(r);
  struct arena *a = arena_new();
  const char *mechanism = doc_str(command, "mechanism", "");
  end_conversation(l);
  struct conversation *c = l->conversation = arena_zalloc(a, sizeof *c);
  c->scram.arena = a;
  c->mechanism = strlen(mechanism) < SHOWN ? arena_strdup(a, mechanism) : "";
  c->db = strlen(db) < SHOWN && !strchr(db, '.') ? arena_strdup(a, db) : "";
  c->speculative = command != r->sent;
  return c;
}

[[nodiscard]] static bool fail(struct request *r, const char *why, struct error *err) {
  struct login *l = login_of(r);
  const struct conversation *c = l->conversation;
  log_info("ACCESS", "Failed to authenticate", "client:s isSpeculative:o mechanism:s user:s db:s error:s",
           connection_remote(r->conn), c->speculative, c->mechanism, c->user, c->db, why);
  end_conversation(l);
  if (auth_of(r)->security->access_control) return error_set(err, ERR_AuthenticationFailed, "Authentication failed.");
  return error_set(err, ERR_AuthenticationFailed,
                   "Authentication failed. Access control is off here: leave the user and the password out of the "
                   "connection string, or create that user");
}

static void succeed(struct request *r) {
  struct login *l = login_of(r);
  const struct conversation *c = l->conversation;
  bson_free(l->id);
  l->id = bson_strdup_printf("%s.%s", c->db, c->user);
  l->member = c->member;
  connection_trust(r->conn);
  memcpy(l->identity, c->identity, sizeof l->identity);
  log_event(c->member || log_is_quiet ? LOG_DEBUG : LOG_INFO, "ACCESS", "Successfully authenticated",
            "client:s isSpeculative:o mechanism:s user:s db:s", connection_remote(r->conn), c->speculative,
            c->mechanism, c->user, c->db);
  end_conversation(l);
}

// Returns true if the connection meets the user's own authenticationRestrictions and those of each of its roles.
static bool may_come_this_way(const struct request *r, const bson_t *user) {
  struct sockaddr_storage client, server;
  bson_t list, inherited;
  if (!connection_addresses(r->conn, &client, &server) || !doc_doc(user, "authenticationRestrictions", &list) ||
      !doc_doc(user, "inheritedAuthenticationRestrictions", &inherited) || !restrictions_met(&list, &client, &server))
    return false;
  for (bson_iter_t it = doc_iter(&inherited); bson_iter_next(&it);) {
    if (!restrictions_met(ITER_DOC(&it), &client, &server)) return false;
  }
  return true;
}

// Looks up the user, and sets *credentials, which is valid until the next yield. A failure ends the conversation.
[[nodiscard]] static bool look_up(struct request *r, struct conversation *c, bson_t *credentials, struct error *err) {
  const char *id = arena_printf(r->op->arena, "%s.%s", c->db, c->user);
  const struct user *user = NULL;
  if (*c->db && !user_cache_get(r->op, auth_of(r)->users, id, true, &user, err)) return fail(r, err->message, NULL);
  if (!user || !doc_doc(user->doc, "credentials", credentials)) return fail(r, "no such user in this database", err);
  memcpy(c->identity, user->identity, sizeof c->identity);
  return may_come_this_way(r, user->doc) || fail(r, "authenticationRestrictions are not met", err);
}

[[nodiscard]] static bool unavailable(struct request *r, const struct conversation *c, struct error *err) {
  (void)error_set(err, ERR_MechanismUnavailable,
                  "The mechanism '%s' is not available here: saslStart takes SCRAM-SHA-256 and SCRAM-SHA-1, "
                  "authenticate takes MONGODB-X509",
                  c->mechanism);
  return fail(r, "no such mechanism", NULL);
}

[[nodiscard]] static bool check_enabled(struct request *r, const struct conversation *c, struct error *err) {
  if (name_set_has(&auth_of(r)->mechanisms, c->mechanism)) return true;
  (void)error_set(err, ERR_MechanismUnavailable, "The parameter authenticationMechanisms does not enable %s",
                  c->mechanism);
  return fail(r, "the mechanism is not enabled", NULL);
}

// --- SCRAM ---

[[nodiscard]] static bool find_keys(struct request *r, struct conversation *c, enum scram_hash hash,
                                    struct error *err) {
  const struct security *s = auth_of(r)->security;
  bson_t credentials;
  c->member = !strcmp(c->db, MEMBER_DB) && !strcmp(c->user, MEMBER_USER);
  if (c->member) {
    memcpy(c->keys, s->keys, sizeof c->keys);
    c->n_keys = hash == SCRAM_SHA_256 ? s->n_keys : 0;
  } else {
    if (!check_enabled(r, c, err) || !look_up(r, c, &credentials, err)) return false;
    c->n_keys = scram_keys_read(&credentials, hash, c->keys);
  }
  return c->n_keys || fail(r, "the user has no credentials for this mechanism", err);
}

static void append_step(struct arena *a, const bson_t *command, bson_t *reply, bool done, const char *message) {
  BSON_APPEND_INT32(reply, "conversationId", CONVERSATION_ID);
  BSON_APPEND_BOOL(reply, "done", done);
  scram_append_answer(a, reply, command, message);
}

[[nodiscard]] static bool start_scram(struct request *r, const bson_t *command, const char *db, bson_t *reply,
                                      struct error *err) {
  struct conversation *c = begin(r, command, db);
  const char *message = scram_payload(r->op->arena, command);
  enum scram_hash hash;
  bson_t options;
  if (!scram_by_name(c->mechanism, &hash)) return unavailable(r, c, err);
  if (!message || !scram_server_begin(&c->scram, message)) return fail(r, "the first message is malformed", err);
  c->user = c->scram.user;
  c->skips_empty_exchange = doc_doc(command, "options", &options) && doc_bool(&options, "skipEmptyExchange", false);
  if (!find_keys(r, c, hash, err)) return false;
  append_step(r->op->arena, command, reply, false, scram_server_challenge(&c->scram, c->keys));
  return true;
}

[[nodiscard]] static bool sasl_start_run(struct request *r, bson_t *reply, struct error *err) {
  return start_scram(r, r->sent, r->db, reply, err);
}

[[nodiscard]] static bool sasl_continue_run(struct request *r, bson_t *reply, struct error *err) {
  struct conversation *c = login_of(r)->conversation;
  if (!c || doc_i64(r->body, "conversationId", 0) != CONVERSATION_ID || strcmp(r->db, c->db) != 0)
    return error_set(err, ERR_ProtocolError, "No such SASL conversation is under way on this connection");
  const char *message = scram_payload(r->op->arena, r->sent), *answer = c->proved ? "" : NULL;
  for (size_t i = 0; message && !answer && i < c->n_keys; i++)
    answer = scram_server_verify(&c->scram, &c->keys[i], message);
  if (!answer) return fail(r, c->member ? "wrong key file" : "wrong password", err);
  bool done = c->proved || c->skips_empty_exchange;
  c->proved = true;
  append_step(r->op->arena, r->sent, reply, done, answer);
  if (done) succeed(r);
  return true;
}

// --- X.509 ---

[[nodiscard]] static bool by_certificate(struct request *r, const bson_t *command, const char *db, bson_t *reply,
                                         struct error *err) {
  struct conversation *c = begin(r, command, db);
  bson_t credentials;
  if (strcmp(c->mechanism, x509) != 0) return unavailable(r, c, err);
  if (!check_enabled(r, c, err)) return false;
  c->user = connection_subject(r->conn, c->scram.arena);
  if (!c->user) return fail(r, "the client has shown no certificate that --tlsCAFile vouches for", err);
  if (strcmp(db, EXTERNAL_DB) != 0) return fail(r, "certificates log in to " EXTERNAL_DB, err);
  const char *named = doc_str(command, "user", "");
  if (*named && strcmp(named, c->user) != 0) return fail(r, "the user is not the certificate's subject", err);
  if (!look_up(r, c, &credentials, err)) return false;
  BSON_APPEND_UTF8(reply, "dbname", c->db);
  BSON_APPEND_UTF8(reply, "user", c->user);
  succeed(r);
  return true;
}

[[nodiscard]] static bool authenticate_run(struct request *r, bson_t *reply, struct error *err) {
  return by_certificate(r, r->sent, r->db, reply, err);
}

// --- speculative authentication in the handshake ---
//
// A failure is omitted from the reply, and the client then authenticates with separate commands.

static void append_enabled(struct request *r, const bson_t *mechanisms, bson_t *reply) {
  struct bson_array enabled = {.bson = arena_bson(r->op->arena)};
  for (bson_iter_t it = doc_iter(mechanisms); bson_iter_next(&it);)
    if (BSON_ITER_HOLDS_UTF8(&it) && name_set_has(&auth_of(r)->mechanisms, bson_iter_utf8(&it, NULL)))
      bson_array_add_iter(&enabled, &it);
  doc_append_array(reply, "saslSupportedMechs", enabled.bson);
}

static void append_mechanisms(struct request *r, const char *id, bson_t *reply) {
  const struct user *user;
  struct error ignored;
  bson_t list;
  if (!strcmp(id, member_id))
    BCON_APPEND(reply, "saslSupportedMechs", "[", BCON_UTF8(scram_name(SCRAM_SHA_256)), "]");
  else if (strchr(id, '.') && !id_is_of(id, EXTERNAL_DB) &&
           user_cache_get(r->op, auth_of(r)->users, id, false, &user, &ignored) && user &&
           doc_doc(user->doc, "mechanisms", &list))
    append_enabled(r, &list, reply);
}

void login_answer_hello(struct request *r, bson_t *reply) {
  struct error ignored;
  bson_t command;
  if (doc_doc(r->sent, "speculativeAuthenticate", &command)) {
    bson_t *answer = arena_bson(r->op->arena);
    const char *db = doc_str(&command, "db", EXTERNAL_DB);
    if ((doc_has(&command, "saslStart") ? start_scram : by_certificate)(r, &command, db, answer, &ignored))
      BSON_APPEND_DOCUMENT(reply, "speculativeAuthenticate", answer);
  }
  append_mechanisms(r, doc_str(r->body, "saslSupportedMechs", ""), reply);
}

// --- after authentication ---

[[nodiscard]] static bool logout_run(struct request *r, bson_t *reply, struct error *err) {
  struct login *l = login_of(r);
  if (!l->id || !id_is_of(l->id, r->db)) return true;
  bson_free(l->id);
  l->id = NULL;
  l->member = false;
  return true;
}

static void append_list(const struct user *user, const char *field, bson_t *to, const char *as) {
  bson_t list;
  if (!user || !doc_doc(user->doc, field, &list)) bson_init(&list);
  doc_append_array(to, as, &list);
}

[[nodiscard]] static bool connection_status_run(struct request *r, bson_t *reply, struct error *err) {
  const struct login *l = login_of(r);
  const struct user *user;
  bson_t info, *users = arena_bson(r->op->arena), *name = arena_bson(r->op->arena);
  if (!login_user(r, &user, err)) return false;
  if (user || l->member) {
    id_append(l->id, "user", name);
    BSON_APPEND_DOCUMENT(users, "0", name);
  }
  BSON_APPEND_DOCUMENT_BEGIN(reply, "authInfo", &info);
  BSON_APPEND_ARRAY(&info, "authenticatedUsers", users);
  append_list(user, "inheritedRoles", &info, "authenticatedUserRoles");
  if (doc_bool(r->body, "showPrivileges", false))
    append_list(user, "inheritedPrivileges", &info, "authenticatedUserPrivileges");
  bson_append_document_end(reply, &info);
  return true;
}

[[nodiscard]] static bool invalidate_run(struct request *r, bson_t *reply, struct error *err) {
  user_cache_invalidate(auth_of(r)->users);
  return true;
}

enum { ALWAYS = CMD_ANY_STATE | CMD_READ, LOGS_IN = ALWAYS | CMD_SECRET | CMD_OP_QUERY };

// All these commands concern the client's connection, so a daemon never dispatches them to itself.
const struct command login_commands[] = {
    {"saslStart", NULL, LOGS_IN, sasl_start_run, "Starts authentication with a password."},
    {"saslContinue", NULL, LOGS_IN, sasl_continue_run, "Continues authentication with a password."},
    {"authenticate", NULL, LOGS_IN, authenticate_run, "Authenticates with the connection's X.509 certificate."},
    {"logout", NULL, ALWAYS, logout_run, "Logs out the user of this database."},
    {"connectionStatus", NULL, ALWAYS, connection_status_run, "Returns the authenticated user and its roles."},
    {"invalidateUserCache", NULL, ALWAYS | CMD_ADMIN_ONLY, invalidate_run, "Reloads users and roles."},
    {0},
};
