// Asks a daemon for its state. The launcher, the controller in a daemon and the observers all use this probe, so they
// reach the same conclusions. Both functions may yield, and their results are in op's arena.
#ifndef SHARDLET_CONTROL_PROBE_H
#define SHARDLET_CONTROL_PROBE_H

#include "common/net/remote/remote.h"
#include "common/tools/control/member_facts.h"

// Works like control_call().
typedef bool probe_transport(struct operation *op, void *ctx, const char *id, bool is_router,
                             const struct remote_command *command, const bson_t **reply, struct error *err);

struct probe_target {
  const char *id; // "host:port"
  bool is_router;
  int64_t timeout_ms;     // for each command
  int64_t config_version; // of the configuration that the caller already has, or 0
  bool was_connected;     // the transport has kept an idle connection since the daemon's last reply
  const bson_t *cursor;   // {run, after} for the daemon's records of faults (fault_records.h), or NULL
  probe_transport *call;
  void *ctx;
};

struct probe_result {
  enum daemon_status state; // never one that only a launcher knows
  bool responds, isolated;
  // All are NULL unless the daemon responds, and a router has only `faults`. `own` can be an error, and `status` is the
  // same reply if it is not. `config` is NULL if the member has none, or if the caller already has its version.
  // If the member has the parameter `rollbacks`, `faults` also has `pendingWrites`, and its history as `rollbacks`.
  // It has `lowDiskSpace: true` if the status has that field, and `secondaryDelaySecs` if the member is delayed.
  // If the set has a majority commit point, it has `majorityPoint: {ageSeconds, waitsFor, historyExhausted}`. An age below
  // two seconds appears as 0, without the other fields.
  struct member_replies replies;
  const char *own_host;   // the host under which the member's configuration lists it, or NULL
  int64_t config_version; // of that configuration, or 0
};

// Sends an admin command, and returns the reply even if it is an error. If no reply arrives, returns NULL and sets
// *failure to DAEMON_UNREACHABLE or DAEMON_UNRESPONSIVE.
const bson_t *probe_send(struct operation *op, const struct probe_target *t, const bson_t *body,
                         enum daemon_status *failure);
// Sends _shardletFaults. To a member, also sends replSetGetStatus and, if necessary, replSetGetConfig.
struct probe_result probe_daemon(struct operation *op, const struct probe_target *t);

#endif
