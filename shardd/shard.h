// The state that shardd adds to a replica set member.
//
// Until addShard gives it a shard identity, this state is unused and shardd is a plain replica set member. Only the
// event loop's thread accesses it.
#ifndef SHARDLET_SHARDD_SHARD_H
#define SHARDLET_SHARDD_SHARD_H

#include "common/node/local.h"
#include "common/node/node.h"
#include "common/sharding/catalog_client.h"

struct metadata;
struct range_deleter;
struct migrations;
struct ddl_jobs;
struct ddl_locks;
struct change_log;
struct file_merger;

// The counters of serverStatus.shardingStatistics, in the order of that section.
struct shard_counters {
  int64_t stale_config_errors;
  int64_t donor_started, donor_committed, donor_aborted;
  int64_t donor_total_ms, donor_clone_ms;
  int64_t critical_section_commit_ms, critical_section_ms, recipient_critical_section_ms;
  int64_t docs_cloned_on_recipient, bytes_cloned_on_recipient;
  int64_t docs_caught_up_on_recipient, bytes_caught_up_on_recipient;
  int64_t docs_cloned_on_donor, bytes_cloned_on_donor;
  int64_t recipient_started;
  int64_t docs_deleted_by_range_deleter, bytes_deleted_by_range_deleter;
  int64_t donor_aborted_by_index_operation;
  int64_t unfinished_migrations; // found by the last step-up
  int64_t refresh_wait_us, incremental_refreshes, full_refreshes, failed_refreshes;
  int64_t active_incremental_refreshes, active_full_refreshes;
  int64_t reshard_started, reshard_succeeded, reshard_failed, reshard_canceled; // as the coordinator
  int64_t two_phase_started, two_phase_committed, two_phase_aborted;            // as the coordinator
};

struct shard_parameters {
  int64_t orphan_cleanup_delay_secs;
  int64_t receive_wait_for_range_deleter_ms;
  int64_t range_deleter_batch_size, range_deleter_batch_delay_ms;
  int64_t max_catch_up_percentage;
  // Not in MongoDB; an interval of 0 disables merging.
  int64_t range_file_merge_target_mb, range_file_merge_interval_secs;
};

struct shard {
  struct loop *loop;
  struct node node;
  bool started; // node_start() has returned, and the fields below are initialized
  bool stopping;
  struct event changed; // signalled when `started`, the identity, the role, `recovered_term` or `background` changes
  struct background *background; // background.h
  int64_t recovered_term;        // the term whose recovery of migrations, DDL and staged files has finished; -1 = none

  char *name; // the shard's name; NULL until it has an identity
  bson_oid_t cluster_id;
  char *config_string;
  struct replica_set *config;
  struct shard_registry *shards;

  struct metadata *metadata;
  struct range_deleter *deleter;
  struct migrations *migrations;
  struct ddl_locks *ddl_locks;
  struct ddl_jobs *ddl_jobs;
  const struct ddl_kind *ddl_kinds; // ddl/ddl_coordinator.h
  struct lead *leads;               // reshard/coordinator.h
  struct parts *parts;              // reshard/part.h
  struct change_log *change_log;
  struct file_merger *file_merger;
  struct auto_split *auto_split;
  struct mutex cache_writing; // serializes the writes to config.cache.*
  struct shard_counters counters;
  struct shard_parameters parameters;
};

// Returns true if this node belongs to a cluster.
static inline bool shard_enabled(const struct shard *sh) {
  return sh->name != NULL;
}
// Fails with ShardingStateNotInitialized (203) unless this node belongs to a cluster.
[[nodiscard]] bool shard_require_identity(const struct shard *sh, struct error *err);

// Returns the shard that serves the request.
struct shard *shard_of(const struct request *r);

// Waits until this member is primary and has recovered the work of earlier primaries (migration/migration_recovery.h).
[[nodiscard]] bool shard_wait_recovered(struct operation *op, struct shard *sh, struct error *err);

// The command tables of shardd.
extern const struct command shardd_admin_commands[];
extern const struct command shardd_split_commands[];
extern const struct command shardd_merge_commands[];
extern const struct command shardd_donor_commands[];
extern const struct command shardd_recipient_commands[];
extern const struct command shardd_create_commands[];
extern const struct command shardd_definition_commands[];
extern const struct command shardd_range_use_commands[];
extern const struct command shardd_drop_commands[];
extern const struct command shardd_rename_commands[];
extern const struct command shardd_participant_commands[];
extern const struct command shardd_move_collection_commands[];
extern const struct command shardd_move_primary_commands[];
extern const struct command shardd_reshard_commands[];
extern const struct command shardd_reshard_part_commands[];
extern const struct command shardd_balancing_commands[];

#endif
