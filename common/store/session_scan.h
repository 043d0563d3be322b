// Selects records of retryable writes for other shards. A scan lives in an arena and needs no cleanup. It can miss a
// record that is written after its creation, so the caller must track or prevent such writes. No function here yields.
#ifndef SHARDLET_STORE_SESSION_SCAN_H
#define SHARDLET_STORE_SESSION_SCAN_H

#include "common/store/store.h"

struct session_scan;

// Selects the records of statements that wrote in [min, max) of the collection. An empty `max` is no limit. The keys must
// outlive the scan. The records of earlier collections with the same name need a scan by name with `except`.
// Every other recent session gets a marker (session_names.h) for its previous transaction number, so that the recipient
// rejects a delayed attempt of an earlier write. Such a marker has the field `marker`, and it belongs to no collection.
struct session_scan *session_scan_range(struct arena *a, struct store *s, const struct collection *c, struct key min,
                                        struct key max);
// Makes a scan of a range omit the records that were last stored for this successor of the collection.
void session_scan_omit(struct session_scan *x, const uint8_t successor[16]);

struct name_selection {
  // A namespace, or a database for those of its namespaces that have no collection in this store. The empty name stands
  // for all databases.
  const char *name;
  // If it is not NULL, the scan omits the sessions that have a record of the collection with this UUID.
  const uint8_t *except;
  // The scan omits records that were delivered to all of these. A string must never stand for another replica set's data
  // later, and it must outlive the scan. Without recipients, the scan omits nothing.
  const char **recipients;
  size_t n_recipients;
};
// Returns false if a scan of this name would certainly be empty.
bool store_sessions_have_name(struct store *s, const char *name);
// Selects records by name, without their shard keys. A marker (session_names.h) takes the place of a very large record,
// and of all records of a write with many statements.
struct session_scan *session_scan_names(struct arena *a, struct store *s, const struct name_selection *selection);
// Notes that the recipients have durably stored all records of a finished scan by name. This is kept only in memory, so
// a restarted member or another member selects the records once more.
void session_scan_delivered(struct session_scan *x);

// Examines a limited number of records, and appends documents with the arguments for change_session() to `array`.
// Returns false if the scan is finished.
bool session_scan_next(struct session_scan *x, bson_t *array);

#endif
