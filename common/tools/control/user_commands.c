#include "common/tools/control/user_commands.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/buf.h"
#include "common/net/security/security.h"
#include "common/service/faults/daemon_names.h"

// The project's default image has no shell for the database, so the commands borrow MongoDB's.
#define MONGOSH_IMAGE "mongo:8.0"
// Has the options that select this process's cluster, each after a space.
#define SELECTOR_VARIABLE "SHARDLET_SELECTOR"
#define UNKNOWN_URI " --uri URI"

static bool is_plain_character(bson_unichar_t c) {
  return c && c < 128 && strchr("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.,:/-", (int)c);
}

bool user_is_plain_word(const char *word) {
  for (const char *at = word; at && *at; at++)
    if (!is_plain_character((unsigned char)*at)) return false;
  return word && *word && *word != '-';
}

const char *user_js_string(struct arena *a, const char *text) {
  __attribute__((cleanup(buf_cleanup))) struct buf out = {0};
  if (!bson_utf8_validate(text, strlen(text), false)) return "''";
  for (; *text; text = bson_utf8_next_char(text)) {
    bson_unichar_t c = bson_utf8_get_char(text);
    if (is_plain_character(c))
      buf_add_byte(&out, (uint8_t)c);
    else
      buf_printf(&out, "\\u{%x}", (unsigned)c);
  }
  return arena_printf(a, "'%s'", buf_str(&out));
}

// Returns the value of ROUTERS_VARIABLE if each daemon has its own container, and otherwise NULL.
static const char *listed_routers(const struct roster *r) {
  return runs_in_container() && !r->has_launcher ? getenv(ROUTERS_VARIABLE) : NULL;
}

static const char *router_host(const struct roster *r) {
  if (listed_routers(r)) return listed_routers(r);
  for (size_t i = 0; i < r->all.n; i++)
    if (daemon_is(r->all.items[i], DAEMON_ROUTER)) return router_address(r->arena, r->all.items[i]->id);
  return NULL;
}

// Returns the length of the variable CLUSTER of the compose file, or 0 if it has its default value or is unknown.
static size_t other_project(void) {
  const char *routers = getenv(ROUTERS_VARIABLE), *end = routers ? strstr(routers, "-mongos1:") : NULL;
  return end && strncmp(routers, "shardlet-mongos1:", strlen("shardlet-mongos1:")) != 0 ? (size_t)(end - routers) : 0;
}

// A container has its name or id as its host name. That of `docker compose run` ends with its command.
static const char *lasting_container(struct arena *a) {
  const char *routers = getenv(ROUTERS_VARIABLE), *own = own_hostname(a);
  return other_project() && strncmp(own, routers, other_project()) != 0
             ? arena_strndup(a, routers, strcspn(routers, ":"))
             : own;
}

// Returns the words that run a program in this process's container.
static const char *exec_prefix(struct arena *a, const char *flags) {
  if (runs_in_pod()) return arena_printf(a, "%s exec%s %s -- ", kubectl_command(a), flags, own_hostname(a));
  return runs_in_container() ? arena_printf(a, "docker exec%s %s ", flags, lasting_container(a)) : "";
}

const char *user_compose_command(struct arena *a) {
  return other_project() ? "docker compose --env-file FILE" : "docker compose";
}

void user_commands_name_launcher(struct arena *a, const char *absolute_folder, int port) {
  enum { LONGEST_PATH = 200 }; // Messages have a limited length.
  bool fits = user_is_plain_word(absolute_folder) && strlen(absolute_folder) <= LONGEST_PATH;
  (void)setenv(SELECTOR_VARIABLE,
               fits ? arena_printf(a, " --data %s", absolute_folder) : arena_printf(a, " --port %d", port), 1);
}

void user_commands_name_uri(struct arena *a, const char *uri) {
  const char *options = "";
  if (user_is_plain_word(uri))
    options = arena_printf(a, " --uri %s", uri);
  else if (uri)
    options =
        strpbrk(uri, "@\"'`$!\\ ") || strcasestr(uri, "password") ? UNKNOWN_URI : arena_printf(a, " --uri \"%s\"", uri);
  (void)setenv(SELECTOR_VARIABLE, options, 1);
}

