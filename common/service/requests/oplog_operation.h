// Translates the operations of applyOps into ordinary commands. Access control checks these commands and a member runs
// them, so applyOps can do nothing that its user cannot do directly. No function here yields.
#ifndef SHARDLET_SERVICE_OPLOG_OPERATION_H
#define SHARDLET_SERVICE_OPLOG_OPERATION_H

#include "common/service/requests/command.h"

// A member adds this field to the update, convertToCapped and renameCollection commands that it runs for applyOps. They
// then delete nothing from a capped collection, because the oplog has those deletions, and they can rename a time series
// collection, as $out does. A pipeline update can then replace an _id by one that its collation makes equal.
#define REPLAY_FIELD "$_replay"

// The create command of an entry with `ui` has that UUID in this field. A member ignores it in a client's command.
#define GIVEN_UUID_FIELD "$_givenUUID"

enum oplog_action {
  OPLOG_NOTHING,
  OPLOG_INSERT, // replaces the document if it exists
  OPLOG_UPDATE,
  OPLOG_DELETE,
  OPLOG_COMMAND,
  OPLOG_VIEW, // a command that stands for a write to system.views
};

struct oplog_operation {
  enum oplog_action action;
  size_t position; // in the request's array; the operations of a nested applyOps share one
  const char *db, *ns;
  const bson_t *entry;   // as sent
  const bson_t *command; // to run on `db`; NULL for OPLOG_NOTHING
  bson_value_t id;       // of the document that is written
  const bson_t *diff;    // of an update, or NULL. `command` then only shows the privileges that the update needs.
  bool upsert;
};

struct oplog_operations {
  struct oplog_operation *items;
  size_t n, cap;
};

// Parses the body of an applyOps command. Entries with op "n" are left out. The result is allocated from `a` and points
// into `body`.
[[nodiscard]] bool oplog_operations_parse(struct arena *a, const bson_t *body, struct oplog_operations *out,
                                          struct error *err);
// Returns the update command that stores `after` as the operation's document. If `before` is not NULL, the command matches
// only a document that still equals it.
const bson_t *oplog_operation_replacement(struct arena *a, const bson_t *body, const struct oplog_operation *o,
                                          const bson_t *before, const bson_t *after);

#endif
