#include "deploy/cli/test/environment.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/bson/doc.h"
#include "common/net/security/root_variables.h"
#include "deploy/cli/cluster/access.h"
#include "deploy/cli/cluster/ask.h"

bool environment_check(const struct command_line *line, struct error *err) {
  static const char letters[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz_0123456789";
  for (const struct setting *s = NULL; (s = command_line_next(line, "env", s));) {
    size_t len = strcspn(s->text, "=");
    if (!len || strspn(s->text, letters) != len || (s->text[0] >= '0' && s->text[0] <= '9'))
      return error_set(err, ERR_BadValue, "%s: '%.*s' is not a valid name for an environment variable.", s->place,
                       (int)len, s->text);
    if (s->text[len] && !strstr(s->text, "{uri}") && !strstr(s->text, "{host}") && !strstr(s->text, "{port}"))
      return error_set(err, ERR_BadValue, "%s: the value of %.*s must contain {uri}, {host} or {port}.", s->place,
                       (int)len, s->text);
  }
  return true;
}

static const char *percent_encoded(struct arena *a, const char *s) {
  static const char unreserved[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-._~";
  __attribute__((cleanup(buf_cleanup))) struct buf out = {0};
  for (; *s; s++) buf_printf(&out, strchr(unreserved, *s) ? "%c" : "%%%02X", (unsigned char)*s);
  return arena_strdup(a, buf_str(&out));
}

// With access control and a root user, the connection string includes that user's credentials.
static const char *connection_string(const struct test_cluster *cluster) {
  static const char scheme[] = "mongodb://";
  struct arena *a = cluster->arena;
  const char *uri = doc_str(cluster->description, "uri", scheme), *name, *password;
  struct error ignored; // the launcher has already read the same variables
  if (!access_is_controlled(a, cluster->data) || !root_variables_read(a, &name, &password, &ignored) || !name)
    return uri;
  return arena_printf(a, "%s%s:%s@%s", scheme, percent_encoded(a, name), percent_encoded(a, password),
                      uri + strlen(scheme));
}

// Returns whether a query string has the option with which `option` begins.
static bool has_option(struct arena *a, const char *query, const char *option) {
  return strcasestr(arena_printf(a, "&%s", query), arena_printf(a, "&%.*s=", (int)strcspn(option, "="), option)) !=
         NULL;
}

// Combines the connection string with the database and the options that follow {uri}, as in "shop?w=1". The database
// would otherwise end up behind the cluster's options, and drivers would look for the root user in it.
static const char *uri_with(struct arena *a, const char *uri, const char *suffix) {
  if (*suffix == '/') suffix++;
  int base = (int)strcspn(uri, "?"), database = (int)strcspn(suffix, "?&");
  const char *query = suffix + database + (suffix[database] != 0);
  char *rest, *needed = arena_printf(a, "%s%s", uri + base, database && strchr(uri, '@') ? "&authSource=admin" : "");
  for (const char *option = strtok_r(needed, "?&", &rest); option; option = strtok_r(NULL, "?&", &rest)) {
    if (!has_option(a, query, option)) query = arena_printf(a, "%s%s%s", query, *query ? "&" : "", option);
  }
  return arena_printf(a, "%.*s%.*s%s%s", base, uri, database, suffix, *query ? "?" : "", query);
}

static const char *replaced(struct arena *a, const char *text, const char *placeholder, const char *value) {
  for (const char *at; (at = strstr(text, placeholder));)
    text = arena_printf(a, "%.*s%s%s", (int)(at - text), text, value, at + strlen(placeholder));
  return text;
}

// The connection string may be a part of the value, for example of a JSON document.
static const char *expanded(struct arena *a, const char *value, const char *uri, int port) {
  value = replaced(a, replaced(a, value, "{host}", "127.0.0.1"), "{port}", arena_printf(a, "%d", port));
  for (const char *at; (at = strstr(value, "{uri}"));) {
    const char *suffix = at + strlen("{uri}");
    size_t len = strcspn(suffix, " \t\n\"';|");
    value = arena_printf(a, "%.*s%s%s", (int)(at - value), value, uri_with(a, uri, arena_strndup(a, suffix, len)),
                         suffix + len);
  }
  return value;
}

void environment_set(const struct command_line *line, const struct test_cluster *cluster) {
  static const char *const usual[] = {"MONGODB_URI", "MONGO_URL", "MONGO_URI"};
  const char *uri = connection_string(cluster);
  for (size_t i = 0; i < sizeof usual / sizeof *usual; i++) (void)setenv(usual[i], uri, 1);
  (void)setenv(CLUSTER_VARIABLE, cluster->data, 1);
  (void)unsetenv(GAME_DAY_VARIABLE);
  for (const struct setting *s = NULL; (s = command_line_next(line, "env", s));) {
    size_t len = strcspn(s->text, "=");
    const char *value =
        s->text[len] ? expanded(cluster->arena, s->text + len + 1, uri, (int)doc_i64(cluster->description, "port", 0))
                     : uri;
    (void)setenv(arena_strndup(cluster->arena, s->text, len), value, 1);
  }
}

char **environment_copy(struct arena *a) {
  size_t n = 0;
  while (environ && environ[n]) n++;
  char **copy = arena_zalloc(a, (n + 1) * sizeof *copy);
  while (n--) copy[n] = arena_strdup(a, environ[n]);
  return copy;
}

void environment_restore(char **copy) {
  (void)clearenv();
  for (; *copy; copy++) {
    char *value = *copy;
    const char *name = strsep(&value, "=");
    if (value) (void)setenv(name, value, 1);
  }
}