const char *user_command(struct arena *a, const char *words) {
  const char *options = getenv(SELECTOR_VARIABLE), *prefix = exec_prefix(a, "");
  if (!options) options = runs_in_container() ? "" : UNKNOWN_URI;
  if (!strncmp(options, " --uri", strlen(" --uri")))
    prefix = "";
  else if (!*options && getenv(ROUTERS_VARIABLE) && !runs_in_pod() && !other_project())
    prefix = "docker compose run --rm ";
  return arena_printf(a, "%sshardlet %s%s", prefix, words, options);
}

const char *user_shell_word(struct arena *a, const char *word) {
  __attribute__((cleanup(buf_cleanup))) struct buf out = {0};
  if (user_is_plain_word(word)) return word;
  for (; *word; word++) buf_printf(&out, *word == '\'' ? "'\\%c'" : "%c", *word);
  return arena_printf(a, "'%s'", buf_str(&out));
}

static const char *tls_options(const struct roster *r) {
  struct arena *a = r->arena;
  if (tls_mode(r->security->tls) != TLS_REQUIRED) return "";
  const struct tls_client_settings *s = tls_client_settings(r->security->tls);
  return arena_printf(
      a, " --tls%s%s%s%s", s->ca_file ? arena_printf(a, " --tlsCAFile %s", user_shell_word(a, s->ca_file)) : "",
      s->certificate_file ? arena_printf(a, " --tlsCertificateKeyFile %s", user_shell_word(a, s->certificate_file))
                          : "",
      s->any_certificate ? " --tlsAllowInvalidCertificates" : "",
      s->any_host_name ? " --tlsAllowInvalidHostnames" : "");
}

// mongosh asks for the password, which therefore appears in no command line.
struct login {
  const char *pipe;    // precedes the command, and answers that question
  const char *flags;   // connect the standard input of a container
  const char *options; // of mongosh
};

// A shard does not know the cluster's users, so a command for a member logs in with the key file.
static struct login login_for(const struct roster *r, bool is_for_member) {
  struct arena *a = r->arena;
  if (is_for_member && r->security->key_file)
    return (struct login){arena_printf(a, "(%scat %s | tr -d '[:space:]'; echo) | ", exec_prefix(a, ""),
                                       user_shell_word(a, r->security->key_file)),
                          " -i", " --username " MEMBER_USER " --authenticationDatabase " MEMBER_DB};
  if (r->security->access_control || r->has_login)
    return (struct login){"", " -it",
                          " --username \"${MONGO_INITDB_ROOT_USERNAME:-root}\" --authenticationDatabase admin"};
  return (struct login){"", "", ""};
}

const char *user_mongosh_command(const struct roster *r, const char *hosts, const char *script) {
  struct arena *a = r->arena;
  const char *host = hosts ? hosts : router_host(r), *program = "mongosh";
  if (!user_is_plain_word(host)) return NULL;
  const char *option = arena_printf(a, " --host %s", host), *tls = tls_options(r);
  struct login login = login_for(r, hosts != NULL);
  if (runs_in_pod() && listed_routers(r)) {
    program = arena_printf(a, "%s run mongosh%s --rm --restart=Never --image=" MONGOSH_IMAGE " -- mongosh",
                           kubectl_command(a), *login.flags ? login.flags : " -i");
  } else if (runs_in_pod()) {
    program = arena_printf(a, "%smongosh", exec_prefix(a, login.flags));
  } else if (listed_routers(r) && !other_project()) {
    program = "docker compose run --rm shell";
    if (!hosts) option = "";
  } else if (runs_in_container()) {
    const char *files = *tls ? arena_printf(a, " --volumes-from %s", lasting_container(a)) : "";
    program = arena_printf(a, "docker run%s --rm --network container:%s%s " MONGOSH_IMAGE " mongosh", login.flags,
                           lasting_container(a), files);
  }
  return arena_printf(a, "%s%s%s%s%s --eval \"%s\"", login.pipe, program, option, tls, login.options, script);
}

const char *user_shardlet_command(const struct roster *r, const char *command, const char *target) {
  struct arena *a = r->arena;
  if (!user_is_plain_word(target)) return NULL;
  const char *words = arena_printf(a, "%s %s", command, target);
  if (r->has_launcher || listed_routers(r)) return user_command(a, words);
  if (*tls_options(r) || *login_for(r, false).options || !user_is_plain_word(router_host(r))) return NULL;
  return arena_printf(a, "%sshardlet %s --uri mongodb://%s/", exec_prefix(a, ""), words, router_host(r));
}
