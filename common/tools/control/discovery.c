#include "common/tools/control/discovery.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc_array.h"
#include "common/net/remote/replica_set.h"
#include "common/service/regions.h"
#include "common/tools/control/probe.h"
#include "common/tools/control/target.h"
#include "common/service/faults/daemon_names.h"

enum {
  REPLY_MS = 2000,
  MAX_ROUTERS = 64,
  MAX_SHARDS = 10000,
  ALIVE_MS = 60000, // a router updates its row in config.mongos every ten seconds
};

// The last reply from config.mongos. With it, `join` finds the other routers while all config servers are down.
static bson_t *known_routers;
// The names of the members that this process has cut off, by id.
static struct map *cut_members;

static void free_map(void *map) {
  map_free(map, NULL);
}

static struct roster_daemon *daemon_new(struct arena *a, const char *set, const char *id) {
  struct roster_daemon *d = arena_alloc(a, sizeof *d);
  struct discovered *found = arena_alloc(a, sizeof *found);
  *found = (struct discovered){.cut_from = map_new()};
  arena_on_free(a, free_map, found->cut_from);
  *d = (struct roster_daemon){
      .id = arena_strdup(a, id), .set = set, .state = DAEMON_UNREACHABLE, .faults = arena_bson(a), .source = found};
  d->name = short_host(a, d->id);
  return d;
}

static struct roster_daemon *find_id(const struct daemon_list *list, const char *id) {
  for (size_t i = 0; i < list->n; i++)
    if (!strcmp(list->items[i]->id, id)) return list->items[i];
  return NULL;
}

static bool is_cut(const struct roster_daemon *a, const struct roster_daemon *b) {
  const struct discovered *of_a = a->source, *of_b = b->source;
  return map_gets(of_a->cut_from, b->id) || map_gets(of_b->cut_from, a->id);
}

// --- one daemon ---

[[nodiscard]] static bool call_daemon(struct operation *op, void *daemon, const char *id, bool is_router,
                                      const struct remote_command *command, const bson_t **reply, struct error *err) {
  return daemon_call(op, daemon, command->body, command->timeout_ms, reply, err);
}

static bool forget_peer(void *peers, const void *key, size_t len, void *value) {
  (void)map_remove(peers, key, len);
  return true;
}

// A timer can end a cut between two visits.
static void read_cuts(struct discovered *found, const bson_t *faults) {
  const char *peer;
  map_each(found->cut_from, forget_peer, found->cut_from);
  for (struct array_reader peers = array_at(faults, "cutFrom"); array_next_str(&peers, &peer);)
    (void)map_puts(found->cut_from, peer, found);
}

static struct member_replies read_state(struct operation *op, struct roster_daemon *d) {
  struct discovered *found = d->source;
  struct probe_target target = {
      .id = d->id, .is_router = d->is_router, .timeout_ms = REPLY_MS, .call = call_daemon, .ctx = d};
  if (found->config) target.config_version = doc_i64(found->config, "version", 0);
  struct probe_result p = probe_daemon(op, &target);
  d->state = p.state;
  d->responds = p.responds;
  d->silent = daemon_is(d, DAEMON_UNRESPONSIVE);
  if (!p.responds) return p.replies;
  read_cuts(found, p.replies.faults);
  d->isolated = p.isolated;
  if (d->is_router) return p.replies;
  member_facts_read(&d->member, d->id, (struct member_replies){.own = p.replies.own, .faults = p.replies.faults});
  bool is_standalone = doc_i64(p.replies.own, "code", 0) == ERR_NoReplicationEnabled;
  if (is_standalone && !d->isolated) d->state = DAEMON_PRIMARY;
  return p.replies;
}

struct visit {
  struct arena *arena;
  struct daemon_list *daemons;
};

static void visit_daemon(struct operation *op, size_t i, void *ctx) {
  const struct visit *v = ctx;
  struct roster_daemon *d = v->daemons->items[i];
  struct discovered *found = d->source;
  struct member_replies replies = read_state(op, d);
  if (replies.faults) d->faults = doc_copy(v->arena, replies.faults);
  if (replies.status) found->status = doc_copy(v->arena, replies.status);
  if (replies.config) found->config = doc_copy(v->arena, replies.config);
}

static void visit_all(struct operation *op, struct arena *a, struct daemon_list *daemons) {
  if (daemons->n) op_parallel(op, daemons->n, visit_daemon, &(struct visit){a, daemons});
}

