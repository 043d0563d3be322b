#include "common/tools/control/target.h"

#include <string.h>

#include "common/tools/control/election.h"
#include "common/service/faults/daemon_names.h"

// `shardlet status` calls the config servers "config", whatever the name of their replica set is.
static bool is_in_set(const struct roster_daemon *d, const char *what) {
  return !strcmp(what, d->set) || (d->is_config && !strcmp(what, "config"));
}

static bool has_name(const struct roster_daemon *d, const char *what) {
  return !strcmp(what, d->name) || !strcmp(what, d->id) || (d->alias && !strcmp(what, d->alias));
}

static bool host_ends_with(const char *id, const char *what) {
  size_t host = strcspn(id, ":"), n = strlen(what);
  return n && n <= host && !strncmp(id + host - n, what, n) && (n == host || id[host - n - 1] == '-');
}

// The compose file and the Helm chart begin the name of a container or a pod with the cluster's name.
static bool is_service(const struct roster_daemon *d, const char *what) {
  return host_ends_with(d->id, what) || (runs_in_pod() && strchr(what, '-') && host_ends_with(d->name, what));
}

// A router's id has the name of its machine, but users know a local router by its loopback address.
static bool is_router_address(const struct roster_daemon *d, const char *what) {
  const char *port = strrchr(d->id, ':'), *wanted = strrchr(what, ':');
  return d->is_router && !d->retired && is_loopback_host(what) && port && wanted && !strcmp(port, wanted);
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

// Returns a higher number for a secondary that is a better target.
static int rank_secondary(const struct roster_daemon *d) {
  return 2 * !d->external + !d->member.hidden;
}

static struct roster_daemon *find_secondary(const struct roster *r, const char *set) {
  struct daemon_list members = roster_set(r, set);
  struct roster_daemon *best = NULL;
  for (size_t i = 0; i < members.n; i++)
    if (daemon_is(members.items[i], DAEMON_SECONDARY) &&
        (!best || rank_secondary(members.items[i]) > rank_secondary(best)))
      best = members.items[i];
  return best;
}

const char *target_set_of_role(struct arena *a, const char *what) {
  const char *role = target_region(what) ? NULL : strrchr(what, '-');
  bool is_role = role && (!strcmp(role, "-primary") || !strcmp(role, "-secondary"));
  return is_role ? arena_strndup(a, what, (size_t)(role - what)) : NULL;
}

const char *target_region(const char *what) {
  static const char prefix[] = "region:";
  return what && !strncmp(what, prefix, strlen(prefix)) ? what + strlen(prefix) : NULL;
}

const char *target_example_set(const struct roster *r) {
  for (size_t i = 0; i < r->all.n; i++) {
    const struct roster_daemon *d = r->all.items[i];
    if (!d->is_router && !d->is_config && !d->retired) return d->set;
  }
  return "sh1";
}

bool target_fail_missing(const struct roster *r, const char *command, struct error *err) {
  return error_set(err, ERR_BadValue, "The target to %s is missing. An example is %s-primary.", command,
                   target_example_set(r));
}

// Adds a name to a list unless it is there already. A long list ends with "...", so that it fits into an error message.
static const char *with_name(struct arena *a, const char *list, const char *name) {
  enum { MAX_LIST_BYTES = 250 };
  if (strlen(list) > MAX_LIST_BYTES) name = "...";
  if (strstr(arena_printf(a, " %s,", list), arena_printf(a, " %s,", name))) return list;
  return arena_printf(a, "%s%s%s", list, *list ? ", " : "", name);
}

// Returns the regions as targets, or "" if there are none.
static const char *list_regions(const struct roster *r) {
  const char *regions = "";
  for (size_t i = 0; i < r->all.n; i++) {
    const struct roster_daemon *d = r->all.items[i];
    if (daemon_region(d) && !d->external && !d->retired)
      regions = with_name(r->arena, regions, arena_printf(r->arena, "region:%s", daemon_region(d)));
  }
  return regions;
}

[[nodiscard]] static bool select_region(const struct roster *r, const char *region, struct daemon_list *out,
                                        struct error *err) {
  if (collect(r, daemon_is_in_region, region, out)) return true;
  const char *regions = list_regions(r);
  if (*regions) return error_set(err, ERR_BadValue, "There is no region '%s'. These exist: %s.", region, regions);
  return error_set(err, ERR_BadValue,
                   "There is no region '%s', because this cluster has no regions. Start it with --regions, or with "
                   "REGIONS under Compose.",
                   region);
}

[[nodiscard]] static bool fail_unknown(const struct roster *r, const char *what, struct error *err) {
  const char *sets = "", *daemons = "", *example = target_example_set(r), *regions = list_regions(r);
  for (size_t i = 0; i < r->all.n; i++) {
    const struct roster_daemon *d = r->all.items[i];
    if (d->external || d->retired) continue;
    if (!d->is_router) sets = with_name(r->arena, sets, d->set);
    daemons = with_name(r->arena, daemons, d->name);
  }
  return error_set(err, ERR_BadValue,
                   "there is no '%s'. These targets exist:\n  Replica sets: %s\n  Daemons: %s\n%s"
                   "  Roles, such as %s-primary and %s-secondary",
                   what, sets, daemons, *regions ? arena_printf(r->arena, "  Regions: %s\n", regions) : "", example,
                   example);
}

[[nodiscard]] static bool select_role(const struct roster *r, const char *what, struct daemon_list *out,
                                      struct error *err) {
  const char *named = target_set_of_role(r->arena, what);
  if (!named || !collect(r, is_in_set, named, out)) return fail_unknown(r, what, err);
  const char *set = out->items[0]->set, *role = what + strlen(named) + 1;
  struct roster_daemon *d = !strcmp(role, "primary") ? election_primary(r, set) : find_secondary(r, set);
  if (!d) return error_set(err, ERR_BadValue, "%s has no %s that responds at the moment", set, role);
  if (d->external) return error_set(err, ERR_BadValue, "%s is %s, which the launcher did not start.", what, d->id);
  out->items[0] = d;
  out->n = 1;
  return true;
}

bool target_select(const struct roster *r, const char *what, struct daemon_list *out, struct error *err) {
  if (target_region(what)) return select_region(r, target_region(what), out, err);
  if (collect(r, is_in_set, what, out) || !what || collect(r, has_name, what, out)) return true;
  for (size_t i = 0; i < r->all.n; i++)
    if (has_name(r->all.items[i], what))
      return error_set(err, ERR_BadValue, "%s is a member of %s that the launcher did not start.", what,
                       r->all.items[i]->set);
  if (!collect(r, is_service, what, out) && !collect(r, is_router_address, what, out))
    return select_role(r, what, out, err);
  return out->n == 1 ||
         error_set(err, ERR_BadValue, "'%s' is ambiguous. Specify one of %s.", what, daemon_list_text(r->arena, out));
}
