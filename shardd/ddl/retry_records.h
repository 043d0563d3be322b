// Sends the records of retryable writes to the shards that take over a namespace without a migration.
//
// Invariant: a shard that serves a key of a namespace has the record of each statement that a retry could route to that
// key. This includes the statements on earlier collections with the same name. Migrations and resharding send these
// records before they copy documents. The other commands send them while the namespace is blocked:
//
//   drop, rename      Each shard sends the records of the affected names to the database's primary shard.
//   rename            If the collection is tracked, the primary shard then sends the target's records to all shards.
//   shardCollection   The owner sends the records to the other shards that get chunks.
//   movePrimary       The primary shard sends the records of the names without a collection to its successor.
//   dropDatabase      The primary shard sends the database's records to all shards, because any of them can be the next
//                     primary shard. For the same reason, addShard has one shard send such records to the new shard.
//                     If a shard is added meanwhile, the config server rejects the commit, and the records are sent again.
//                     If the drop commits during an addShard, that command has the records sent again.
//
// A member sends a record to a shard only once. That is safe because the recipient commits the record before it replies,
// and keeps it without a shard key for as long as a retry is valid.
//
// A session's next write removes the records of its earlier ones, although an attempt of an earlier write can still be
// in flight. Migrations and resharding therefore send a record or a marker for every recent session
// (session_scan_range()). The other commands send nothing for a session whose latest write on this shard named another
// namespace. A delayed attempt of that session can then run on the next collection with the name.
#ifndef SHARDLET_SHARDD_RETRY_RECORDS_H
#define SHARDLET_SHARDD_RETRY_RECORDS_H

#include "shardd/ddl/ddl_coordinator.h"

// Sends the records of a namespace or a database (session_scan_names()) to the listed shards other than this one.
// It contacts no shard if there are no new records. It is idempotent.
[[nodiscard]] bool retry_records_send(struct operation *op, struct shard *sh, const char *name,
                                      const struct shard_list *to, struct error *err);
[[nodiscard]] bool retry_records_send_to(struct operation *op, struct shard *sh, const char *name, const char *to,
                                         struct error *err);
// Sends the records of the earlier collections with this name, which a scan of a range of `collection` omits.
[[nodiscard]] bool retry_records_send_earlier(struct operation *op, struct shard *sh, const char *ns,
                                              const uint8_t collection[16], const struct shard_list *to,
                                              struct error *err);

extern const struct command shardd_retry_record_commands[];

#endif
