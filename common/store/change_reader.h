// Decodes the changes of a log entry. change.h specifies their stored form. No function here yields or allocates.
#ifndef SHARDLET_STORE_CHANGE_READER_H
#define SHARDLET_STORE_CHANGE_READER_H

#include "common/bson/key.h"
#include "common/bson/patch.h"
#include "common/store/change_kind.h"

// The event that a no-op reports. See change_tell() and change_announce().
enum change_event {
  CHANGE_EVENT_NONE,
  CHANGE_EVENT_DROP,
  CHANGE_EVENT_RENAME,
  CHANGE_EVENT_DROP_DATABASE,
  CHANGE_EVENT_CREATE_INDEXES,
  CHANGE_EVENT_DROP_INDEXES,
  CHANGE_EVENT_MODIFY,
  CHANGE_EVENT_CONVERT_TO_CAPPED,
  CHANGE_EVENT_START_INDEX_BUILD,
  CHANGE_EVENT_ABORT_INDEX_BUILD,
  CHANGE_EVENT_MIGRATE_LAST_CHUNK,
  CHANGE_EVENT_OTHER, // readers only pass its name on
};

// An embedded document or array. It is cheaper to clear than a bson_t.
struct change_doc {
  const uint8_t *data;
  size_t len;
};

// The fields of CHANGE_SESSION. The comments give their stored names.
struct change_session {
  const uint8_t *lsid;     // l: 16 bytes
  int64_t txn_number;      // t
  int32_t stmt_id;         // s: negative for a transaction
  struct change_doc reply; // r
  struct key shard_key;    // sk
};

// A decoded change. Its pointers are valid as long as the entry. The comments give the stored names of the fields.
// If a field is missing or has the wrong type, its member is zero, unless the comment says otherwise.
struct change {
  enum change_kind kind;      // k
  uint32_t file;              // f
  const char *kind_name;      // k, or "": only for messages
  uint8_t uuid[16];           // u
  const uint8_t *stored_uuid; // u, within the entry
  int64_t rid;                // r
  bson_value_t id;            // i, or the _id of `doc`
  struct change_session session;

  // Most changes of a bulk load lack the fields from here to `doc`, so the decoder clears them only after their use.
  bool of_move;                   // m
  bool replaces;                  // o of a put
  bool relocates;                 // q
  bool time_series;               // series
  bool view;                      // view
  bool periodic;                  // periodic
  int64_t position;               // z
  const char *ns;                 // ns
  const char *old_ns;             // from, or ""
  struct patch patch;             // p: if a put has a patch, `doc` is only an excerpt
  struct change_doc outline;      // w of a put
  struct change_doc document_key; // key
  struct change_doc before;       // b
  struct change_doc shard_key;    // sk: the pattern
  struct change_doc options;      // o of CHANGE_CREATE and CHANGE_OPTIONS
  struct change_doc indexes;      // x of CHANGE_CREATE
  struct change_doc index_spec;   // x of the other kinds
  struct change_doc merged_files; // from of CHANGE_MERGE
  struct change_doc orphans;      // orphans
  const uint8_t *drop_target;     // dropTarget: 16 bytes
  struct key min, max;            // min, max
  int64_t after_rid;              // a
  int64_t count;                  // n
  uint64_t left_at;               // left
  bool has_left_at;
  uint32_t index_id;              // id
  enum change_event event;        // e
  const char *event_name;         // e
  struct change_doc event_fields; // w of a no-op

  bson_t doc; // d, or an empty document
  bson_t raw; // the whole change: only for copies, sizes and messages
};

// Calls fn for each change of the entry, until fn returns false. The struct is valid only during the call.
void changes_each(const bson_t *entry, bool (*fn)(void *ctx, const struct change *c), void *ctx);

// Sets *view to the field's document. If the field is missing, sets it to an empty document and returns false.
bool change_doc_view(struct change_doc field, bson_t *view);

// Returns the namespace, or "" if the change has none.
static inline const char *change_ns(const struct change *c) {
  return c->ns ? c->ns : "";
}

#endif
