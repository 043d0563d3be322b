#include "deploy/cli/uri.h"

#include <ctype.h>
#include <openssl/evp.h>
#include <stdlib.h>
#include <string.h>

#include "common/bson/doc.h"

enum { MAX_ITERATIONS = 10000000 };

// --- the connection string ---

struct parser {
  struct arena *arena;
  struct uri *uri;
  struct options *tls;
  struct error *err;
};

const char *uri_decode(struct arena *a, const char *s, size_t len) {
  char *decoded = arena_strndup(a, s, len), *to = decoded;
  for (const char *from = decoded; *from; from++) {
    bool encoded = *from == '%' && isxdigit((unsigned char)from[1]) && isxdigit((unsigned char)from[2]);
    *to++ = (char)(encoded ? strtol((char[]){from[1], from[2], 0}, NULL, 16) : *from);
    if (encoded) from += 2;
  }
  *to = 0;
  return decoded;
}

static bool read_replica_set(struct parser *p, const char *value) {
  if (!*value || (p->uri->replica_set && strcmp(p->uri->replica_set, value) != 0))
    return error_set(p->err, ERR_BadValue, "--uri: replicaSet must name exactly one replica set.");
  p->uri->replica_set = value;
  return true;
}

// Some drivers accept other spellings than true and false.
static bool is_off(const char *value) {
  return !strcasecmp(value, "false") || !strcasecmp(value, "no") || !strcmp(value, "0");
}

static bool read_tls_switch(struct parser *p, const char *name, const char *value) {
  if (is_off(value)) return true;
  if (strcasecmp(value, "true") != 0 && strcasecmp(value, "yes") != 0 && strcmp(value, "1") != 0)
    return error_set(p->err, ERR_BadValue, "--uri: %s must be true or false.", name);
  options_set(p->tls, "tlsMode", "requireTLS");
  return true;
}

static bool read_uri_option(struct parser *p, const char *name, const char *value) {
  if (!strcasecmp(name, "replicaSet")) return read_replica_set(p, value);
  if (!strcasecmp(name, "tls") || !strcasecmp(name, "ssl")) return read_tls_switch(p, name, value);
  if (!strcasecmp(name, "authSource")) p->uri->auth_source = value;
  if (!strcasecmp(name, "authMechanism") && strcmp(value, "SCRAM-SHA-256") != 0)
    return error_set(p->err, ERR_BadValue, "--uri: only the authMechanism SCRAM-SHA-256 is supported.");
  for (const struct option *x = security_options; x->name; x++) {
    if (!strncmp(x->name, "tls", 3) && !strcasecmp(x->name, name) && !is_off(value))
      options_set(p->tls, x->name, value);
  }
  return true;
}

// Some drivers separate options with semicolons, and others allow a semicolon in a value. A semicolon therefore separates
// options only if the query has no "&", and if a name and "=" follow.
static void replace_semicolons(char *query) {
  if (strchr(query, '&')) return;
  for (char *c = query; (c = strchr(c, ';')); c++) {
    const char *end = c + 1;
    while (isalpha((unsigned char)*end)) end++;
    if (end > c + 1 && *end == '=') *c = '&';
  }
}

static bool read_uri_options(struct parser *p, char *query) {
  char *rest;
  replace_semicolons(query);
  for (char *pair = strtok_r(query, "&", &rest); pair; pair = strtok_r(NULL, "&", &rest)) {
    char *value = strchr(pair, '=');
    if (!value) return error_set(p->err, ERR_BadValue, "--uri: an option must have the form name=value.");
    *value++ = 0;
    if (!read_uri_option(p, pair, uri_decode(p->arena, value, strlen(value)))) return false;
  }
  return true;
}

static void read_hosts(struct parser *p, char *list) {
  char *rest;
  p->uri->hosts = arena_alloc(p->arena, strlen(list) * sizeof *p->uri->hosts);
  for (const char *host = strtok_r(list, ",", &rest); host; host = strtok_r(NULL, ",", &rest))
    p->uri->hosts[p->uri->n_hosts++] = host;
}

static bool read_uri(struct parser *p, const char *uri) {
  static const char scheme[] = "mongodb://";
  struct arena *a = p->arena;
  if (strncmp(uri, scheme, strlen(scheme)) != 0)
    return error_set(p->err, ERR_BadValue, "--uri: the connection string must start with mongodb://.");
  uri += strlen(scheme);
  const char *path = uri + strcspn(uri, "/?"), *query = path + strcspn(path, "?");
  const char *at = memrchr(uri, '@', (size_t)(path - uri)), *colon = at ? memchr(uri, ':', (size_t)(at - uri)) : NULL;
  if ((at && !colon) || (!at && strchr(path, '@')))
    return error_set(p->err, ERR_BadValue,
                     "--uri: write credentials as USER:PASSWORD@, with special characters percent-encoded.");
  if (at) {
    p->uri->user = uri_decode(a, uri, (size_t)(colon - uri));
    p->uri->password = uri_decode(a, colon + 1, (size_t)(at - colon - 1));
    uri = at + 1;
  }
  read_hosts(p, arena_strndup(a, uri, (size_t)(path - uri)));
  if (!p->uri->n_hosts) return error_set(p->err, ERR_BadValue, "--uri: the host is missing.");
  p->uri->auth_source = query - path > 1 ? uri_decode(a, path + 1, (size_t)(query - path - 1)) : "admin";
  return read_uri_options(p, arena_strdup(a, *query ? query + 1 : ""));
}