static void revisit_daemon(struct operation *op, size_t i, void *ctx) {
  struct roster_daemon *d = ((struct daemon_list *)ctx)->items[i];
  if (d->responds) (void)read_state(op, d);
}

void discover_again(struct operation *op, const struct roster *r, const char *set) {
  struct daemon_list members = roster_set(r, set);
  op_parallel(op, members.n, revisit_daemon, &members);
}

// --- a replica set ---

const char *discovery_connection_string(struct arena *a, const bson_t *config) {
  if (!config) return NULL;
  const char *text = doc_str(config, "_id", ""), *separator = "/";
  bson_t row;
  for (struct array_reader r = array_at(config, "members"); array_next_doc(&r, &row); separator = ",")
    text = arena_printf(a, "%s%s%s", text, separator, doc_str(&row, "host", ""));
  return text;
}

static const bson_t *newest_config(const struct daemon_list *members, const char *replica_set) {
  const bson_t *best = NULL;
  for (size_t i = 0; i < members->n; i++) {
    const bson_t *config = ((struct discovered *)members->items[i]->source)->config;
    if (!config || strcmp(doc_str(config, "_id", ""), replica_set) != 0) continue;
    if (!best || doc_i64(config, "version", 0) > doc_i64(best, "version", 0)) best = config;
  }
  return best;
}

// Unlike the connection string, the configuration includes arbiters and hidden members.
static struct daemon_list configured_members(struct operation *op, struct arena *a, const struct daemon_list *seeds,
                                             const bson_t *config) {
  struct daemon_list members = {0}, unvisited = {0};
  bson_t rows, row;
  size_t n = doc_doc(config, "members", &rows) ? bson_count_keys(&rows) : 0;
  for (struct array_reader r = array_at(config, "members"); array_next_doc(&r, &row);) {
    const char *host = doc_str(&row, "host", "");
    struct roster_daemon *d = find_id(seeds, host);
    if (!d) daemon_list_add(a, &unvisited, d = daemon_new(a, seeds->items[0]->set, host));
    d->name = member_name(a, doc_str(config, "_id", ""), d->id, (size_t)doc_i64(&row, "_id", 0), n);
    d->region = region_of_member(&row);
    member_facts_read(&d->member, host, (struct member_replies){.config = config});
    daemon_list_add(a, &members, d);
  }
  visit_all(op, a, &unvisited);
  return members;
}

// A configured vote counts only after its member has caught up. The primary is the first to know that.
static void discount_pending_votes(const struct daemon_list *members) {
  const struct roster_daemon *source = NULL;
  for (size_t i = 0; i < members->n; i++)
    if (daemon_is(members->items[i], DAEMON_PRIMARY) || (!source && daemon_is(members->items[i], DAEMON_SECONDARY)))
      source = members->items[i];
  const bson_t *status = source ? ((const struct discovered *)source->source)->status : NULL;
  for (size_t i = 0; status && i < members->n; i++)
    member_facts_read(&members->items[i]->member, members->items[i]->id, (struct member_replies){.status = status});
}

// `shard` is NULL for the config servers.
static struct daemon_list discover_set(struct operation *op, struct arena *a, const char *shard,
                                       const char *connection) {
  struct daemon_list members = {0};
  const char *replica_set, **hosts;
  size_t n;
  struct error ignored;
  if (!replica_set_parse(a, connection, &replica_set, &hosts, &n, &ignored)) return members;
  for (size_t i = 0; i < n; i++) {
    struct roster_daemon *d = daemon_new(a, shard ? shard : replica_set, hosts[i]);
    d->name = member_name(a, replica_set, d->id, i, n);
    daemon_list_add(a, &members, d);
  }
  visit_all(op, a, &members);
  const bson_t *config = newest_config(&members, replica_set);
  if (config) members = configured_members(op, a, &members, config);
  discount_pending_votes(&members);
  for (size_t i = 0; i < members.n; i++) members.items[i]->is_config = !shard;
  return members;
}

// --- the catalog ---

const bson_t *discovery_read_catalog(struct operation *op, const char *host, enum catalog_list list) {
  bson_t *body = arena_bson(op->arena);
  if (list == CATALOG_SHARDS)
    BCON_APPEND(body, "find", "shards", "sort", "{", "_id", BCON_INT32(1), "}", "batchSize", BCON_INT32(MAX_SHARDS));
  else
    BCON_APPEND(body, "find", "mongos", "sort", "{", "ping", BCON_INT32(-1), "}", "batchSize", BCON_INT32(MAX_ROUTERS));
  BCON_APPEND(body, "singleBatch", BCON_BOOL(true), "readConcern", "{", "level", "local", "}", "$readPreference", "{",
              "mode", "nearest", "}");
  struct remote_command command = {.db = "config", .body = body, .timeout_ms = REPLY_MS};
  const bson_t *reply;
  struct error ignored;
  return control_call(op, host, false, &command, &reply, &ignored) ? reply : NULL;
}

