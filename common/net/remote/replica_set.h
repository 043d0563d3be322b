// Monitors a replica set from outside, as a driver does. It tracks which member is primary, which members are alive,
// and their round-trip times.
#ifndef SHARDLET_NET_REPLICA_SET_H
#define SHARDLET_NET_REPLICA_SET_H

#include "common/base/map.h"
#include "common/net/remote/read_preference.h"
#include "common/net/remote/remote.h"

struct replica_set;

// Starts to monitor the set in `connection_string`, which has the form "sh1/host:port,host:port". The hosts are only
// seeds, and the primary's reply determines the members. Each member gets a hello every 10 s, or many each second while
// an operation waits for a suitable member.
[[nodiscard]] struct replica_set *replica_set_watch(struct loop *l, struct remotes *r, const char *connection_string,
                                                    struct error *err);
// Adds the hosts of this string as seeds of the same set, because they may have replaced all known members unnoticed.
[[nodiscard]] bool replica_set_seed(struct replica_set *s, const char *connection_string, struct error *err);
void replica_set_unwatch(struct replica_set *s); // Stops the monitor. No operation may be using it, or use it later.
// Returns the monitor of a shard from `sets`, a map by shard name. If the shard's connection string or topologyTime has
// changed, the monitor forgets its elections and its unlisted hosts, because they may belong to another set. If it watches
// none of the listed hosts, a new monitor takes over. Each monitor runs until replica_sets_free(), so an operation may
// keep it while it waits.
[[nodiscard]] struct replica_set *replica_sets_get(struct map *sets, struct loop *l, struct remotes *r,
                                                   const char *shard, const char *connection_string,
                                                   uint64_t topology_time, struct error *err);
// Makes a shard's monitor watch the hosts of its connection string again, if it has that string and no primary. The set
// may have left these hosts and returned to them. Call it only with a string that was just read from config.shards,
// because the hosts of an outdated string may belong to another cluster.
void replica_sets_reseed(struct map *sets, const char *shard, const char *connection_string);
void replica_sets_free(struct map *sets); // NULL is allowed
const char *replica_set_name(const struct replica_set *s);
// Returns "sh1/h1:p1,h2:p2" as the set reports it, or the given connection string until the set has replied.
const char *replica_set_string(const struct replica_set *s);
const char *replica_set_primary(const struct replica_set *s); // NULL = unknown now
// Returns true if a primary or a secondary has replied to its last hello. If none has, it waits while some members have
// never been queried. Also returns false if the operation is interrupted.
bool replica_set_answers(struct operation *op, struct replica_set *s);
// Returns a suffix for an error message if the set has lost its data or an address leads to another cluster, and "" otherwise.
const char *replica_set_cause(struct arena *a, const struct replica_set *s);
// Makes a process without a cluster id take the id of this set, now or as soon as the set reports it (cluster_id.h).
void replica_set_adopt_cluster(struct replica_set *s);
[[nodiscard]] bool replica_set_parse(struct arena *a, const char *connection_string, const char **name,
                                     const char ***hosts, size_t *n, struct error *err);

// Selects a member. Waits for a suitable one for replica_set_search_ms(), or until the operation's deadline.
// Fails with FailedToSatisfyReadPreference (133) if there is none. `preference` is the $readPreference document, or NULL
// for the primary. *host stays valid for the operation.
// If another set has taken the set's place, the search ends early. If that set has no cluster id, a router's search for
// a shard fails with ShardingStateNotInitialized (203), as on MongoDB.
[[nodiscard]] bool replica_set_select(struct operation *op, struct replica_set *s, enum read_mode mode,
                                      const bson_t *preference, const char **host, struct error *err);
// Allows replica_set_select_fallback() to choose a secondary. The owner of the set must tolerate stale data.
void replica_set_allow_fallback(struct replica_set *s);
// Sets *secondary to a secondary's address if fallback is allowed and the set has had no primary for longer than an
// election takes, and to NULL otherwise. If fallback is allowed, waits as replica_set_select() does until there is a
// primary or such a secondary.
[[nodiscard]] bool replica_set_select_fallback(struct operation *op, struct replica_set *s, const char **secondary,
                                               struct error *err);
// Reports a failed call to the monitor. After a "not primary" error or a network error, the monitor checks again at
// once.
void replica_set_report(struct replica_set *s, const char *host, const struct error *err);

// Selects a member and runs remote_call() on it. If the command is `idempotent`, a network error is retried three times
// on the next primary, and a "not primary" error is retried for ten seconds. Otherwise the call is retried only if the
// command has certainly not run.
[[nodiscard]] bool replica_set_call(struct operation *op, struct replica_set *s, enum read_mode mode,
                                    const bson_t *preference, bool idempotent, const struct remote_command *cmd,
                                    const bson_t **reply, const char **host, struct error *err);
// Returns true if replica_set_call() has failed with error 133 although the command may have run. That happens only
// with for_client. Otherwise, error 133 means that the command has not run.
bool replica_set_outcome_is_unknown(const struct error *err);
// remote_call() on one member, without retries. A failure is reported to the monitor.
[[nodiscard]] bool replica_set_call_host(struct operation *op, struct replica_set *s, const char *host,
                                         const struct remote_command *cmd, const bson_t **reply, struct error *err);
// Runs replica_set_call() on the primary, which is how daemons usually call each other. If `timeout_ms` is 0, only the
// operation's deadline applies. `reply` may be NULL.
[[nodiscard]] bool replica_set_call_primary(struct operation *op, struct replica_set *s, const char *db,
                                            const bson_t *body, int64_t timeout_ms, bool idempotent,
                                            const bson_t **reply, struct error *err);

#endif
