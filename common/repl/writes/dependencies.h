// The entries on which other writes may build, and the commit dependencies that result (speculative_view.h).
//
// A proposal is *shared* if it belongs to a client's batch, which changes only the documents of one collection.
// Transactions, DDL and entry groups are never shared, so a write waits for their locks. A write that has read a shared
// entry *depends* on it until it is applied. Entries commit in order, so the write remembers only the newest one.
//
// Safety rules
// W2. A result that rests on another write's entry is reported only after that entry has committed. This matters for a
//     statement that proposes nothing, such as one that finds a duplicate key. With the parameter rollbacks, the
//     publication of the entry suffices, and rule U5 then applies (common/repl/overlay/overlay.h).
// W3. While a write depends on an entry, each of its statements reads a view that shows the entry. A later statement of a
//     batch therefore never sees older data than an earlier one.
// W4. With the parameter rollbacks, a published entry never builds on a hidden entry of another write.
// W5. A write that sleeps on a lock closes it. No other write passes a closed lock until all its holders are gone, so a
//     write that cannot use a view does not starve behind those that can.
//
// Only write_await_dependency() yields.
#ifndef SHARDLET_REPL_DEPENDENCIES_H
#define SHARDLET_REPL_DEPENDENCIES_H

#include "common/repl/writes/write.h"

// Declares that the write's next entries change only documents of `c`, so that they can be shared. `c` may be NULL. Has no
// effect on a held write.
void write_set_collection(struct write *w, const struct collection *c);
// Returns true if the write has changes of its own that are not applied, whether it has proposed them or not.
bool write_has_unapplied(const struct write *w);

// --- The lock that the write was last refused. Each function returns false if there is none. ---

bool write_is_refused(const struct write *w);
bool write_blocks_itself(const struct write *w); // Returns true if one of its own earlier statements holds the lock.
// Returns true if another write holds the lock, and a new view would let this write pass it.
bool write_may_pass(const struct write *w);
// Returns true if the lock is on a unique key, and only other writes hold it.
bool write_competes_for_key(const struct write *w);

// --- Dependencies ---

// Returns true if write_await_dependency() would wait or fail.
bool write_has_dependency(const struct write *w);
// Makes the write depend on all pending entries of its collection, so that it either reads them or waits for them.
void write_depend_on_pending(struct write *w);
// Enforces rule W2, and makes the operationTime of `op` cover the entry. Fails with NotWritablePrimary or
// ShutdownInProgress if the term has ended before the entry was applied.
[[nodiscard]] bool write_await_dependency(struct operation *op, struct write *w, struct error *err);

#endif