// Returns the reply of the best config server that has one, or NULL.
static const bson_t *read_catalog(struct operation *op, const struct daemon_list *servers, enum catalog_list list) {
  static const enum daemon_status preferred[] = {DAEMON_PRIMARY, DAEMON_SECONDARY, DAEMON_CUT_OFF};
  const bson_t *reply = NULL;
  for (size_t p = 0; p < sizeof preferred / sizeof *preferred; p++)
    for (size_t i = 0; !reply && i < servers->n; i++)
      if (daemon_is(servers->items[i], preferred[p])) reply = discovery_read_catalog(op, servers->items[i]->id, list);
  return reply;
}

// The shards, and then the routers. They are visited in parallel.
struct groups {
  struct arena *arena;
  const struct discovery_seeds *seeds;
  struct daemon_list config_servers;
  struct group {
    const char *shard, *connection; // NULL for the routers
    struct daemon_list daemons;
  } *items;
  size_t n, capacity;
};

static void add_group(struct groups *g, const char *shard, const char *connection) {
  ARENA_PUSH(g->arena, g->items, g->n, g->capacity, (struct group){shard, connection});
}

static void list_shards(struct operation *op, struct groups *g) {
  const bson_t *reply = read_catalog(op, &g->config_servers, CATALOG_SHARDS);
  bson_t row;
  bson_iter_t it;
  if (reply) {
    for (struct array_reader r = array_at(reply, "cursor.firstBatch"); array_next_doc(&r, &row);)
      add_group(g, doc_str(&row, "_id", ""), doc_str(&row, "host", ""));
  } else if (g->seeds->shards && bson_iter_init(&it, g->seeds->shards)) {
    while (bson_iter_next(&it)) add_group(g, bson_iter_key(&it), bson_iter_utf8(&it, NULL));
  }
}

// --- the routers ---

bool router_serves_other_cluster(struct arena *a, const char *config, const bson_t *state) {
  const char *set, **hosts, **own;
  size_t n, n_own;
  if (!replica_set_parse(a, doc_str(state, "config", ""), &set, &hosts, &n, NULL) ||
      !replica_set_parse(a, config, &set, &own, &n_own, NULL))
    return false;
  for (size_t i = 0; i < n; i++)
    for (size_t k = 0; k < n_own; k++)
      if (!strcmp(hosts[i], own[k])) return false;
  return true;
}

static struct roster_daemon *add_router(struct arena *a, struct daemon_list *routers, const char *id) {
  struct roster_daemon *d = find_id(routers, id);
  if (!d) daemon_list_add(a, routers, d = daemon_new(a, ROUTER_SET, id));
  d->is_router = true;
  return d;
}

static int compare_names(const void *left, const void *right) {
  return strverscmp((*(struct roster_daemon *const *)left)->name, (*(struct roster_daemon *const *)right)->name);
}

static bool is_foreign_router(struct operation *op, const struct groups *g, const struct roster_daemon *d) {
  const bson_t *state;
  struct error ignored;
  bson_t *body = doc_of_int32(op->arena, "_shardletRouterState", 1);
  return d->responds && !d->local && daemon_call(op, d, body, REPLY_MS, &state, &ignored) &&
         router_serves_other_cluster(op->arena, g->seeds->config, state);
}

// A router that is cut off cannot update its row, so the old rows count too.
static struct daemon_list discover_routers(struct operation *op, const struct groups *g) {
  struct daemon_list listed = {0}, routers = {0};
  const bson_t *reply = read_catalog(op, &g->config_servers, CATALOG_ROUTERS);
  bson_t row;
  bson_iter_t ping;
  if (reply || !known_routers) {
    bson_destroy(known_routers);
    known_routers = reply ? bson_copy(reply) : bson_new();
  }
  for (struct array_reader r = array_at(known_routers, "cursor.firstBatch"); array_next_doc(&r, &row);) {
    struct roster_daemon *d = add_router(g->arena, &listed, doc_str(&row, "_id", ""));
    if (doc_str(&row, REGION_FIELD, NULL)) d->region = arena_strdup(g->arena, doc_str(&row, REGION_FIELD, ""));
    d->retired = !doc_get(&row, "ping", &ping) || bson_iter_date_time(&ping) < clock_wall_ms() - ALIVE_MS;
  }
  if (g->seeds->own_router) add_router(g->arena, &listed, g->seeds->own_router)->local = g->seeds->dispatcher;
  visit_all(op, g->arena, &listed);
  for (size_t i = 0; i < listed.n; i++) {
    struct roster_daemon *d = listed.items[i];
    if (d->responds) {
      d->retired = false;
      d->region = NULL; // Its own reply is newer than its row.
    }
    if (!is_foreign_router(op, g, d)) daemon_list_add(g->arena, &routers, d);
  }
  if (routers.n) qsort(routers.items, routers.n, sizeof *routers.items, compare_names);
  return routers;
}

