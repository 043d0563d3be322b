#include "common/service/parameters/ignored_parameters.h"

#include <fnmatch.h>
#include <stddef.h>

static bool matches(const char *const *patterns, const char *name) {
  while (*patterns && fnmatch(*patterns, name, 0) != 0) patterns++;
  return *patterns != NULL;
}

bool parameter_is_ignored(const char *name) {
  static const char *const patterns[] = {"diagnosticDataCollection*",
                                         "wiredTiger*",
                                         "tcmalloc*",
                                         "ShardingTaskExecutorPool*",
                                         "flowControl*",
                                         "storageEngineConcurren*",
                                         "enableFlowControl",
                                         "taskExecutorPoolSize",
                                         "connPoolMax*",
                                         "writePeriodicNoops", // members implement this and the next one
                                         "periodicNoopIntervalSecs",
                                         "enableElectionHandoff",
                                         "maxTransactionLockRequestTimeoutMillis", // members implement it
                                         "maxIndexBuildMemoryUsageMegabytes",
                                         "maxNumActiveUserIndexBuilds",
                                         "indexBuildMinAvailableDiskSpaceMB",
                                         "internalQueryFrameworkControl",
                                         "internalQueryCache*",
                                         "planCacheSize",
                                         "replWriterThreadCount",
                                         "replWriterMinThreadCount",
                                         "replBatchLimit*",
                                         "oplogFetcher*",
                                         "initialSync*",
                                         "numInitialSyncAttempts",
                                         "allowMultipleArbiters", // a second arbiter has its own error
                                         "mirrorReads",
                                         "journalCommitInterval",
                                         "syncdelay",
                                         "quiet",
                                         "traceExceptions",
                                         "maxLogSizeKB",
                                         "tcpFastOpen*",
                                         "watchdogPeriodSeconds",
                                         "shutdownTimeoutMillisForSignaledShutdown",
                                         "loadRoutingTableOnStartup",
                                         "warmMinConnectionsInShardingTaskExecutorPoolOnStartup*",
                                         "migrateCloneInsertionBatch*",
                                         "chunkMigrationConcurrency",
                                         "chunkDefragmentationThrottlingMS",
                                         "autoMergerThrottlingMS",
                                         "disableLogicalSessionCacheRefresh",
                                         "honorSystemUmask",
                                         "enableIndexBuildCommitQuorum",
                                         "backtraceLogFile",
                                         NULL};
  return matches(patterns, name);
}

bool parameter_belongs_to_one_role(const char *name) {
  static const char *const patterns[] = {"orphanCleanupDelaySecs",
                                         "receiveChunkWaitForRangeDeleterTimeoutMS",
                                         "rangeDeleterBatch*",
                                         "maxCatchUpPercentageBeforeBlockingWrites",
                                         "minSnapshotHistoryWindowInSeconds",
                                         "reshardingMinimumOperationDurationMillis",
                                         "balancerMigrationsThrottlingMs",
                                         "autoMergerIntervalSecs",
                                         "transactionLifetimeLimitSeconds",
                                         "ttlMonitorEnabled",
                                         "ttlMonitorSleepSecs",
                                         "loadBalancerPort",
                                         NULL};
  return matches(patterns, name);
}
