// The shard version check of every read and write. It implements node_hooks (common/node/node.h) for shardd.
//
// A router sends its shard version with each request. The first matching row applies. After a wait or a refresh, the
// check starts again.
//
//   A critical section blocks this kind of request.          Wait for the end of the section.
//   The shard's metadata is unknown.                         Refresh it.
//   The generation and the major version are equal.          Accept the request.
//   The request's version may be newer than the shard's.     Refresh, at most once.
//   Otherwise                                                Reply StaleConfig with both versions.
//
// The critical section comes first, because the versions are still equal while a migration transfers its last changes.
// If a transaction continues with a missing collection whose metadata is unknown, it gets StaleConfig after the refresh.
// The version IGNORED matches every version. A read with the read concern `available` skips the whole check.
//
// Safety rules
// V1. A shard executes a routed request only if the request has the shard's generation and major version.
// V2. A critical section blocks a request even if its version is equal. The exception is a transaction that already holds
//     the namespace lock, because the section waits for it.
// V3. A write repeats both checks in the uninterrupted step in which it changes a document. A running multi-document
//     write checks only the critical section, because rule M9 (shardd/migration/migrations.h) keeps its ranges here.
// V4. A migration changes the major versions of both shards (configsvr/catalog/chunk_migration.c).
// V5. Only the primary shard accepts a request for an untracked collection, and only with the current database version.
// V6. A refresh that began before an invalidation does not make the metadata known (metadata.h).
// V7. A secondary discards its metadata when it applies its primary's record of a new placement.
// V8. A primary that steps down keeps only the metadata that matches its data. It discards an entry if a critical section
//     was blocking it, or if no majority has confirmed this primary since the entry was loaded. Rule V7 then applies.
// V9. After a shard's first migration, its primary reads by a routing table only if a majority has confirmed its role since
//     the table was loaded. A deposed primary could otherwise miss a range that has migrated to its successor.
#ifndef SHARDLET_SHARDD_VERSION_CHECK_H
#define SHARDLET_SHARDD_VERSION_CHECK_H

#include "shardd/metadata/metadata.h"

// Sets the hooks of the version check, such as enter, still, leave and may_create.
void version_check_hooks(struct shard *sh, struct node_hooks *hooks);

// Checks the request's databaseVersion, if it has one. Fails with StaleDbVersion. A member without a shard identity
// rejects every request that has a version. May yield.
[[nodiscard]] bool version_check_database(struct operation *op, struct shard *sh, const struct request *r,
                                          const char *db, struct error *err);

#endif
