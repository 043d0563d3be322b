// An index in memory of the sessions that have records of retryable writes. It lets a command find the records of a
// namespace or a collection without reading all others. It is internal to the store, and no function here yields.
//
// Invariant: a session is in the group of each namespace and each collection of its records. It can be in more groups.
#ifndef SHARDLET_STORE_SESSION_INDEX_H
#define SHARDLET_STORE_SESSION_INDEX_H

#include "common/base/map.h"
#include "common/store/store.h"

// Fields that the store adds to the reply of a record.
#define RECORD_TIME_FIELD "$time" // see session_time.h
#define RECORD_NAME_FIELD "$ns"   // see session_names.h

struct session {
  uint8_t lsid[16];
  int64_t txn, wall_ms;
  int32_t highest; // the highest statement id that has a record
  bool several;    // there may be more records than that one
  size_t written;  // at least the number of records
  struct group_member *memberships;
};

struct session_group {
  struct map *owner; // one of the maps of struct session_index
  struct group_member *newest;
  struct map *delivered; // recipient -> uint64_t, the stamp up to which it has the records; NULL if there is none
  size_t key_len;
  char key[]; // is followed by a zero byte
};

struct group_member {
  struct session *session;
  struct session_group *group;
  uint64_t stamp;                     // session_index_stamp() after the session's last record in this group
  struct group_member *older, *newer; // in the group
  struct group_member *next;          // of the session
};

struct session_index {
  struct map *by_lsid;       // struct session
  struct map *by_name;       // struct session_group
  struct map *by_collection; // struct session_group; a collection shares it with its successors (catalog/successor.h)
};

struct session_index *sessions_index(struct store *s); // is defined in sessions.c

void session_index_init(struct session_index *x);
void session_index_free(struct session_index *x);

struct session *session_index_add(struct session_index *x, const uint8_t lsid[16]); // The session must be new.
void session_index_remove(struct session_index *x, struct session *session);        // Frees the session.
// Notes a new record of the session. `ns` and `collection` may be NULL. If `session->written` is 0, the record is the
// first one of its transaction number, and the session leaves its other groups.
void session_index_note(struct session_index *x, struct session *session, const char *ns, const uint8_t *collection);

// Returns a number that grows with each noted record, even if the index is built again.
uint64_t session_index_stamp(void);
// Returns NULL if no session has a record of the collection.
struct session_group *session_index_collection(const struct session_index *x, const uint8_t collection[16]);
// Returns NULL if the session is not in the group.
struct group_member *session_membership(const struct session *session, const struct session_group *group);
bool session_has_one_name(const struct session_index *x, const struct session *session);

#endif
