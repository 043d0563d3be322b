// See shard_check.h.
#include "configsvr/shards/shard_check.h"

#include <stdlib.h>
#include <string.h>

#include "common/bson/doc.h"

enum { HOSTS_MAX = 50, DEFAULT_PORT = 27017 };

// Splits "set/h1:p1,h2:p2" or "h1:p1" into its parts. Returns false if the text has neither form.
static bool split(struct arena *a, const char *text, const char **set, const char ***hosts, size_t *n) {
  const char *slash = strchr(text, '/');
  *set = slash ? arena_strndup(a, text, (size_t)(slash - text)) : NULL;
  if (slash && slash == text) return false;
  *hosts = arena_alloc(a, HOSTS_MAX * sizeof **hosts);
  *n = 0;
  for (const char *at = slash ? slash + 1 : text;;) {
    size_t len = strcspn(at, ",");
    const char *host = arena_strndup(a, at, len), *colon = strrchr(host, ':');
    if (*n == HOSTS_MAX || !colon || colon == host || colon[1] == '\0' ||
        strspn(colon + 1, "0123456789") != strlen(colon + 1)) {
      return false;
    }
    (*hosts)[(*n)++] = host;
    if (at[len] == '\0') return true;
    at += len + 1;
  }
}

// Parses "host" or "host:port". Fails with MongoDB's errors.
[[nodiscard]] static bool parse_host(struct arena *a, const char *text, const char **out, struct error *err) {
  const char *colon = strrchr(text, ':'), *bracket = strrchr(text, ']');
  if (bracket && colon && colon < bracket) colon = NULL; // the colon is inside an IPv6 address such as [::1]
  if (!*text || colon == text)
    return error_set(err, ERR_FailedToParse, "Empty host component parsing HostAndPort from \"%s\"", text);
  *out = colon ? text : arena_printf(a, "%s:%d", text, DEFAULT_PORT);
  if (!colon) return true;
  if (!colon[1]) return error_set(err, ERR_FailedToParse, "Empty port component parsing HostAndPort from \"%s\"", text);
  if (strspn(colon + 1, "0123456789") != strlen(colon + 1))
    return error_set(err, ERR_FailedToParse, "Did not consume whole string.");
  long port = strlen(colon + 1) > 5 ? 0 : strtol(colon + 1, NULL, 10);
  return (port >= 1 && port <= UINT16_MAX) ||
         error_set(err, ERR_FailedToParse, "Port number %s out of range parsing HostAndPort from \"%s\"", colon + 1,
                   text);
}

bool shard_candidate_parse(struct arena *a, const char *text, struct shard_candidate *out, struct error *err) {
  out->text = text ? text : "";
  if (strstr(out->text, "://")) // the error omits the URI, which may contain a password
    return error_set(err, ERR_FailedToParse, "a shard is named as SET/HOST:PORT,HOST:PORT, not by a URI");
  const char *slash = strchr(out->text, '/'), *at = slash ? slash + 1 : out->text;
  out->given_set = slash ? arena_strndup(a, out->text, (size_t)(slash - out->text)) : NULL;
  out->hosts = arena_alloc(a, HOSTS_MAX * sizeof *out->hosts);
  out->n_hosts = 0;
  if ((!slash && strchr(at, ',')) || slash == out->text)
    return error_set(err, ERR_FailedToParse, "invalid url [%s]", out->text);
  for (;;) {
    size_t len = strcspn(at, ",");
    if (out->n_hosts == HOSTS_MAX)
      return error_set(err, ERR_FailedToParse, "invalid url [%s]: more than %d hosts", out->text, HOSTS_MAX);
    if (!parse_host(a, arena_strndup(a, at, len), &out->hosts[out->n_hosts++], err)) return false;
    if (!at[len]) return true;
    at += len + 1;
  }
}

static bool is_local(const char *host) {
  return !strncmp(host, "localhost:", 10) || !strncmp(host, "127.", 4) || !strncmp(host, "[::1]", 5);
}

bool shard_candidate_unreachable(const struct shard_candidate *c, const char *own_host, const struct error *why,
                                 struct error *err) {
  for (size_t i = 0; i < c->n_hosts; i++) {
    bool local = is_local(c->hosts[i]);
    if (local == is_local(own_host)) continue;
    return error_set(err, ERR_InvalidOptions,
                     "Can't use localhost as a shard since all shards need to communicate. Either use all shards and "
                     "configdbs in localhost or all in actual IPs. host: %s isLocalHost:%d",
                     c->hosts[i], local);
  }
  if (c->given_set) {
    return error_set(err, ERR_FailedToSatisfyReadPreference,
                     "Could not find host matching read preference { mode: \"primary\" } for set %s: %s", c->given_set,
                     why->message);
  }
  return error_set(err, ERR_OperationFailed, "Could not reach %s: %s", c->text, why->message);
}

// Returns the port if the host is localhost or 127.0.0.1, and NULL otherwise.
static const char *local_port(const char *host) {
  return !strncmp(host, "localhost:", 10) || !strncmp(host, "127.0.0.1:", 10) ? host + 10 : NULL;
}

