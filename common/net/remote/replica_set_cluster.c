// Keeps a monitor from following members that do not have this process's cluster id. See cluster_id.h.
#include <string.h>

#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/net/remote/replica_set_internal.h"

static bool is_up(const struct member *m) {
  return !m->gone && !m->down_since_ms;
}

// Returns a member that shows the set to be the wrong one, or NULL. A missing id proves nothing while a member is
// replicating or recovering, so it counts only on a primary, or if no member has a configuration.
static const struct member *find_mismatch(const struct replica_set *s) {
  const struct member *last = NULL;
  bool all_empty = true;
  for (const struct member *m = s->members; m; m = m->next) {
    if (m->gone) continue;
    bool missing = is_up(m) && m->match == CLUSTER_MISSING;
    if ((is_up(m) && m->match == CLUSTER_FOREIGN) || (missing && m->claims_primary)) return m;
    all_empty &= missing && !m->configured;
    last = m;
  }
  return all_empty ? last : NULL;
}

enum cluster_match replica_set_match(const struct replica_set *s) {
  for (const struct member *m = s->members; m; m = m->next)
    if (is_up(m) && m->match == CLUSTER_ACCEPTED) return CLUSTER_ACCEPTED;
  const struct member *m = find_mismatch(s);
  return m ? m->match : CLUSTER_ACCEPTED;
}

const char *replica_set_cause(struct arena *a, const struct replica_set *s) {
  const struct member *m = find_mismatch(s);
  return m ? arena_printf(a, " :: caused by :: %s", cluster_mismatch_text(a, m->match, s->name, m->host)) : "";
}

void replica_set_adopt_cluster(struct replica_set *s) {
  s->defines_cluster = true;
  if (s->cluster.state == CLUSTER_KNOWN) cluster_id_adopt(&s->cluster.oid);
}

static void log_mismatch(struct replica_set *s) {
  const struct member *m = find_mismatch(s);
  if (m && !s->mismatch_logged) {
    __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
    log_warn("NETWORK", "Ignoring a member that does not belong to this cluster", "replicaSet:s host:s reason:s",
             s->name, m->host, cluster_mismatch_text(a, m->match, s->name, m->host));
  }
  s->mismatch_logged = m != NULL;
}

void member_check_cluster(struct member *m, const bson_t *hello) {
  struct replica_set *s = m->set;
  struct cluster_id id = cluster_id_read(hello);
  m->match = cluster_id_match(cluster_id_own(), id);
  m->claims_primary = doc_bool(hello, "isWritablePrimary", false);
  m->configured = doc_has(hello, "setName");
  log_mismatch(s);
  bool replaced = replica_set_match(s) != CLUSTER_ACCEPTED;
  bool is_member = m->match == CLUSTER_ACCEPTED && !strcmp(doc_str(hello, "setName", ""), s->name);
  if (is_member && id.state == CLUSTER_KNOWN && (m->claims_primary || s->cluster.state != CLUSTER_KNOWN)) {
    replaced = cluster_id_match(s->cluster, id) == CLUSTER_FOREIGN; // only if this process has no id yet
    s->cluster = id;
    if (s->defines_cluster) cluster_id_adopt(&id.oid);
  }
  // A new or restored set can have a lower term than its predecessor.
  if (replaced) memset(s->election, 0, sizeof s->election);
}
