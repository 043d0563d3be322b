// The namespace that a statement of a retryable write has named. A retry names it again, even if the collection has been
// dropped or renamed since. The namespace is stored in the record's reply, so it migrates with the record.
// No function here yields.
#ifndef SHARDLET_STORE_SESSION_NAMES_H
#define SHARDLET_STORE_SESSION_NAMES_H

#include "common/store/store.h"

// Returns true if the statement has a record, and the record belongs to the collection with this UUID.
bool store_session_wrote_to(struct store *s, const uint8_t lsid[16], int64_t txn_number, int32_t stmt_id,
                            const uint8_t collection[16]);
// Returns true if the last recorded statement of the session's latest transaction number belongs to this collection.
bool store_session_ends_in(struct store *s, const uint8_t lsid[16], const uint8_t collection[16]);

// Returns the record with the namespace in its reply. A record that was read from a log entry may not have one yet.
const bson_t *session_record_with_name(struct arena *a, const bson_t *record, const char *ns);

// A marker is a small record that stands for records which were not copied. It says that statements of a session's
// transaction number may have run on a namespace, and that their results are unknown here. It migrates as they would.
const bson_t *session_record_marker(struct arena *a, const bson_t *record); // Returns the marker for this record.
// Appends the fields of the marker for a record with this stored reply to `out`.
void session_make_marker(const uint8_t lsid[16], int64_t txn, const bson_t *reply, bson_t *out);
bool store_session_has_marker(struct store *s, const uint8_t lsid[16], int64_t txn_number, const char *ns);

#endif