// --- the cluster ---

static void visit_group(struct operation *op, size_t i, void *ctx) {
  const struct groups *g = ctx;
  struct group *one = &g->items[i];
  one->daemons = one->shard ? discover_set(op, g->arena, one->shard, one->connection) : discover_routers(op, g);
}

void discovery_note_cut(const struct roster_daemon *d, bool isolated) {
  if (!cut_members) cut_members = map_new();
  bson_free(map_removes(cut_members, d->id));
  if (isolated && !d->is_router) (void)map_puts(cut_members, d->id, bson_strdup(d->name));
}

static struct roster_daemon *add_retired(struct roster *r, const char *id) {
  struct roster_daemon *d = daemon_new(r->arena, id, id);
  d->retired = d->member.nonvoting = true;
  daemon_list_add(r->arena, &r->all, d);
  return d;
}

static bool add_if_removed(void *roster, const void *key, size_t len, void *name) {
  struct roster *r = roster;
  const char *id = arena_strndup(r->arena, key, len);
  if (!find_id(&r->all, id)) add_retired(r, id)->name = arena_strdup(r->arena, name);
  return true;
}

// Adds the members that have left the cluster while they were cut off, so that `join` still finds them.
static void add_removed_members(struct operation *op, struct roster *r) {
  size_t current = r->all.n;
  if (cut_members) map_each(cut_members, add_if_removed, r);
  struct daemon_list removed = {r->all.items + current, r->all.n - current};
  visit_all(op, r->arena, &removed);
  r->all.n = current;
  for (size_t i = 0; i < removed.n; i++) {
    if (removed.items[i]->isolated || removed.items[i]->silent)
      r->all.items[r->all.n++] = removed.items[i];
    else if (op_check(op, NULL))
      discovery_note_cut(removed.items[i], false);
  }
}

// Adds the far ends of cut links that have left the cluster, so that `join` repairs these links too.
static void add_former_peers(struct roster *r) {
  const char *id;
  for (size_t i = 0; i < r->all.n; i++) {
    for (struct array_reader peers = array_at(r->all.items[i]->faults, "cutFrom"); array_next_str(&peers, &id);)
      if (!find_id(&r->all, id)) (void)add_retired(r, id);
  }
}

struct roster *discover_cluster(struct operation *op, const struct discovery_seeds *seeds, struct error *err) {
  struct arena *a = op->arena;
  struct groups g = {.arena = a, .seeds = seeds};
  if (seeds->config) g.config_servers = discover_set(op, a, NULL, seeds->config);
  list_shards(op, &g);
  if (seeds->config && seeds->with_routers) add_group(&g, NULL, NULL);
  if (g.n) op_parallel(op, g.n, visit_group, &g);
  struct roster *r = arena_alloc(a, sizeof *r);
  *r = (struct roster){.arena = a, .all = g.config_servers, .is_cut = is_cut};
  for (size_t k = 0; k < g.n; k++)
    for (size_t i = 0; i < g.items[k].daemons.n; i++) daemon_list_add(a, &r->all, g.items[k].daemons.items[i]);
  add_removed_members(op, r);
  add_former_peers(r);
  return op_check(op, err) ? r : NULL;
}

struct roster *discover_for_target(struct operation *op, const struct discovery_seeds *seeds, const char *target,
                                   struct error *err) {
  struct arena *a = op->arena;
  const char *shard = doc_has(seeds->shards, target) ? target : target_set_of_role(a, target);
  const char *connection = shard ? doc_str(seeds->shards, shard, NULL) : NULL;
  if (!connection) return discover_cluster(op, seeds, err);
  struct roster *r = arena_alloc(a, sizeof *r);
  *r = (struct roster){.arena = a, .all = discover_set(op, a, shard, connection), .is_cut = is_cut};
  return op_check(op, err) ? r : NULL;
}