// A script may add a shard as 127.0.0.1, although rs.initiate() without arguments names its member localhost.
static bool same_host(const char *a, const char *b) {
  const char *port_a = local_port(a), *port_b = local_port(b);
  return port_a && port_b ? !strcmp(port_a, port_b) : !strcmp(a, b);
}

static bool has_host(const bson_t *hello, const char *list, const char *host) {
  bson_iter_t it, at;
  if (!bson_iter_init_find(&it, hello, list) || !bson_iter_recurse(&it, &at)) return false;
  while (bson_iter_next(&at)) {
    if (BSON_ITER_HOLDS_UTF8(&at) && same_host(bson_iter_utf8(&at, NULL), host)) return true;
  }
  return false;
}

void shard_candidate_omit_arbiters(struct shard_candidate *c, const bson_t *hello) {
  size_t kept = 0;
  for (size_t i = 0; i < c->n_hosts; i++)
    if (!has_host(hello, "arbiters", c->hosts[i])) c->hosts[kept++] = c->hosts[i];
  c->n_hosts = kept;
}

static const char *all_hosts(struct arena *a, const char *set, const bson_t *hello) {
  const char *text = arena_printf(a, "%s/", set);
  const char *comma = "";
  static const char *const lists[] = {"hosts", "passives"};
  for (size_t i = 0; i < 2; i++) {
    bson_iter_t it, at;
    if (!bson_iter_init_find(&it, hello, lists[i]) || !bson_iter_recurse(&it, &at)) continue;
    while (bson_iter_next(&at)) {
      text = arena_printf(a, "%s%s%s", text, comma, bson_iter_utf8(&at, NULL));
      comma = ",";
    }
  }
  return text;
}

[[nodiscard]] static bool check_set_name(struct arena *a, const struct shard_candidate *c, const char *name,
                                         const bson_t *hello, struct error *err) {
  if (!c->given_set && name) {
    return error_set(err, ERR_OperationFailed,
                     "host is part of set %s; use replica set url format <setname>/<server1>,<server2>, ...", name);
  }
  if (!name) {
    return error_set(err, ERR_OperationFailed,
                     "host did not return a set name; is the replica set still initializing? %s", doc_text(a, hello));
  }
  if (strcmp(name, c->given_set) != 0) {
    return error_set(err, ERR_OperationFailed,
                     "the provided connection string (%s) does not match the actual set name %s", c->text, name);
  }
  return true;
}

bool shard_candidate_check(struct arena *a, struct shard_candidate *c, const bson_t *hello, struct error *err) {
  if (strcmp(doc_str(hello, "msg", ""), "isdbgrid") == 0) {
    return error_set(err, ERR_IllegalOperation, "cannot add a mongos as a shard");
  }
  const char *name = doc_str(hello, "setName", NULL);
  if (!doc_bool(hello, "isWritablePrimary", false)) {
    if (!name && !doc_bool(hello, "isreplicaset", false)) return check_set_name(a, c, name, hello, err);
    // A router would take NotWritablePrimary for a failover of the config servers.
    return error_set(err, ERR_FailedToSatisfyReadPreference,
                     "Could not find host matching read preference { mode: \"primary\" } for set %s. Check that "
                     "rs.initiate() was run, and that a majority of the members is running.",
                     c->given_set ? c->given_set : c->text);
  }
  if (!check_set_name(a, c, name, hello, err)) return false;
  if (doc_has(hello, "configsvr")) {
    return error_set(err, ERR_OperationFailed, "Cannot add %s as a shard since it is a config server", c->text);
  }
  for (size_t i = 0; i < c->n_hosts; i++) {
    const char *h = c->hosts[i];
    if (has_host(hello, "hosts", h) || has_host(hello, "passives", h) || has_host(hello, "arbiters", h)) continue;
    return error_set(err, ERR_OperationFailed, "in seed list %s, host %s does not belong to replica set %s; found %s",
                     c->text, h, name, doc_text(a, hello));
  }
  shard_candidate_omit_arbiters(c, hello);
  c->set_name = arena_strdup(a, name);
  c->host_string = all_hosts(a, name, hello);
  return true;
}

bool shard_candidate_overlaps(struct arena *a, const struct shard_candidate *c, const char *host_string) {
  const char *set, **hosts;
  size_t n;
  if (!split(a, host_string, &set, &hosts, &n)) return false;
  if (c->given_set && set && strcmp(set, c->given_set) == 0) return true;
  for (size_t i = 0; i < n; i++) {
    for (size_t j = 0; j < c->n_hosts; j++) {
      if (same_host(hosts[i], c->hosts[j])) return true;
    }
  }
  return false;
}

bool shard_candidate_is_set(struct arena *a, const struct shard_candidate *c, const char *host_string) {
  const char *set, **hosts;
  size_t n;
  if (!split(a, host_string, &set, &hosts, &n) || !c->given_set || !set || strcmp(set, c->given_set) != 0) return false;
  for (size_t j = 0; j < c->n_hosts; j++) { // every host given is one of the registered set's
    size_t i = 0;
    while (i < n && !same_host(hosts[i], c->hosts[j])) i++;
    if (i == n) return false;
  }
  return true;
}
