#include "deploy/cli/cluster/membership.h"

#include <string.h>
#include <unistd.h>

#include "common/bson/doc_array.h"
#include "deploy/cli/cluster/folder.h"

enum { CALL_MS = 1000, STATE_STARTUP2 = 5 };

// --- members ---

// Returns whether a configuration's `host` is the daemon, by number or as localhost.
static bool member_has_host(const struct member *m, const char *host) {
  static const char local[] = "localhost";
  if (m->set->moving && !m->empty) return !strcmp(host, m->listed_as);
  const char *own = m->set->moving ? m->listed_as : m->host;
  return !strcmp(host, own) ||
         (*own && !strncmp(host, local, strlen(local)) && !strcmp(host + strlen(local), strchr(own, ':')));
}

// Returns true if rs.reconfig() has given the member this host. The members of a set listen on the same addresses, so the
// name that one of them reports for the machine also identifies a member that is down.
static bool member_has_alias(const struct member *m, const char *host) {
  if (m->configured_as && !strcmp(m->configured_as, host)) return true;
  const char *port = strrchr(host, ':');
  if (!port || port_of_host(host) != m->port) return false;
  for (struct member *peer = NULL; (peer = fleet_next(m->set->fleet, peer, m->set));)
    if (peer->configured_as && port_of_host(peer->configured_as) == peer->port &&
        !strncmp(peer->configured_as, host, (size_t)(port - host) + 1))
      return true;
  return false;
}

struct member *membership_find(const struct set *set, const char *host) {
  for (struct member *m = NULL; (m = fleet_next(set->fleet, m, set));)
    if (member_has_host(m, host)) return m;
  for (struct member *m = NULL; !set->moving && (m = fleet_next(set->fleet, m, set));)
    if (member_has_alias(m, host)) return m;
  return NULL;
}

// Allocates the external members again, because other fibers may still point to the former ones.
void membership_adopt(struct set *set, const bson_t *config) {
  struct fleet *f = set->fleet;
  bson_t list, row;
  if (!doc_doc(config, "members", &list)) return;
  set->config = doc_copy(f->arena, config);
  set->config_version = doc_i64(config, "version", 0);
  set->external = arena_zalloc(f->arena, bson_count_keys(&list) * sizeof *set->external);
  set->n_external = 0;
  set->adoptions++;
  set->votes_unsettled = true;
  for (struct member *m = NULL; (m = fleet_next(f, m, set));) m->removed = true;
  for (struct array_reader rows = array_at(set->config, "members"); array_next_doc(&rows, &row);) {
    const char *host = doc_str(&row, "host", "");
    struct member *m = membership_find(set, host);
    if (!m) {
      m = &set->external[set->n_external++];
      *m = (struct member){.name = host, .host = host, .set = set, .external = true};
    }
    m->removed = false;
    m->configured_as = set->moving ? NULL : host;
    member_facts_read(&m->facts, host, (struct member_replies){.config = config});
  }
}

int membership_voters(const struct set *set) {
  int voters = 0;
  for (struct member *m = NULL; (m = fleet_next(set->fleet, m, set));) voters += !m->removed && !m->facts.nonvoting;
  for (size_t i = 0; i < set->n_external; i++) voters += !set->external[i].facts.nonvoting;
  return voters;
}

int64_t membership_failover_ms(const struct set *set) {
  bson_t settings;
  bool known = set->config && doc_doc(set->config, "settings", &settings);
  int64_t configured_ms = known ? doc_i64(&settings, "electionTimeoutMillis", 0) : 0;
  return BSON_MAX(configured_ms, set->fleet->settings.failover_ms);
}

// Returns the launcher's or the external member that a host of the configuration names, or NULL.
static struct member *find_any(const struct set *set, const char *host) {
  for (size_t i = 0; i < set->n_external; i++)
    if (!strcmp(set->external[i].host, host)) return &set->external[i];
  return membership_find(set, host);
}

