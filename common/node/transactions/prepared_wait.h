// The rule for every read, and every search of a write, that meets a prepared transaction.
//
// A prepared transaction may already be committed, and visible, on its coordinator. An operation conflicts with it if
// the operation's filter matches the committed version or the prepared version of a document that the transaction
// changes. A transaction with more than 16 MiB of changes conflicts with every operation on its collections, because
// comparing each filter with all of its changes would take longer than the wait.
// An operation that has no conflict never waits. A conflict is resolved as follows:
//
// - A snapshot read, or a statement of a transaction, waits for the decision if the transaction was prepared at or
//   before the time of the snapshot. This is rule T7 of shardd/transactions/coordinator.h.
// - A causally consistent read waits for the decision if the transaction was prepared at or before afterClusterTime.
// - The search of a write, or a linearizable read, waits for the decision if the transaction was prepared before the
//   command began. A router marks the find of a write without a shard key with $_forWrite.
// - Any other read on a primary queries the coordinator. It waits if the transaction is committed there. It reads the
//   committed version if the transaction is undecided or the coordinator does not reply.
// - Any other read on a secondary reads the committed version, because a secondary may be behind in any case.
//
// Inserts and unique checks need no search: they wait for the transaction's lock on the key, or on the document that
// has the _id. No wait can cause a deadlock, because a prepared transaction takes no further locks.
#ifndef SHARDLET_NODE_PREPARED_WAIT_H
#define SHARDLET_NODE_PREPARED_WAIT_H

#include "common/node/node.h"

struct query;

// Transactions that were prepared after both times are ignored.
struct prepared_horizon {
  uint64_t waits;   // the operation waits for transactions that were prepared up to this time
  uint64_t queries; // it queries the coordinators of those that were prepared up to this time
};

// Returns the horizon of a read that has no view (common/store/mvcc/view.h) and begins now.
struct prepared_horizon prepared_horizon_of_read(const struct request *r);
// Returns the horizon of an operation that reads through a view.
struct prepared_horizon prepared_horizon_of_view(const struct view *v);

// Applies the rule to a query on `ns`. May yield.
[[nodiscard]] bool prepared_await(struct operation *op, struct node *n, const char *ns, const struct query *q,
                                  struct prepared_horizon h, struct error *err);
// Returns false if prepared_await() certainly has nothing to wait for. Does not yield.
bool prepared_may_conflict(struct operation *op, struct node *n, const char *ns, const struct query *q,
                           struct prepared_horizon h);
// Returns true if a prepared transaction changes the document. Background work skips such a document.
bool prepared_changes_document(struct node *n, const struct collection *c, int64_t rid);

// Queries whether a coordinator has committed a transaction, without aborting an undecided one. Returns false if the
// coordinator does not reply within `ms`. May yield.
typedef bool (*decision_query)(struct operation *op, struct node *n, const char *coordinator, const uint8_t lsid[16],
                               int64_t txn_number, int64_t ms, bool *committed);
void prepared_set_decision_query(struct node *n, decision_query query);

#endif
