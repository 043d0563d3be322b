#include "deploy/cli/cluster/fleet.h"

#include "common/net/remote/links.h"
#include "common/service/faults/daemon_names.h"
#include "deploy/cli/cluster/checks.h"
#include "deploy/cli/cluster/folder.h"
#include "deploy/cli/cluster/ports.h"

struct member *fleet_next(struct fleet *f, struct member *m, const struct set *set) {
  for (m = m ? m + 1 : f->members; m < f->members + f->n; m++) {
    if (m->set == set) return m;
  }
  return NULL;
}

bool is_router(const struct member *m) {
  return m->set->kind == SET_OF_ROUTERS;
}

bool set_is_shard(const struct set *set) {
  return set->kind == SET_OF_SHARD;
}

bool member_paused(const struct member *m) {
  return m->pid && process_state(m->pid) == 'T';
}

struct member *fleet_router(struct fleet *f) {
  return fleet_next(f, NULL, f->routers);
}

struct member *fleet_entry(struct fleet *f) {
  return fleet_next(f, NULL, f->entry);
}

bool member_call(struct operation *op, const struct member *m, const char *db, const bson_t *body, int64_t timeout_ms,
                 const bson_t **reply, struct error *err) {
  struct remote_command command = {.db = db, .body = body, .timeout_ms = timeout_ms};
  const bson_t *unused;
  return remote_call(op, m->set->fleet->remotes, m->host, &command, reply ? reply : &unused, err);
}

bool member_ask(struct operation *op, const struct member *m, const char *command, int64_t timeout_ms,
                const bson_t **reply, struct error *err) {
  bson_t *body = doc_of_int32(op->arena, command, 1);
  return member_call(op, m, "admin", body, timeout_ms, reply, err);
}

const struct member *fleet_daemon_at(const struct fleet *f, const char *host) {
  for (const struct member *m = f->members; m < f->members + f->n; m++)
    if (m->port == port_of_host(host) && is_loopback_host(host)) return m;
  return NULL;
}

const char *set_own_hosts(struct arena *a, const struct set *set) {
  const char *hosts = "";
  for (struct member *m = NULL; (m = fleet_next(set->fleet, m, set));)
    hosts = arena_printf(a, "%s%s%s", hosts, *hosts ? "," : "", m->host);
  return hosts;
}

static void add_member(struct fleet *f, struct set *set, int position, int count, int port) {
  f->members[f->n++] = (struct member){
      .name = count == 1 ? set->name : arena_printf(f->arena, "%s-%d", set->name, position + 1),
      .set = set,
      .host = arena_printf(f->arena, "127.0.0.1:%d", port),
      .port = port,
      .how = -1,
  };
}

static struct set *add_set(struct fleet *f, enum set_kind kind, const char *name, int port) {
  struct set *set = &f->sets[f->n_sets++];
  *set = (struct set){.fleet = f, .name = name, .kind = kind, .config_version = 1, .votes_unsettled = true};
  for (int i = 0; i < f->settings.members; i++) add_member(f, set, i, f->settings.members, port + i);
  return set;
}

// The ports of further routers count downwards, so that the port of a shard does not depend on the number of routers.
static struct set *add_routers(struct fleet *f) {
  const struct settings *s = &f->settings;
  struct set *set = &f->sets[f->n_sets++];
  *set = (struct set){.fleet = f, .name = "mongos", .kind = SET_OF_ROUTERS};
  for (int i = 0; i < s->routers; i++)
    add_member(f, set, i, s->routers, !i && s->router_port ? s->router_port : s->port - i);
  return set;
}

static const char *connection_string(const struct fleet *f) {
  const struct settings *s = &f->settings;
  const char *options = s->access.uri_options;
  if (s->plain_set) options = arena_printf(f->arena, "%s%creplicaSet=%s", options, *options ? '&' : '?', s->plain_set);
  return arena_printf(f->arena, "mongodb://%s/%s", set_own_hosts(f->arena, f->entry), options);
}

static struct set *add_shard(struct fleet *f, int number) {
  return add_set(f, SET_OF_SHARD, arena_printf(f->arena, "sh%d", number), settings_shard_port(&f->settings, number));
}

// The arrays have room for the largest cluster, so that adding a shard invalidates no pointer.
void fleet_plan(struct fleet *f) {
  const struct settings *s = &f->settings;
  size_t n = (size_t)settings_ports(s) + (size_t)(MAX_SHARDS - s->shards) * (size_t)s->members;
  f->members = arena_zalloc(f->arena, n * sizeof *f->members);
  f->sets = arena_zalloc(f->arena, (MAX_SHARDS + 2) * sizeof *f->sets);
  f->links = links_create(n, &f->links_fd);
  if (s->plain_set)
    f->entry = add_set(f, SET_PLAIN, s->plain_set, s->port);
  else
    f->config = add_set(f, SET_OF_CONFIG_SERVERS, "cfg", s->port + 1);
  for (int i = 1; i <= s->shards; i++) (void)add_shard(f, i);
  f->initial_sets_end = f->sets + f->n_sets;
  f->initial_members_end = f->members + f->n;
  if (s->routers) f->entry = f->routers = add_routers(f);
  f->uri = connection_string(f);
}

struct set *fleet_add_shard(struct fleet *f, struct error *err) {
  struct settings *s = &f->settings;
  if (s->shards == MAX_SHARDS) return error_null(err, ERR_BadValue, "The launcher runs at most %d shards.", MAX_SHARDS);
  int first = settings_shard_port(s, s->shards) + s->members, port = first;
  for (; !check_ports_unlisted(f, port, s->members, err) || !ports_take(port, s->members, err); port++) {
    if (port + s->members <= UINT16_MAX) continue;
    return error_null(err, ERR_SocketException, "No ports are free from %d on. Start the cluster with a lower --port.",
                      first);
  }
  if (!settings_skip_ports(s, port - first, err)) return NULL;
  struct set *set = add_shard(f, ++s->shards);
  return settings_keep_shape(s, err) ? set : NULL;
}
