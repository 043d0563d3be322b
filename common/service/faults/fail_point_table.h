// The table of all fail points. It generates `enum fail_point` (fail_points.h), so a misspelt name does not compile.
// tests/tools/launcher/fail-points.mjs generates the manual's list from it, through listFailPoints.
#ifndef SHARDLET_SERVICE_FAIL_POINT_TABLE_H
#define SHARDLET_SERVICE_FAIL_POINT_TABLE_H

// Each row is X(name, alias or NULL, roles, group, description). The numbered steps must stay consecutive.
// clang-format off
#define FAIL_POINT_TABLE(X) \
  X(failCommand, NULL, ON_ALL, "Commands", \
    "Fails, blocks or disconnects the commands that `data.failCommands` lists.") \
  X(failGetMoreAfterCursorCheckout, NULL, ON_ALL, "Commands", \
    "Fails `getMore` with `data.errorCode`, and adds the error labels of a change stream.") \
  X(onPrimaryTransactionalWrite, NULL, ON_ALL, "Commands", \
    "Closes the connection of a retryable write after the write was applied.") \
  X(hangBeforeVersionCheckOfWrite, NULL, ON_SHARD, "Commands", \
    "Pauses a routed write before the shard checks its shard version.") \
  X(hangAfterVersionCheckOfWrite, NULL, ON_SHARD, "Commands", \
    "Pauses a routed write after the shard has accepted its shard version.") \
  X(moveChunkHangAtStep1, NULL, ON_SHARD, "Migration donor", \
    "Pauses after the donor has accepted the request.") \
  X(moveChunkHangAtStep2, NULL, ON_SHARD, "Migration donor", \
    "Pauses after the donor has checked the range, before it contacts the recipient.") \
  X(moveChunkHangAtStep3, NULL, ON_SHARD, "Migration donor", \
    "Pauses after the recipient has started to clone the range.") \
  X(moveChunkHangAtStep4, NULL, ON_SHARD, "Migration donor", \
    "Pauses after the recipient has caught up, before the critical section.") \
  X(moveChunkHangAtStep5, NULL, ON_SHARD, "Migration donor", \
    "Pauses in the critical section, before the commit on the config servers. Writes are blocked.") \
  X(moveChunkHangAtStep6, NULL, ON_SHARD, "Migration donor", \
    "Pauses after the migration has committed and the critical section has ended.") \
  X(hangBeforeLeavingCriticalSection, NULL, ON_SHARD, "Migration donor", \
    "Pauses after the commit on the config servers. Reads and writes are still blocked.") \
  X(migrationCommitNetworkError, NULL, ON_SHARD, "Migration donor", \
    "Discards the reply to the commit, so that the donor must read the outcome from the config servers.") \
  X(migrateThreadHangAtStep1, NULL, ON_SHARD, "Migration recipient", \
    "Pauses after earlier orphans of the range have been deleted.") \
  X(migrateThreadHangAtStep2, NULL, ON_SHARD, "Migration recipient", \
    "Pauses after the recipient has created the collection and its indexes.") \
  X(migrateThreadHangAtStep3, NULL, ON_SHARD, "Migration recipient", \
    "Pauses before the recipient clones the documents.") \
  X(migrateThreadHangAtStep4, NULL, ON_SHARD, "Migration recipient", \
    "Pauses after the recipient has cloned the documents.") \
  X(migrateThreadHangAtStep5, NULL, ON_SHARD, "Migration recipient", \
    "Pauses after the recipient has applied the changes that were made during the clone.") \
  X(migrateThreadHangAtStep6, NULL, ON_SHARD, "Migration recipient", \
    "Pauses after the donor has asked the recipient to commit. Writes are blocked.") \
  X(migrateThreadHangAtStep7, NULL, ON_SHARD, "Migration recipient", \
    "Pauses after the recipient has taken over the range, before it waits for the donor's decision.") \
  X(corruptCopiedDocument, NULL, ON_SHARD, "Migration recipient", \
    "Alters a document that a migration or a resharding delivers, or discards it if the data has `lose: true`. " \
    "The comparison before the commit then fails.") \
  X(suspendRangeDeletion, NULL, ON_SHARD, "Range deletion and range files", \
    "Pauses the range deleter before it starts a task, so that orphans remain.") \
  X(hangBeforeDoingDeletion, NULL, ON_SHARD, "Range deletion and range files", \
    "Pauses after a task has been marked as processing, before it deletes any document.") \
  X(hangAfterDoingDeletion, NULL, ON_SHARD, "Range deletion and range files", \
    "Pauses after the orphans of a range have been deleted.") \
  X(suspendRangeFileMerge, NULL, ON_SHARD, "Range deletion and range files", \
    "Pauses the background job that merges small range files.") \
  X(hangRangeFileMergeBeforeCopy, NULL, ON_SHARD, "Range deletion and range files", \
    "Pauses a merge of range files before it copies the documents.") \
  X(hangRangeFileMergeAfterCopy, NULL, ON_SHARD, "Range deletion and range files", \
    "Pauses a merge of range files after it has copied the documents.") \
  X(hangDuringValidationScan, NULL, ON_SHARD, "Range deletion and range files", \
    "Pauses a `validate` without `full` after it has counted a document.") \
  X(hangBeforeWritingParticipantList, NULL, ON_SHARD, "Two-phase commit", \
    "Pauses the coordinator before the commit has any effect. shardlet stores no participant list.") \
  X(hangBeforeSendingPrepare, NULL, ON_SHARD, "Two-phase commit", \
    "Pauses the coordinator before it prepares the participants.") \
  X(hangBeforeWritingDecision, NULL, ON_SHARD, "Two-phase commit", \
    "Pauses the coordinator after all participants are prepared.") \
  X(hangBeforeSendingCommit, NULL, ON_SHARD, "Two-phase commit", \
    "Pauses the coordinator after it has stored the decision to commit.") \
  X(hangBeforeDeletingCoordinatorDoc, NULL, ON_SHARD, "Two-phase commit", \
    "Pauses the coordinator after it has sent the decision to the participants.") \
  X(reshardingPauseCoordinatorBeforeCloning, "reshardingPauseBeforeCloning", ON_SHARD, "Resharding", \
    "Pauses the coordinator after the recipients have created the new collection.") \
  X(reshardingPauseRecipientDuringCloning, NULL, ON_SHARD, "Resharding", \
    "Pauses a recipient before it stores a batch of documents.") \
  X(reshardingPauseCoordinatorBeforeBlockingWrites, "reshardingPauseBeforeBlockingWrites", ON_SHARD, "Resharding", \
    "Pauses the coordinator after the recipients have caught up.") \
  X(reshardingPauseCoordinatorBeforeDecisionPersisted, "reshardingPauseBeforeDecision", ON_SHARD, "Resharding", \
    "Pauses the coordinator in the critical section, before it stores its decision.") \
  X(reshardingPauseBeforeCommit, NULL, ON_SHARD, "Resharding", \
    "Pauses the coordinator after its decision, before the commit on the config servers.") \
  X(reshardingPauseBeforeSwap, NULL, ON_SHARD, "Resharding", \
    "Pauses the coordinator before the shards switch to the new collection.") \
  X(reshardingPauseCoordinatorBeforeCompletion, "reshardingPauseBeforeCompletion", ON_SHARD, "Resharding", \
    "Pauses the coordinator after the shards have switched, before it removes the old chunks.") \
  X(hangBeforeMovePrimaryCommit, NULL, ON_SHARD, "DDL", \
    "Pauses `movePrimary` before the commit on the config servers.") \
  X(hangBeforeChangeOfDefinition, NULL, ON_SHARD, "DDL", \
    "Pauses `createIndexes`, `dropIndexes` and `collMod` before this shard applies them.") \
  X(stopReplProducer, "rsSyncApplyStop", ON_SHARD | ON_CONFIG, "Replication", \
    "Stops a secondary from applying its log. It still stores new entries. " \
    "It counts towards a majority unless the primary has a majority commit point.")
// clang-format on

#endif
