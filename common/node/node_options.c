// See node_options.h.
#include "common/node/node_options.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/repl/members/standalone.h"
#include "common/service/options/option_effects.h"
#include "common/service/regions.h"

enum { DEFAULT_PORT_SHARD = 27018, DEFAULT_PORT_CONFIG = 27019, MAX_LISTED = 64 };

[[nodiscard]] static bool check_role(const char *program, const struct options *o, struct error *err) {
  const char *other = !strcmp(program, "configsvr") ? "shardsvr" : "configsvr";
  if (!options_select_role(o, other)) return true;
  return error_set(err, ERR_BadValue, "cannot be a %s: start %s instead", other,
                   !strcmp(other, "shardsvr") ? "shardd" : other);
}

bool node_runs_init_scripts(void) {
  return getenv("SHARDLET_IGNORE_REPL_SET") != NULL;
}

bool node_is_standalone(const struct options *o) {
  return node_runs_init_scripts() || (options_has(o, "standalone") && !options_has(o, "replSet"));
}

const char *node_set_name(const struct options *o) {
  return node_runs_init_scripts() ? STANDALONE_SET : options_string(o, "replSet", STANDALONE_SET);
}

[[nodiscard]] static bool check_regions(const struct options *o, struct error *err) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  const char *list = options_string(o, "regions", NULL);
  size_t members;
  if (!list) return true;
  (void)node_initiate_hosts(a, o, &members);
  if (!members) return error_set(err, ERR_BadValue, "--regions needs --initiate, whose members it deals out");
  return (regions_check_names(a, list, err) && regions_check_size(list, members, err)) ||
         error_set(err, err->code, "--regions (REGIONS): %s", arena_strdup(a, err->message));
}

bool node_options_check(const char *program, const struct options *o, struct error *err) {
  const char *set = options_string(o, "replSet", NULL);
  if (!options_has(o, "dbpath"))
    return error_set(err, ERR_BadValue, "--dbpath is missing: the directory for this member's data");
  if (strcmp(options_string(o, "storageEngine", "wiredTiger"), "wiredTiger") != 0)
    return error_set(
        err, ERR_BadValue,
        "--storageEngine accepts only \"wiredTiger\", for compatibility; shardlet always stores data in SQLite");
  if (!check_regions(o, err)) return false;
  if (node_is_standalone(o)) return check_role(program, o, err);
  if (!set) return error_set(err, ERR_BadValue, "--replSet is missing: give the name of this member's replica set");
  if (!*set || strpbrk(set, "/,;"))
    return error_set(err, ERR_BadValue,
                     "--replSet: '%s' cannot name a replica set: it is empty or contains '/', ',' or ';'", set);
  return check_role(program, o, err);
}

// Returns the values of a list option, and splits each of them at commas.
static const char **split_list(struct arena *a, const struct options *o, const char *name, size_t *n) {
  size_t given;
  const char *const *list = options_list(o, name, &given);
  const char **out = arena_zalloc(a, MAX_LISTED * sizeof *out);
  *n = 0;
  for (size_t i = 0; i < given; i++) {
    char *copy = arena_strdup(a, list[i]), *rest;
    for (char *word = strtok_r(copy, ",", &rest); word && *n < MAX_LISTED; word = strtok_r(NULL, ",", &rest)) {
      out[(*n)++] = word;
    }
  }
  return out;
}

int node_port(const char *program, const struct options *o) {
  return (int)options_int(o, "port", !strcmp(program, "configsvr") ? DEFAULT_PORT_CONFIG : DEFAULT_PORT_SHARD);
}

const char *const *node_bind_ips(struct arena *a, const struct options *o, size_t *n) {
  const char **ips = split_list(a, o, "bind_ip", n);
  if (options_has(o, "bind_ip_all")) {
    ips[0] = "0.0.0.0";
    *n = 1;
  } else if (*n == 0) {
    ips[0] = "127.0.0.1";
    *n = 1;
  }
  return ips;
}

static bool is_wildcard(const char *ip) {
  return !strcmp(ip, "0.0.0.0") || !strcmp(ip, "::");
}

const char *node_host_port(struct arena *a, const char *program, const struct options *o) {
  size_t n;
  const char *const *ips = node_bind_ips(a, o, &n);
  char host[256] = "localhost";
  if (is_wildcard(ips[0])) gethostname(host, sizeof host - 1);
  return arena_printf(a, "%s:%d", is_wildcard(ips[0]) ? host : ips[0], node_port(program, o));
}

static bool is_localhost(const char *ip) {
  return !strcmp(ip, "localhost") || !strcmp(ip, "127.0.0.1") || !strcmp(ip, "::1");
}

static const char *default_member_host(struct arena *a, const struct options *o) {
  size_t n;
  const char *const *ips = node_bind_ips(a, o, &n);
  bool all_interfaces = false;
  for (size_t i = 0; i < n; i++) {
    if (is_wildcard(ips[i]))
      all_interfaces = true;
    else if (!is_localhost(ips[i]) && ips[i][0] != '/')
      return ips[i];
  }
  char machine[256] = "";
  if (all_interfaces && gethostname(machine, sizeof machine - 1) == 0) return arena_strdup(a, machine);
  return options_has(o, "bind_ip") && is_localhost(ips[0]) ? ips[0] : "localhost";
}

const char *node_default_member(struct arena *a, const char *program, const struct options *o) {
  const char *host = default_member_host(a, o);
  return arena_printf(a, strchr(host, ':') ? "[%s]:%d" : "%s:%d", host, node_port(program, o));
}

const char *const *node_initiate_hosts(struct arena *a, const struct options *o, size_t *n) {
  return split_list(a, o, "initiate", n);
}
