// The namespace that a statement of a retryable write has named. A retry names it again, even if the collection has been
// dropped or renamed since. The namespace is stored in the record's reply, so it migrates with the record.
// No function here yields.
#ifndef SHARDLET_STORE_SESSION_NAMES_H
#define SHARDLET_STORE_SESSION_NAMES_H

#include "common/store/store.h"

// Works like store_sessions_for_range(), but selects by name and omits the shard keys. If `name` is a namespace, it
// selects the records of that namespace. If `name` is a database, it selects the records of the database's namespaces
// that have no collection in this store. The empty name stands for all databases.
bool store_sessions_for_name(struct store *s, const char *name, struct session_place *at, bson_t *array);

// Returns the record with the namespace in its reply. A record that was read from a log entry may not have one yet.
const bson_t *session_record_with_name(struct arena *a, const bson_t *record, const char *ns);

#endif
