// Performs the waits that a read's read concern requires.
#include "common/node/internal.h"
#include "common/repl/overlay/overlay.h"
#include "common/repl/writes/confirm.h"
#include "common/repl/writes/majority_point.h"

// Waits until an entry with time `ts` or later is applied, because only then is the data at `ts` complete.
// invariant: the wait is for an entry, and not for the clock. The clock does not outlive this primary, so a successor
// whose clock is behind could otherwise write below a time that was already read.
[[nodiscard]] static bool wait_for_time(struct request *r, const char *field, uint64_t ts, struct error *err) {
  struct node *n = request_node(r);
  if (ts <= n->clock.time) return !ts || repl_wait_applied(r->op, n->repl, ts, err);
  return error_set(err, ERR_InvalidOptions,
                   "readConcern %s value must not be greater than the current clusterTime. Requested "
                   "clusterTime: { ts: Timestamp(%u, %u) }; current clusterTime: { ts: Timestamp(%u, %u) }",
                   field, (unsigned)(ts >> 32), (unsigned)ts, (unsigned)(n->clock.time >> 32), (unsigned)n->clock.time);
}

bool node_await_times(struct request *r, struct error *err) {
  return wait_for_time(r, "afterClusterTime", r->after_cluster_time, err) &&
         wait_for_time(r, "atClusterTime", r->at_cluster_time, err);
}

// All applied data is committed, so a primary only has to confirm that it is still the primary. It skips this for a
// client that accepts rollbacks. Such a client gets the older data at once, as from MongoDB (rule U6).
[[nodiscard]] static bool confirm_committed_read(struct request *r, struct error *err) {
  struct repl *repl = request_node(r)->repl;
  // Announce the commit point first. On a healthy set, the secondaries then report their progress before they confirm
  // the primary.
  if (majority_point_needs_announcement(repl)) majority_point_announce(repl);
  // A member that has stepped down since it admitted the read may lack its successor's writes.
  bool needs_primary = repl_in_office(repl) || r->needs_confirmed_primary;
  r->needs_confirmed_primary = false;
  return !needs_primary || overlay_serves(r) || repl_confirm_read(r, repl, err);
}

// MongoDB confirms the primary with a no-op, so the read waits for a delayed voter even if the set is idle. A barrier is
// cheaper, but it has no time, and committed_read_await() does not wait for it.
[[nodiscard]] static bool confirm_linearizable_read(struct request *r, struct error *err) {
  struct node *n = request_node(r);
  if (!repl_barrier(r->op, n->repl, err)) return false;
  return !majority_point_is_held(n->repl) || repl_reach_time(r->op, n->repl, cluster_clock_tick(&n->clock), err);
}

bool node_read_concern(struct request *r, struct error *err) {
  struct node *n = request_node(r);
  if (r->time_is_guess && repl_last_applied(n->repl).ts > r->at_cluster_time)
    return error_set(err, ERR_SnapshotUnavailable, "There are writes after the time that was chosen for the snapshot");
  if (!overlay_covers_time(n->repl, r) && !node_await_times(r, err)) return false;
  if (r->transaction) return true; // the end of the transaction confirms that this member was the primary
  switch (r->read_level) {
  case LEVEL_SNAPSHOT:
    if (r->at_cluster_time) return true;
    // The router must choose the time, because each shard would choose a different one.
    if (r->has_shard_version || r->has_database_version)
      return error_set(err, ERR_InvalidOptions,
                       "read concern level 'snapshot' is not supported without atClusterTime on a sharded cluster");
    return confirm_committed_read(r, err);
  case LEVEL_LINEARIZABLE:
    if (!repl_in_office(n->repl)) {
      return error_set(err, ERR_NotWritablePrimary, "cannot satisfy linearizable read concern on non-primary node");
    }
    return confirm_linearizable_read(r, err);
  case LEVEL_MAJORITY: return confirm_committed_read(r, err);
  case LEVEL_LOCAL:
  case LEVEL_AVAILABLE: break;
  }
  return true;
}
