#include "common/service/control/target.h"

#include <string.h>

#include "common/service/control/election.h"

// `shardlet status` calls the config servers "config", whatever the name of their replica set is.
static bool is_in_set(const struct roster_daemon *d, const char *what) {
  return !strcmp(what, d->set) || (d->is_config && !strcmp(what, "config"));
}

static bool has_name(const struct roster_daemon *d, const char *what) {
  return !strcmp(what, d->name) || !strcmp(what, d->id);
}

// The compose file names a container after its service, with the cluster's name as a prefix.
static bool is_service(const struct roster_daemon *d, const char *what) {
  size_t host = strcspn(d->id, ":"), n = strlen(what);
  return n && n <= host && !strncmp(d->id + host - n, what, n) && (n == host || d->id[host - n - 1] == '-');
}

// A router's id has the name of its machine, but users know a local router by its loopback address.
static bool is_router_address(const struct roster_daemon *d, const char *what) {
  const char *port = strrchr(d->id, ':');
  bool loopback = !strncmp(what, "127.0.0.1:", 10) || !strncmp(what, "localhost:", 10);
  return d->is_router && !d->retired && loopback && port && !strcmp(port, strrchr(what, ':'));
}

static size_t collect(const struct roster *r, bool (*matches)(const struct roster_daemon *d, const char *what),
                      const char *what, struct daemon_list *out) {
  *out = (struct daemon_list){0};
  for (size_t i = 0; i < r->all.n; i++) {
    struct roster_daemon *d = r->all.items[i];
    if (!d->external && (!what || matches(d, what))) daemon_list_add(r->arena, out, d);
  }
  return out->n;
}

static struct roster_daemon *find_secondary(const struct roster *r, const char *set) {
  struct daemon_list members = roster_set(r, set);
  for (size_t i = 0; i < members.n; i++)
    if (daemon_is(members.items[i], "secondary")) return members.items[i];
  return NULL;
}

static bool select_role(const struct roster *r, const char *what, struct daemon_list *out, struct error *err) {
  const char *role = strrchr(what, '-');
  bool primary = role && !strcmp(role, "-primary"), is_role = primary || (role && !strcmp(role, "-secondary"));
  if (!is_role || !collect(r, is_in_set, arena_strndup(r->arena, what, (size_t)(role - what)), out))
    return error_set(err, ERR_BadValue,
                     "there is no '%s'. Specify a daemon from 'shardlet status', a replica set (sh1) or a role "
                     "(sh1-primary, sh1-secondary).",
                     what);
  const char *set = out->items[0]->set;
  struct roster_daemon *d = primary ? election_primary(r, set) : find_secondary(r, set);
  if (!d) return error_set(err, ERR_BadValue, "%s has no %s that responds at the moment", set, role + 1);
  if (d->external) return error_set(err, ERR_BadValue, "%s is %s, which the launcher did not start.", what, d->id);
  out->items[0] = d;
  out->n = 1;
  return true;
}

bool target_select(const struct roster *r, const char *what, struct daemon_list *out, struct error *err) {
  if (collect(r, is_in_set, what, out) || !what || collect(r, has_name, what, out)) return true;
  if (!collect(r, is_service, what, out) && !collect(r, is_router_address, what, out))
    return select_role(r, what, out, err);
  return out->n == 1 ||
         error_set(err, ERR_BadValue, "'%s' is ambiguous. Specify one of %s.", what, daemon_list_text(r->arena, out));
}
