// An update, a delete or a findAndModify without an upsert, on a database that does not exist. It matches nothing.
#ifndef SHARDLET_MONGOS_MISSING_DATABASE_H
#define SHARDLET_MONGOS_MISSING_DATABASE_H

#include "mongos/router.h"

// Creates the database, but no collection, as such a write does on MongoDB. May yield.
[[nodiscard]] bool missing_database_create(struct request *r, const char *db, struct error *err);

// Fails with NamespaceNotFound if the request retries a write that was executed before the database was dropped. Every
// shard then has its record (shardd/ddl/retry_records.h). If no shard replies, the request counts as a first attempt.
// May yield.
[[nodiscard]] bool missing_database_check_retry(struct request *r, const char *db, struct error *err);

#endif
