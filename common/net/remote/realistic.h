// The parameter realisticFailures, with which a client sees a failure as it does on MongoDB. It changes only at the start.
//
// It changes only waits and errors. The rules for commits and stored data stay the same, and the cluster still recovers
// from every fault by itself. These are all its effects:
//
// - If failoverTimeMillis is 0, a failover takes the set's electionTimeoutMillis, which is then 10 s by default.
// - A member with a higher priority waits for the duration of a failover before it takes over, and as long again for each
//   member whose priority is higher still.
// - A frozen member receives requests for 20 s after its last reply, but a primary only until it is replaced. A client's
//   request that has reached a frozen member waits until that member resumes or exits, or until the request's limit ends.
// - DDL commands, migrations, two-phase commits and other changes of the catalog wait for a frozen member in the same
//   way (frozen.h). A two-phase commit waits only until the end of the transaction's lifetime. A frozen config secondary
//   delays DDL commands and migrations for at most 30 s.
// - The commit of an aborted transaction with several shards fails only after they have confirmed the abort.
// - An application's write continues after a disconnect (common/net/server/disconnects.h).
// - A search for a member lasts 15 s, or failoverTimeMillis plus 5 s if that is longer. Requests that wait for the same
//   refresh of the routing table or of the list of shards share its failure.
// - A client gets error 133 after a failed search, even if an earlier attempt may have run. In a transaction, that error
//   has no label, and it comes after a second search unless a two-phase commit has started.
// - A router retries a shard's retryable errors itself. It then returns the shard's code without RetryableWriteError.
//   An error "not primary" from failCommand does not make it wait for a new primary.
// - A router does not repeat a createIndexes that may have run. It repeats a DDL command for which the primary shard
//   cannot reach another replica set, as long as a config server answers.
// - A DDL command starts only after a majority of each other participant has applied a no-op. All shards participate in a
//   drop, even of an unsharded collection. Index commands and collMod are exempt. A DDL command that a daemon starts, for
//   example for a shard key rule, waits neither for these majorities nor for a frozen member.
// - The coordinator of a two-phase commit first confirms its own majority. It repeats an unanswered prepare until the
//   transaction expires, and its client waits until all participants have the decision.
// - A donor looks for the recipient's primary before it starts. If that member dies during the copy, the donor returns a
//   network error, so a client's migration is repeated.
// - A migration blocks writes only after a majority of its recipient has applied the copy, and it fails if that takes 60 s.
// - A step-down fails a client's running write, even if a router has forwarded it. The router reports HostUnreachable.
// - SIGTERM and the command shutdown begin quiesce mode (common/service/quiesce_mode.h). A member that has received SIGTERM
//   casts no vote.
// - A client's requests to the shards wait and fail while no config server can renew the router's list of shards
//   (mongos/routing/shard_list.h).
// - A change stream that loses a member returns a resumable error, instead of reopening its cursor.
// - A router holds a client's change event until every shard has logged something later by itself.
//
// - A client's majority write waits until a majority has applied it. This includes the implicit default write concern,
//   commits of transactions, and DDL commands. A DDL command that changes nothing waits for the earlier writes.
// - A replica set has a majority commit point, at which majority reads stop (common/repl/writes/majority_point.h).
// - A client's index build waits for all voting members that store data, unless it has a commitQuorum.
// - A client's transaction conflicts with a client's change of the catalog, and a DDL command waits for the transactions
//   that have used its collection (common/node/transactions/catalog_conflicts.h).
// - The command `create` and a transaction need 20 ms to create a collection.
#ifndef SHARDLET_NET_REMOTE_REALISTIC_H
#define SHARDLET_NET_REMOTE_REALISTIC_H

#include <stdint.h>

extern bool realistic_failures;

// The durations that depend on the mode.
struct mode_durations {
  int64_t failover_ms;      // the default of failoverTimeMillis
  int64_t search_margin_ms; // how much longer than a failover a search for a member lasts
  // How long a member that does not reply keeps its role. MongoDB's monitor awaits a hello for 10 seconds, and it
  // allows 10 more seconds for the reply.
  int64_t silence_ms;
  int64_t longest_quiesce_ms; // the longest quiesce period of a member before its shutdown
  // The time to create a collection. MongoDB needs about 10 ms on one member, and 30 ms through a router.
  int64_t creation_ms;
};
const struct mode_durations *mode_durations(void);

// Marks an error 133 if an earlier attempt may have run. See replica_set_outcome_is_unknown().
#define OUTCOME_UNKNOWN_FIELD "outcomeUnknown"

#endif
