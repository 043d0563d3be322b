// Collections of the `local` database that are generated when they are read. oplog.rs is a view of the member's Raft
// log, and startup_log has one document about the current start. The member's own documents are read in the same way
// (crud/local_database.h).
//
// oplog.rs is read forwards, or backwards with the sort {$natural: -1} or {ts: -1}. A scan covers the entries from the
// filter's lower bound on `ts`, or from the oldest entry that is kept, to the last entry that was applied when it
// began. It fails with CappedPositionLost if the log is truncated past its position.
#ifndef SHARDLET_NODE_VIRTUAL_H
#define SHARDLET_NODE_VIRTUAL_H

#include "common/node/node.h"
#include "common/node/plans/query.h"

struct virtual_scan;

// Returns true for oplog.rs, startup_log, and a database's system.views and system.profile.
bool virtual_is(const char *ns);
// Returns true if the collection holds this member's own documents (crud/local_database.h).
bool virtual_is_own(const struct node *n, const char *ns);
// Opens a scan that lives in `a`. The query must live at least as long.
[[nodiscard]] struct virtual_scan *virtual_open(struct arena *a, struct node *n, const char *ns, const struct query *q,
                                                struct error *err);
// Makes the scan tailable: after it has reached the end, the next call continues with the entries that have been
// applied since. Fails if the query has a sort.
[[nodiscard]] bool virtual_tail(struct virtual_scan *v, struct error *err);
// Sets *doc to the next matching document, which is valid until the next call, or to NULL at the end.
[[nodiscard]] bool virtual_next(struct operation *op, struct virtual_scan *v, const bson_t **doc, struct error *err);
bool virtual_at_end(const struct virtual_scan *v);

// Covers the collections of both virtual_is() and virtual_is_own(). None of them has indexes.
bool virtual_exists(const struct node *n, const char *ns);
int64_t virtual_count(const struct node *n, const char *ns);
void virtual_storage_stats(const struct node *n, const char *ns, int64_t scale, bson_t *out);
// Calls fn with the listCollections document of each virtual collection in this database.
void virtual_list(const struct node *n, struct arena *a, const char *db, void (*fn)(void *ctx, const bson_t *doc),
                  void *ctx);

#endif
