// Writing on a primary: evaluate on applied data under locks, propose the effects, wait until they are applied.
//
// Locks belong to the proposal, not the fiber: from the read to the apply (or failure) of its entry. A fiber waits only
// with nothing held that is not proposed: when it meets a lock it proposes what it has, waits, and evaluates that
// statement again from its read. So whoever holds a lock waits only for the log, and no deadlock is possible.
//
//   again:
//     find the document (applied state)                      -- may yield; then check primary/version/filter again
//     if (!write_lock_document(w, c, rid)) { if (!write_wait(op, w, err)) return false; goto again; }
//     ... the same for each unique key ...
//     change_put(write_changes(w), ...)                      -- no yield since the read
//   if (!write_commit(op, w, err)) return false;
//
// The write of a transaction is held (write_begin_held()): it keeps its locks from command to command, and waits for
// none, or there could be a deadlock. Whoever waits for one of its locks waits for a transaction that ends by itself.
#ifndef SHARDLET_REPL_WRITE_H
#define SHARDLET_REPL_WRITE_H

#include "common/repl/repl.h"

struct write; // one fiber's batch of changes; belongs to the operation's arena, which releases what is still held
              // unproposed

struct write *write_begin(struct operation *op, struct repl *r);

// A write that lives in `a`, over many commands. Nothing of it is proposed before write_release(), by none of the
// functions below; then all of it in one entry, or nothing. Later statements have the locks of earlier ones, whose
// changes they see by other means (store/mvcc/view.h). A lock that somebody else has is an error: WriteConflict from
// write_wait(); only for a namespace it waits, for a second (LockTimeout).
struct write *write_begin_held(struct arena *a, struct repl *r);
void write_release(struct write *w); // it is like any other from here on: write_commit()
// Somebody has waited too long for a namespace that the write has: its transaction is to end.
bool write_is_unwanted(const struct write *w);
size_t write_bytes(const struct write *w, uint32_t *changes); // unproposed
// What a held write is, for a document by which a later primary makes it again: {ns: [namespaces], locks, c: changes}.
// write_restore() takes the same locks, before anybody else can. false: somebody has one of them.
void write_save(const struct write *w, bson_t *out);
bool write_restore(struct write *w, const bson_t *saved);
// Sets the commit time of a cross-shard transaction, from which on snapshots contain the changes. `prepared_at` is the
// time at which this shard prepared the transaction, or 0 on the coordinator.
void write_at(struct write *w, uint64_t time, uint64_t prepared_at);
bool write_has_namespace(const struct write *w, const char *ns);
// Of the entry that is being filled: no two in a process have the same number, and it is another one as soon as what
// there was is proposed or forgotten, and its locks with it.
uint64_t write_entry(struct write *w);

// Each takes a lock for this write, or finds that this statement has it already (true). false: somebody else has it, or
// this very write has it from an earlier statement, whose changes cannot be read before they are applied; write_wait()
// knows which one. The session, and a namespace shared, are had by all statements of a write together. Statements end
// with write_changes().
bool write_lock_document(struct write *w, const struct collection *c, int64_t rid);
bool write_lock_unique(struct write *w, const struct collection *c, uint32_t index_id, struct key key);
bool write_lock_session(struct write *w, const uint8_t lsid[16]);
bool write_lock_namespace(struct write *w, const char *ns, bool exclusive);
bool write_lock_name(struct write *w, const char *name); // any other: "config.chunks/<uuid>"
// write_lock_namespace() and write_wait() until this write has the lock. It is a statement's first one: a wait frees
// what was locked before without a change.
bool write_await_namespace(struct operation *op, struct write *w, const char *ns, bool exclusive, struct error *err);
// For who would rather do without an exclusive namespace than end the transactions that have it: write_wait() gives up
// after half a second, with LockTimeout.
void write_yields_to_transactions(struct write *w);
// For work that nobody has asked for and that can take its time: transactions live as long as they like, and others are
// seldom kept out meanwhile.
void write_is_patient(struct write *w);

// The list to add a statement's changes to: one call a statement, after its locks. Each call starts a new entry when
// the present one is full (ENTRY_TARGET_BYTES), unless `atomic` was asked for with write_atomic(): then everything up
// to the commit is one entry.
struct change_list *write_changes(struct write *w);
void write_atomic(struct write *w);
// Records that the caller has checked a condition, such as the shard version, that must still hold when the changes are
// proposed. Builds with SLOW_INVARIANTS abort if the fiber yields in between. Has no effect on a transaction's write.
void write_checked(struct write *w);
void write_of_move(struct write *w);        // all that it changes is marked fromMigrate in local.oplog.rs
bool write_is_empty(const struct write *w); // nothing unproposed

// Proposes what there is; waits until all of it is applied; then, if a lock was refused, until that one is free.
bool write_wait(struct operation *op, struct write *w, struct error *err);
// Proposes what there is and waits until all of it is applied. Locks are gone afterwards, the write can be used again.
// err: NotWritablePrimary (nothing of the unproposed part was written), InterruptedDueToReplStateChange (unknown).
// A command must not answer the former when an earlier part of it was proposed (write_last_index()): routers send it
// again then.
bool write_commit(struct operation *op, struct write *w, struct error *err);
// Proposes without waiting; write_commit() later waits for all.
bool write_propose(struct write *w, struct error *err);
void write_abandon(struct write *w);              // forgets what is unproposed and frees its locks
uint64_t write_last_index(const struct write *w); // of the last entry proposed, for write concern and operationTime

// Bytes proposed and not yet applied are limited (32 MiB): evaluation waits here first.
bool write_admit(struct operation *op, struct repl *r, struct error *err);

#endif
