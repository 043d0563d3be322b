// Conflicts between a client's transaction and a client's change of the catalog. They exist only with realisticFailures.
//
// shardlet does not need them for isolation, because a statement always maintains the current indexes. MongoDB gives a
// transaction the catalog of its snapshot and locks each collection that it uses, which has these effects:
//
// - A transaction cannot write to a collection whose definition has changed since its snapshot. Through a router, it
//   cannot read such a collection either, unless the collection is tracked.
// - It does not see a collection that is newer than its snapshot. An insert creates a draft, and the commit then fails.
// - A change waits for the transactions that have used the namespace. Meanwhile, other transactions fail with
//   LockTimeout, and writes outside transactions wait.
//
// A router's internal transactions count as writes outside transactions. Migrations, merges of range files and shard key
// rules neither wait nor cause conflicts. The state is only in the primary's memory, as the transactions are.
#ifndef SHARDLET_NODE_CATALOG_CONFLICTS_H
#define SHARDLET_NODE_CATALOG_CONFLICTS_H

#include "common/node/node.h"

// --- statements ---

// Records that the request's transaction, if any, uses the namespace until it ends. If a change is waiting, yields
// and can fail with LockTimeout. Call it before the version check.
[[nodiscard]] bool catalog_use(struct request *r, const char *ns, struct error *err);
// Makes a write outside a client's transaction wait for the changes that are waiting. Fails only if it is interrupted.
[[nodiscard]] bool catalog_await_changes(struct request *r, const char *ns, struct error *err);
// Delays the creation of a collection by `create` or by a transaction. An object mapper's `create` would otherwise often
// end before the first transaction begins, which hides their race. Fails only if it is interrupted.
[[nodiscard]] bool catalog_delay_creation(struct request *r, struct error *err);
// Fails with WriteConflict or SnapshotUnavailable if a change since the snapshot forbids the statement. Call it after
// node_enter(). Does not yield.
[[nodiscard]] bool catalog_check_unchanged(const struct request *r, const char *ns, bool write, struct error *err);
// Returns true if the request's transaction must treat the collection as missing. Does not yield.
bool catalog_hides(const struct request *r, const struct collection *c);

// --- changes ---

// Returns true if a DDL command conflicts with transactions. `command` is NULL for a daemon's own step.
bool catalog_change_conflicts(const bson_t *command);
// Waits until no transaction uses `scope`, which is a namespace or a database. The caller should request its lock
// without yielding first, so that it precedes the writes that have waited. Fails after an interruption or a step-down.
[[nodiscard]] bool catalog_await_transactions(struct operation *op, struct node *n, const char *scope,
                                              struct error *err);
// Records that the next log entry changes the definition of `c`. Call it in the step that proposes the entry.
void catalog_note_change(const struct node *n, const struct collection *c);

#endif
