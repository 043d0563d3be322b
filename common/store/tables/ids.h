// ids.sqlite, whose table ids(key, file, rid) locates a document by its encoded _id. A collection needs it if the _id
// does not determine the shard key. No function here yields.
//
// A row is valid if its file is active and contains that record id. Any other row is stale. A range deletion removes
// the rows with their documents if that is cheap, and a background purge removes the rows of dropped files. Record ids
// and file ids are never reused, so a stale row never becomes valid.
#ifndef SHARDLET_STORE_IDS_H
#define SHARDLET_STORE_IDS_H

#include "common/store/files/db.h"

enum ids_cursor_kind { IDS_FORWARD, IDS_BACKWARD, IDS_FIND, IDS_CURSOR_KINDS };

struct ids {
  struct db db;
  int64_t entries, key_bytes;
  bool changed;
  double dirty_pages;
  struct buf highest; // no key is above it, if highest_known is set
  bool highest_known;
  sqlite3_stmt *insert, *erase;
  sqlite3_stmt *idle[IDS_CURSOR_KINDS];
};

void ids_init(struct ids *i, char *path); // Takes ownership of `path`.
[[nodiscard]] bool ids_open(struct ids *i, bool create, struct error *err);

// These require a write transaction. Adding an existing row or erasing a missing one has no effect.
void ids_put(struct ids *i, struct key key, uint32_t file, int64_t rid);
void ids_erase(struct ids *i, struct key key, uint32_t file, int64_t rid);

// Returns false if the key is certainly absent. This usually avoids a lookup, because _id values tend to increase.
bool ids_may_have(struct ids *i, struct key key);

// Returns a statement whose columns are (key, file, rid). IDS_FORWARD selects the rows after (?1, ?2, ?3) with a key
// below ?4. IDS_BACKWARD selects the rows before them with a key of at least ?4. IDS_FIND selects the rows with the key
// ?1.
sqlite3_stmt *ids_cursor(struct ids *i, enum ids_cursor_kind kind);
void ids_cursor_back(struct ids *i, enum ids_cursor_kind kind, sqlite3_stmt *s);

#endif
