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

struct member *membership_find(const struct set *set, const char *host) {
  struct member *m = fleet_next(set->fleet, NULL, set);
  while (m && !member_has_host(m, host)) m = fleet_next(set->fleet, m, set);
  return m;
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

void membership_read_votes(struct operation *op, const struct member *m) {
  struct set *set = m->set;
  const bson_t *status;
  bson_t row;
  struct error ignored;
  int64_t version = set->config_version;
  if (!set->votes_unsettled || !member_ask(op, m, "replSetGetStatus", CALL_MS, &status, &ignored)) return;
  // Another member may have given a newer reply meanwhile. A member in its initial sync does not know the voters.
  if (version != set->config_version || !set->votes_unsettled || doc_i64(status, "myState", 0) == STATE_STARTUP2)
    return;
  set->votes_unsettled = false;
  for (struct array_reader rows = array_at(status, "members"); array_next_doc(&rows, &row);) {
    const char *host = doc_str(&row, "name", "");
    struct member *listed = find_any(set, host);
    if (!listed) continue;
    member_facts_read(&listed->facts, host, (struct member_replies){.status = status});
    set->votes_unsettled |= listed->facts.vote_pending;
  }
}

void membership_follow_set(struct operation *op, const struct member *m, const bson_t *hello) {
  struct set *set = m->set;
  const bson_t *reply;
  bson_t config;
  struct error ignored;
  if (set->moving || is_router(m)) return;
  // A member that a forced configuration has excluded reports no version, but it knows the other members.
  int64_t version = doc_i64(hello, "setVersion", INT64_MAX);
  if (version == set->config_version) membership_read_votes(op, m);
  if (version <= set->config_version) return;
  if (!member_ask(op, m, "replSetGetConfig", CALL_MS, &reply, &ignored) || !doc_doc(reply, "config", &config)) return;
  if (set->moving || doc_i64(&config, "version", 0) <= set->config_version) return;
  membership_adopt(set, &config);
  membership_read_votes(op, m);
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
  set->removed = removed;
  if (removed)
    (void)file_replace(marker_of(set), text, sizeof text - 1, false);
  else
    (void)unlink(marker_of(set));
}

static bool read_all(struct operation *op, const struct member *config, const char *collection, const bson_t **reply) {
  struct error ignored;
  bson_t *find = arena_bson(op->arena);
  BCON_APPEND(find, "find", BCON_UTF8(collection), "batchSize", BCON_INT32(INT32_MAX), "singleBatch", BCON_BOOL(true));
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
