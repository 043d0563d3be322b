#include "common/net/server/advertised.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/invariant.h"
#include "common/bson/doc_array.h"
#include "common/net/security/tls.h"
#include "common/net/server/connection.h"
#include "common/net/server/neighbours.h"

#define CONFIGURED_HOST "127.0.0.1"
#define TRANSLATION_FIELD "advertised"

enum { MAX_HOST_BYTES = 253 };

struct translation {
  const char *host;
  int64_t first_port, last_port;
};

bool advertised_host_is_valid(const char *host) {
  size_t len = strlen(host);
  if (len > 2 && len - 2 < INET6_ADDRSTRLEN && host[0] == '[' && host[len - 1] == ']') {
    char inner[INET6_ADDRSTRLEN];
    struct in6_addr parsed;
    (void)snprintf(inner, sizeof inner, "%.*s", (int)len - 2, host + 1);
    return inet_pton(AF_INET6, inner, &parsed) == 1;
  }
  return len && len <= MAX_HOST_BYTES && !strchr(".-", host[0]) &&
         strspn(host, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_") == len;
}

// --- the host for a client ---

static bool is_neighbour(struct in_addr client, struct in_addr server) {
  FILE *routes = fopen("/proc/net/route", "re");
  if (!routes) return false;
  bool found = client_is_neighbour(routes, client, server);
  (void)fclose(routes);
  return found;
}

// Returns the host for this client, or NULL if it keeps the configured one. `named` is the value of --advertise, or "".
static const char *select_host(struct arena *a, const struct connection *c, const char *named) {
  struct sockaddr_storage client, server;
  char text[INET_ADDRSTRLEN];
  if (*named && c->from_application) return named;
  if (!connection_addresses(c, &client, &server) || client.ss_family != AF_INET) return *named ? named : NULL;
  struct in_addr own = ((struct sockaddr_in *)&server)->sin_addr;
  (void)inet_ntop(AF_INET, &own, text, sizeof text);
  if (!strcmp(text, CONFIGURED_HOST)) return NULL;
  if (*named) return named;
  // The launcher's certificate always names 127.0.0.1. Debian resolves the machine's own name to 127.0.1.1, so an SSH
  // tunnel often ends at that address.
  if (!strncmp(text, "127.", 4)) return c->tls || !strcmp(text, "127.0.1.1") ? NULL : arena_strdup(a, text);
  if (!is_neighbour(((struct sockaddr_in *)&client)->sin_addr, own)) return NULL;
  const char *host = c->tls ? tls_server_name(c->tls, text) : text;
  return host && advertised_host_is_valid(host) ? arena_strdup(a, host) : NULL;
}

// Returns false if the client gets the configured addresses. t->host is valid as long as the connection.
static bool find_translation(struct arena *a, struct connection *c, struct translation *t) {
  const char *setting = c ? getenv(ADVERTISED_VARIABLE) : NULL;
  char *rest;
  if (!setting) return false;
  INVARIANT(c->announced);
  t->first_port = strtol(setting, &rest, 10);
  t->last_port = strtol(rest + (*rest == '-'), &rest, 10);
  if (!c->advertised_host) {
    const char *host = select_host(a, c, rest + (*rest == ' '));
    c->advertised_host = bson_strdup(host ? host : CONFIGURED_HOST);
  }
  t->host = c->advertised_host;
  return strcmp(t->host, CONFIGURED_HOST) != 0;
}

// --- the translation ---

// A member that the user has added may not listen on the same addresses, so only the launcher's ports are translated.
static const char *replace_host(struct arena *a, const struct translation *t, const char *address, const char *from,
                                const char *to) {
  size_t len = strlen(from);
  if (strncasecmp(address, from, len) != 0 || address[len] != ':') return address;
  long port = strtol(address + len + 1, NULL, 10);
  return port >= t->first_port && port <= t->last_port ? arena_printf(a, "%s%s", to, address + len) : address;
}

static const char *translate(struct arena *a, const struct translation *t, const char *configured) {
  return replace_host(a, t, configured, CONFIGURED_HOST, t->host);
}

static void append_translated(struct arena *a, const struct translation *t, const bson_t *description, bson_t *reply) {
  for (bson_iter_t it = doc_iter(description); bson_iter_next(&it);) {
    const char *field = bson_iter_key(&it), *address;
    if (!strcmp(field, "me") || !strcmp(field, "primary")) {
      bson_append_utf8(reply, field, -1, translate(a, t, bson_iter_utf8(&it, NULL)), -1);
    } else if (!strcmp(field, "hosts") || !strcmp(field, "passives") || !strcmp(field, "arbiters")) {
      struct bson_array list = BSON_ARRAY_BEGIN(reply, field);
      for (struct array_reader r = array_at(description, field); array_next_str(&r, &address);)
        bson_array_add_str(&list, translate(a, t, address));
      bson_array_end(reply, &list);
    } else {
      doc_append_iter(reply, NULL, &it);
    }
  }
}

void advertised_append(struct arena *a, struct connection *c, const bson_t *description, bson_t *reply) {
  struct translation t;
  if (!find_translation(a, c, &t)) {
    bson_concat(reply, description);
  } else if (c->from_application) {
    append_translated(a, &t, description, reply);
  } else {
    bson_concat(reply, description);
    BCON_APPEND(reply, TRANSLATION_FIELD, "{", "host", BCON_UTF8(t.host), "firstPort", BCON_INT64(t.first_port),
                "lastPort", BCON_INT64(t.last_port), "}");
  }
}

const char *advertised_to_configured(struct arena *a, struct connection *c, const char *address) {
  struct translation t;
  return find_translation(a, c, &t) ? replace_host(a, &t, address, t.host, CONFIGURED_HOST) : address;
}

const char *advertised_address(struct arena *a, const bson_t *hello, const char *configured) {
  bson_t doc;
  if (!doc_doc(hello, TRANSLATION_FIELD, &doc)) return configured;
  struct translation t = {doc_str(&doc, "host", CONFIGURED_HOST), doc_i64(&doc, "firstPort", 0),
                          doc_i64(&doc, "lastPort", 0)};
  return translate(a, &t, configured);
}
