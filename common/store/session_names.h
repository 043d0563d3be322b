// The namespace that a statement of a retryable write has named. A retry names it again, even if the collection has been
// dropped or renamed since. The namespace is stored in the record's reply, so it migrates with the record.
// No function here yields.
#ifndef SHARDLET_STORE_SESSION_NAMES_H
#define SHARDLET_STORE_SESSION_NAMES_H

#include "common/store/store.h"

// Works like store_sessions_for_range(), but selects by name and omits the shard keys. If `name` is a namespace, it
// selects the records of that namespace. If `name` is a database, it selects the records of the database's namespaces
// that have no collection in this store. The empty name stands for all databases. A marker takes the place of
// a very large record, and of all records of a write with many statements.
bool store_sessions_for_name(struct store *s, const char *name, struct session_place *at, bson_t *array);

// Returns true if the statement has a record, and the record belongs to the collection with this UUID.
bool store_session_wrote_to(struct store *s, const uint8_t lsid[16], int64_t txn_number, int32_t stmt_id,
                            const uint8_t collection[16]);

// Returns the record with the namespace in its reply. A record that was read from a log entry may not have one yet.
const bson_t *session_record_with_name(struct arena *a, const bson_t *record, const char *ns);

// A marker is a small record that stands for records which were not copied. It says that some statements of a session's
// transaction number were executed on a namespace, and that their results are unknown here. It migrates as they would.
const bson_t *session_record_marker(struct arena *a, const bson_t *record); // Returns the marker for this record.
bool store_session_has_marker(struct store *s, const uint8_t lsid[16], int64_t txn_number, const char *ns);

#endif
