#include "deploy/cli/cluster/checks.h"

#include "common/bson/doc.h"
#include "common/tools/control/health.h"
#include "common/service/faults/daemon_names.h"
#include "deploy/cli/cluster/leaders.h"
#include "deploy/cli/cluster/membership.h"
#include "deploy/cli/cluster/restart.h"
#include "deploy/cli/test/router_requests.h"
#include "deploy/cli/text.h"

// Fails with a message that names the set's unavailable voters.
[[nodiscard]] static bool fail_for_voters(const struct roster *r, const struct set *set, const char *problem,
                                          struct error *err) {
  struct daemon_list missing = health_judge(r, set->name).missing;
  if (!missing.n)
    return error_set(err, ERR_NotWritablePrimary, "%s %s, because links between its members are cut.", set->name,
                     problem);
  return error_set(err, ERR_NotWritablePrimary, "%s %s, because %s %s not available.", set->name, problem,
                   text_plain(r->arena, daemon_list_text(r->arena, &missing)), missing.n == 1 ? "is" : "are");
}

bool check_electable(const struct roster *r, const struct set *set, struct error *err) {
  return election_is_possible(r, set->name) || fail_for_voters(r, set, "cannot elect a primary", err);
}

[[nodiscard]] static bool check_majority_writes(const struct roster *r, const struct set *set, struct error *err) {
  return health_judge(r, set->name).has_write_majority ||
         fail_for_voters(r, set, "cannot acknowledge majority writes", err);
}

static bool default_needs_only_primary(struct operation *op, struct fleet *f) {
  bson_t *command = arena_bson(op->arena), concern;
  const bson_t *reply;
  struct error ignored;
  BSON_APPEND_INT32(command, "getDefaultRWConcern", 1);
  return router_call(op, f, command, &reply, &ignored) && doc_doc(reply, "defaultWriteConcern", &concern) &&
         doc_i64(&concern, "w", 0) == 1;
}

bool check_set_now(struct operation *op, struct set *set, struct error *err) {
  return check_electable(fleet_look(op, set->fleet, set), set, err);
}

// A client can remove a shard without the launcher. That matters only if a daemon is missing, so a healthy cluster is
// spared the queries.
const struct roster *check_look(struct operation *op, struct fleet *f) {
  const struct roster *r = fleet_look(op, f, NULL);
  bool complete = true;
  for (size_t i = 0; i < r->all.n; i++) complete &= r->all.items[i]->retired || daemon_is_available(r->all.items[i]);
  if (!complete) (void)membership_follow_shards(op, f);
  return r;
}

bool check_cluster_now(struct operation *op, struct fleet *f, bool acknowledged, struct error *err) {
  const struct roster *r = check_look(op, f);
  if (fleet_is_restarting(f)) return true;
  for (const struct set *set = f->sets; set < f->sets + f->n_sets; set++) {
    if (set == f->routers || set->removed) continue;
    if (!check_electable(r, set, err)) return false;
    if (acknowledged && !check_majority_writes(r, set, err) && !default_needs_only_primary(op, f)) return false;
  }
  return true;
}

bool check_ports_unlisted(const struct fleet *f, int first, int n, struct error *err) {
  for (const struct set *set = f->sets; set < f->sets + f->n_sets; set++) {
    for (size_t i = 0; i < set->n_external; i++) {
      const char *host = set->external[i].host;
      int port = port_of_host(host);
      if (is_loopback_host(host) && port >= first && port < first + n)
        return error_set(err, ERR_SocketException,
                         "The port %d is needed, but %s has a member there that the launcher did not start. Remove "
                         "that member with rs.remove(), or start the cluster with another --port.",
                         port, set->name);
    }
  }
  return true;
}
