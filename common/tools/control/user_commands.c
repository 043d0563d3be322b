#include "common/tools/control/user_commands.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/buf.h"
#include "common/service/faults/daemon_names.h"

// The project's default image has no shell for the database, so the commands borrow MongoDB's.
#define MONGOSH_IMAGE "mongo:8.0"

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
    if (daemon_is(r->all.items[i], "router")) return router_address(r->arena, r->all.items[i]->id);
  return NULL;
}

// Returns the words that run a program in this process's container, which has the container's name or id as its host name.
static const char *exec_prefix(struct arena *a) {
  if (runs_in_pod()) return arena_printf(a, "%s exec %s -- ", kubectl_command(a), own_hostname(a));
  return runs_in_container() ? arena_printf(a, "docker exec %s ", own_hostname(a)) : "";
}

const char *user_mongosh_command(const struct roster *r, const char *hosts, const char *script) {
  struct arena *a = r->arena;
  const char *host = hosts ? hosts : router_host(r), *program = "mongosh";
  if (!user_is_plain_word(host)) return NULL;
  const char *option = arena_printf(a, " --host %s", host);
  if (runs_in_pod() && listed_routers(r)) {
    program = arena_printf(a, "%s run mongosh -i --rm --restart=Never --image=" MONGOSH_IMAGE " -- mongosh",
                           kubectl_command(a));
  } else if (runs_in_pod()) {
    program = arena_printf(a, "%smongosh", exec_prefix(a));
  } else if (listed_routers(r)) {
    program = "docker compose run --rm shell";
    if (!hosts) option = "";
  } else if (runs_in_container()) {
    program = arena_printf(a, "docker run --rm --network container:%s " MONGOSH_IMAGE " mongosh", own_hostname(a));
  }
  return arena_printf(a, "%s%s --eval \"%s\"", program, option, script);
}

const char *user_shardlet_command(const struct roster *r, const char *command, const char *target) {
  struct arena *a = r->arena;
  const char *prefix = listed_routers(r) && !runs_in_pod() ? "docker compose run --rm " : exec_prefix(a);
  bool needs_uri = !r->has_launcher && !listed_routers(r);
  if (!user_is_plain_word(target) || (needs_uri && !user_is_plain_word(router_host(r)))) return NULL;
  return arena_printf(a, "%sshardlet %s %s%s", prefix, command, target,
                      needs_uri ? arena_printf(a, " --uri mongodb://%s/", router_host(r)) : "");
}
