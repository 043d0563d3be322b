// The waits of internal requests for a frozen member, with realisticFailures.
//
// MongoDB's daemons send their requests without a network timeout. If a monitor gives up on a member, it closes only the
// idle connections. A request that has reached the member therefore waits until the member resumes or exits, even if
// another member has become primary. This applies to a client's request on a router (remote_command.for_client), and to
// the calls of an operation that is marked with COORDINATED_WORK(). Other background work continues with the new primary.
//
// The timeout of a marked call still applies to a member that answers probes.
#ifndef SHARDLET_NET_REMOTE_FROZEN_H
#define SHARDLET_NET_REMOTE_FROZEN_H

#include <string.h>

#include "common/net/loop/coordinated_work.h"
#include "common/net/remote/realistic.h"
#include "common/net/remote/remote.h"

struct replica_set;

enum { CONFIG_COMMAND_TIMEOUT_MS = 30000 }; // MongoDB's limit for a read that has reached a config server

// Returns true if the call belongs to coordinated work and must wait for a frozen member. Does not yield.
// Requests for the config database are exempt, because other operations share the refreshes of the catalog.
static inline bool frozen_call_waits(struct operation *op, const struct remote_command *cmd) {
  return realistic_failures && !cmd->probe && operation_work(op) && strcmp(cmd->db, "config") != 0;
}

// Waits while the host is frozen, if the operation is marked and realisticFailures is set. `host` may be NULL. Fails only
// if the operation ends.
//
// Call it with the config primary before work that reads the catalog and then changes it. MongoDB reads the catalog from
// any member, so its change reaches the frozen primary. Here the read would wait for the election, and the change would
// then reach the successor.
[[nodiscard]] bool frozen_await(struct operation *op, struct remotes *r, const char *host, struct error *err);

// Waits for at most CONFIG_COMMAND_TIMEOUT_MS while a config secondary is frozen and the monitor still trusts it. If
// `with_primary` is set, it also waits for the primary, without that limit. The other conditions are those of frozen_await().
//
// Call it before a DDL command or a migration. On MongoDB, these read the catalog many times, each time from a random member,
// so they almost always meet the frozen one.
[[nodiscard]] bool frozen_await_config(struct operation *op, struct remotes *r, const struct replica_set *config,
                                       bool with_primary, struct error *err);

// Mark the time in which a DDL command needs a shard's primary. `shard` must stay valid until the end. A failed wait is
// reported for two more seconds, so that the pause before the next attempt does not look like its end. Only the main
// thread may call these functions, and they do not yield.
void shard_wait_begin(struct operation *op, const char *shard);
void shard_wait_end(struct operation *op, bool has_failed);

// Appends the array `frozenWaits` with {operation, ns, host} for each coordinated work that waits for a host whose probes
// are failing. Also appends `shardWaits` with {operation, ns, shard} for each DDL command that is calling a shard, even a
// healthy one. `ns` can be missing. Omits an empty array. Does not yield.
void frozen_waits_append(struct loop *l, bson_t *reply);

#endif
