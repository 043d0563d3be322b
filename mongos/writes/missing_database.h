// A retryable update or delete on a database that does not exist. It matches nothing, but it may be the retry of a write
// that was executed before the database was dropped. Every shard then has its record (shardd/ddl/retry_records.h).
#ifndef SHARDLET_MONGOS_MISSING_DATABASE_H
#define SHARDLET_MONGOS_MISSING_DATABASE_H

#include "mongos/router.h"

// Fails with NamespaceNotFound if the request is such a retry. If no shard answers, it is taken for a first attempt.
// May yield.
bool missing_database_check_retry(struct request *r, const char *db, struct error *err);

#endif
