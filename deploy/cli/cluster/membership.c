#include "deploy/cli/cluster/membership.h"

#include <string.h>
#include <unistd.h>

#include "common/bson/doc_array.h"
#include "deploy/cli/cluster/folder.h"

enum { CALL_MS = 1000 };

// --- members ---

// Returns whether `host` is the daemon's address, by number or as localhost.
static bool member_has_host(const struct member *m, const char *host) {
  static const char local[] = "localhost";
  if (!strncmp(host, local, strlen(local))) return !strcmp(host + strlen(local), strchr(m->host, ':'));
  return !strcmp(host, m->host);
}

// Allocates the external members again, because other fibers may still point to the former ones.
static void adopt_config(struct set *set, const bson_t *config) {
  struct fleet *f = set->fleet;
  bson_t list, row;
  if (!doc_doc(config, "members", &list)) return;
  set->config_version = doc_i64(config, "version", 0);
  set->external = arena_zalloc(f->arena, bson_count_keys(&list) * sizeof *set->external);
  set->n_external = 0;
  for (struct member *m = NULL; (m = fleet_next(f, m, set));) m->removed = true;
  for (struct array_reader rows = array_at(config, "members"); array_next_doc(&rows, &row);) {
    const char *host = doc_str(&row, "host", "");
    struct member *m = fleet_next(f, NULL, set);
    while (m && !member_has_host(m, host)) m = fleet_next(f, m, set);
    if (!m) {
      host = arena_strdup(f->arena, host);
      m = &set->external[set->n_external++];
      *m = (struct member){.name = host, .host = host, .set = set, .external = true};
    }
    m->removed = false;
    m->nonvoting = doc_i64(&row, "votes", 1) == 0;
  }
}

void membership_follow_set(struct operation *op, const struct member *m, const bson_t *hello) {
  const bson_t *reply;
  bson_t config;
  struct error ignored;
  if (doc_i64(hello, "setVersion", 0) <= m->set->config_version) return;
  if (!member_ask(op, m, "replSetGetConfig", CALL_MS, &reply, &ignored) || !doc_doc(reply, "config", &config)) return;
  if (doc_i64(&config, "version", 0) > m->set->config_version) adopt_config(m->set, &config);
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
  const struct member *config = f->sets[0].leader;
  const bson_t *removed, *current;
  if (!config || !member_reachable(config)) return false;
  if (!read_all(op, config, "removedShards", &removed) || !read_all(op, config, "shards", &current)) return false;
  for (struct set *set = f->sets; set < f->sets + f->n_sets; set++)
    membership_mark_shard(set, lists_set(removed, set) && !lists_set(current, set));
  return true;
}
