// Changes of the catalog. Each change is evaluated in one uninterrupted step and written as one log entry. Only
// commit_run() may yield.
#ifndef SHARDLET_CONFIGSVR_COMMIT_H
#define SHARDLET_CONFIGSVR_COMMIT_H

#include "configsvr/config_server.h"

struct commit {
  struct config_server *cs;
  struct arena *arena;
  struct write *write;
  uint64_t now; // a cluster time that is later than all timestamps in the catalog
};

// Reads the applied state, checks the preconditions and adds the changes. It must not yield. It runs again if a lock
// was not available, so it must set every result field of `args` each time. If it returns true, its changes are
// committed. Returning true without changes means that the change has already been made.
typedef bool (*commit_fn)(struct commit *c, void *args, struct error *err);

enum { COMMIT_NAMESPACES_MAX = 6 };

// Waits until this member is a primary with a complete catalog, locks the namespaces exclusively, runs fn and commits.
// It returns an error from fn only if this member is still primary. Otherwise fn may have read stale data, and the
// error reports the loss of the primary role instead.
[[nodiscard]] bool commit_run(struct operation *op, struct config_server *cs, const char *const *namespaces, size_t n,
                              commit_fn fn, void *args, struct error *err);

[[nodiscard]] bool commit_put(struct commit *c, const char *ns, const bson_t *doc, struct error *err);
[[nodiscard]] bool commit_delete(struct commit *c, const char *ns, const bson_value_t *id, struct error *err);
[[nodiscard]] bool commit_delete_str(struct commit *c, const char *ns, const char *id, struct error *err);
[[nodiscard]] bool commit_delete_oid(struct commit *c, const char *ns, const bson_oid_t *id, struct error *err);
// Adds a document to config.changelog or config.actionlog in the same entry.
[[nodiscard]] bool commit_log(struct commit *c, const char *what, const char *ns, const bson_t *details,
                              struct error *err);
// Adds a document to config.placementHistory. `uuid` is NULL for a database.
[[nodiscard]] bool commit_placement(struct commit *c, const char *ns, const uint8_t *uuid, const char *const *shards,
                                    size_t n, struct error *err);

#endif
