#include "deploy/cli/cluster/cluster_ids.h"

static bool config_has(struct fleet *f, struct cluster_id id) {
  for (struct member *m = NULL; (m = fleet_next(f, m, f->sets));)
    if (m->cluster.state == CLUSTER_KNOWN && cluster_id_match(id, m->cluster) == CLUSTER_ACCEPTED) return true;
  return false;
}

// Returns the id that the config servers share with a shard. Otherwise a shard's id takes precedence, because emptied
// config servers create a new id and an emptied shard does not.
static struct cluster_id expected_id(struct fleet *f) {
  struct cluster_id id = {0};
  for (const struct member *m = f->members; m < f->members + f->n; m++) { // The config servers come first.
    if (m->removed || m->set->removed || m->cluster.state != CLUSTER_KNOWN) continue;
    id = m->cluster;
    if (set_is_shard(m->set) && config_has(f, id)) break;
  }
  return id;
}

static const char *mismatch_text(struct arena *a, struct cluster_id expected, const struct member *m) {
  const struct set *set = m->set;
  enum cluster_match match = cluster_id_match(expected, m->cluster);
  // A secondary may not have replicated the id yet, and a shard has none until it is added.
  bool needs_id = m->facts.term && (set->registered || set == set->fleet->config);
  if (m->removed || match == CLUSTER_ACCEPTED || (match == CLUSTER_MISSING && !needs_id)) return NULL;
  return cluster_mismatch_text(a, match, set->name, m->host);
}

const char *member_mismatch_text(struct arena *a, const struct member *m) {
  return mismatch_text(a, expected_id(m->set->fleet), m);
}

const char *set_mismatch_text(struct arena *a, struct set *set) {
  struct fleet *f = set->fleet;
  struct cluster_id expected = expected_id(f);
  for (struct member *m = NULL; !set->removed && (m = fleet_next(f, m, set));) {
    const char *text = mismatch_text(a, expected, m);
    if (text) return arena_printf(a, "%s.", text);
  }
  return NULL;
}