bool uri_use_tls(struct arena *a, const struct options *o, struct uri *uri, struct error *err) {
  struct security *security = arena_zalloc(a, sizeof *security);
  uri->security = security;
  return tls_for_client(a, o, &security->tls, err);
}

bool uri_parse(struct arena *a, const char *text, struct uri *uri, struct error *err) {
  struct parser p = {.arena = a, .uri = uri, .tls = options_parse(a, security_options, 0, NULL, err), .err = err};
  *uri = (struct uri){0};
  if (!read_uri(&p, text)) return false;
  if (!strcmp(options_string(p.tls, "tlsMode", ""), "requireTLS")) return uri_use_tls(a, p.tls, uri, err);
  uri->security = security_from_options(a, p.tls, err);
  return uri->security != NULL;
}

// --- the replica set ---

bool uri_check_hello(const struct uri *uri, const char *host, const bson_t *hello, struct error *err) {
  const char *name = doc_str(hello, "setName", "");
  if (!uri->replica_set || !strcmp(name, uri->replica_set)) return true;
  const char *found = *name ? "belongs to the replica set " : "is not a member of a replica set";
  if (!strcmp(doc_str(hello, "msg", ""), "isdbgrid")) found = "is a router";
  return error_set(err, ERR_InvalidReplicaSetConfig, "The connection string has replicaSet=%s, but %s %s%s.",
                   uri->replica_set, host, found, name);
}

bool uri_check_set(struct operation *op, struct remotes *remotes, const struct uri *uri, const char *host,
                   int64_t timeout_ms, struct error *err) {
  if (!uri->replica_set) return true;
  const bson_t *hello;
  bson_t *body = doc_of_int32(op->arena, "hello", 1);
  struct remote_command command = {.db = "admin", .body = body, .timeout_ms = timeout_ms};
  return remote_call(op, remotes, host, &command, &hello, err) && uri_check_hello(uri, host, hello, err);
}

// --- authentication ---

struct conversation {
  struct remotes *remotes;
  const struct uri *uri;
  struct error *err;
};

// Sends *message in `body`, and replaces it with the server's message.
static bool sasl_step(struct operation *op, const struct conversation *c, const char *host, bson_t *body,
                      const char **message) {
  const bson_t *reply;
  scram_append_payload(body, *message);
  struct remote_command command = {.db = c->uri->auth_source, .body = body};
  if (!remote_call(op, c->remotes, host, &command, &reply, c->err)) return false;
  *message = scram_payload(op->arena, reply);
  return *message || error_set(c->err, ERR_AuthenticationFailed, "The server's reply has no SCRAM message.");
}

// Derives the keys from the password, with the salt and the iteration count of the server's first message.
static bool derive_keys(struct arena *a, const struct conversation *c, const char *server_first,
                        struct scram_keys *keys) {
  const char *salt = strstr(server_first, ",s="), *count = strstr(server_first, ",i=");
  size_t len = salt ? strcspn(salt + 3, ",") : 0;
  long iterations = count ? strtol(count + 3, NULL, 10) : 0;
  int decoded = -1;
  *keys = (struct scram_keys){.hash = SCRAM_SHA_256, .iterations = (int)iterations};
  if (len >= 4 && len / 4 * 3 <= sizeof keys->salt && len % 4 == 0)
    decoded = EVP_DecodeBlock(keys->salt, (const uint8_t *)salt + 3, (int)len);
  if (decoded < 3 || iterations < 1 || iterations > MAX_ITERATIONS)
    return error_set(c->err, ERR_AuthenticationFailed, "The server's SCRAM message is invalid.");
  keys->salt_len = (size_t)(decoded - (salt[len + 2] == '=') - (salt[len + 1] == '='));
  const char *prepared = scram_prepare(a, SCRAM_SHA_256, c->uri->user, c->uri->password, c->err);
  if (prepared) scram_derive(keys, prepared);
  return prepared != NULL;
}

static const char *scram_user_name(struct arena *a, const char *user) {
  __attribute__((cleanup(buf_cleanup))) struct buf name = {0};
  for (; *user; user++) buf_printf(&name, *user == ',' || *user == '=' ? "=%02X" : "%c", *user);
  return arena_strdup(a, buf_str(&name));
}

bool uri_log_in(struct operation *op, struct remotes *remotes, const struct uri *uri, const char *host,
                struct error *err) {
  const struct conversation *c = &(struct conversation){remotes, uri, err};
  struct scram s = {.arena = op->arena};
  struct scram_keys keys;
  bson_t *first = arena_bson(op->arena), *second = arena_bson(op->arena);
  BCON_APPEND(first, "saslStart", BCON_INT32(1), "mechanism", "SCRAM-SHA-256", "options", "{", "skipEmptyExchange",
              BCON_BOOL(true), "}");
  BCON_APPEND(second, "saslContinue", BCON_INT32(1), "conversationId", BCON_INT32(1));
  const char *message = scram_client_begin(&s, scram_user_name(op->arena, c->uri->user));
  if (!sasl_step(op, c, host, first, &message) || !derive_keys(op->arena, c, message, &keys)) return false;
  message = scram_client_prove(&s, &keys, message);
  if (message && !sasl_step(op, c, host, second, &message)) return false;
  return (message && scram_client_verify(&s, &keys, message)) ||
         error_set(c->err, ERR_AuthenticationFailed, "The server did not prove that it knows the password.");
}