void membership_read_votes(struct set *set, const bson_t *status) {
  bson_t row;
  // A member in its initial sync does not know the voters.
  if (!set->votes_unsettled || doc_i64(status, "myState", 0) == STATE_STARTUP2) return;
  set->votes_unsettled = false;
  for (struct array_reader rows = array_at(status, "members"); array_next_doc(&rows, &row);) {
    const char *host = doc_str(&row, "name", "");
    struct member *listed = find_any(set, host);
    if (!listed) continue;
    member_facts_read(&listed->facts, host, (struct member_replies){.status = status});
    set->votes_unsettled |= listed->facts.vote_pending;
  }
}

// Only a member itself can tell that a host of the configuration leads to it.
static void follow_own_host(struct member *m, const char *host) {
  struct set *set = m->set;
  bson_t row;
  if (m->external || !array_find_doc(set->config, "members", "host", host, &row)) return;
  const struct member *known = membership_find(set, host);
  if (known ? known != m : !m->removed && m->configured_as) return;
  m->configured_as = doc_str(&row, "host", "");
  if (!known) membership_adopt(set, set->config);
}

void membership_follow_set(struct member *m, const struct probe_result *p) {
  struct set *set = m->set;
  const bson_t *config = p->replies.config;
  if (set->moving) return;
  if (config && doc_i64(config, "version", 0) > set->config_version) membership_adopt(set, config);
  if (!p->own_host || p->config_version != set->config_version) return;
  if (set->config) follow_own_host(m, p->own_host);
  membership_read_votes(set, p->replies.status);
}

const char *membership_address(struct arena *a, const struct set *set) {
  const char *hosts = "";
  bson_t row;
  if (!set->config) return arena_printf(a, "%s/%s", set->name, set_own_hosts(a, set));
  for (struct array_reader rows = array_at(set->config, "members"); array_next_doc(&rows, &row);) {
    if (doc_bool(&row, "hidden", false) || doc_bool(&row, "arbiterOnly", false)) continue;
    hosts = arena_printf(a, "%s%s%s", hosts, *hosts ? "," : "", doc_str(&row, "host", ""));
  }
  return arena_printf(a, "%s/%s", set->name, hosts);
}

// --- shards ---

static const char *marker_of(const struct set *set) {
  return arena_printf(set->fleet->arena, "%s.removed", set->name);
}

void membership_load_shards(struct fleet *f) {
  for (struct set *set = f->sets; set < f->sets + f->n_sets; set++) {
    if (f->settings.first) (void)unlink(marker_of(set));
    set->removed = set_is_shard(set) && access(marker_of(set), F_OK) == 0;
  }
}

void membership_mark_shard(struct set *set, bool removed) {
  static const char text[] = "This shard was removed from the cluster, so 'shardlet up' does not start it.\n";
  if (set->removed == removed) return;
  // If the marker cannot be written, the next start runs the shard again, and membership_follow_shards() then marks it.
  set->removed = removed;
  if (removed)
    (void)file_replace(marker_of(set), text, sizeof text - 1, false);
  else
    (void)unlink(marker_of(set));
}

static bool read_all(struct operation *op, const struct member *config, const char *collection, const bson_t **reply) {
  struct error ignored;
  bson_t *find = ARENA_BCON(op->arena, "find", BCON_UTF8(collection), "batchSize", BCON_INT32(INT32_MAX), "singleBatch",
                            BCON_BOOL(true));
  return member_call(op, config, "config", find, CALL_MS, reply, &ignored);
}

// Compares the names of the replica sets, because a shard can have another name than its set.
static bool lists_set(const bson_t *reply, const struct set *set) {
  bson_t row;
  size_t len = strlen(set->name);
  for (struct array_reader rows = array_at(reply, "cursor.firstBatch"); array_next_doc(&rows, &row);) {
    const char *host = doc_str(&row, "host", "");
    if (!strncmp(host, set->name, len) && host[len] == '/') return true;
  }
  return false;
}

bool membership_follow_shards(struct operation *op, struct fleet *f) {
  const struct member *config = f->config ? f->config->leader : NULL;
  const bson_t *removed, *current;
  if (!config || !member_reachable(config)) return false;
  if (!read_all(op, config, "removedShards", &removed) || !read_all(op, config, "shards", &current)) return false;
  for (struct set *set = f->sets; set < f->sets + f->n_sets; set++) {
    set->registered = lists_set(current, set);
    membership_mark_shard(set, lists_set(removed, set) && !set->registered);
  }
  return true;
}
