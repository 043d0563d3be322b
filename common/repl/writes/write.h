// Writes on a primary. A write evaluates statements on applied data under locks, proposes their effects, and waits
// until they are applied. A client's batch can also build on uncommitted entries (speculative_view.h).
// Only the functions that take an operation may yield.
//
// Locks belong to the proposal and not to the fiber. They are held from the read until the entry is applied or fails.
// If a lock is not available, the fiber proposes its changes, waits, and evaluates the statement again from its read.
// The holder of a lock therefore waits only for the log, and no deadlock is possible.
//
//   again:
//     find the document in the applied state    -- may yield; then check the role, the version and the filter again
//     if (!write_lock_document(w, c, rid)) { if (!write_wait(op, w, err)) return false; goto again; }
//     ... the same for each unique key ...
//     change_put(write_changes(w), ...)         -- no yield since the read
//   if (!write_commit(op, w, err)) return false;
//
// A transaction uses a held write (write_begin_held()), which keeps its locks between commands. A held write does not
// wait for the lock of a document or key, because that could deadlock. Other writes may wait for its locks, because
// every transaction eventually ends.
#ifndef SHARDLET_REPL_WRITE_H
#define SHARDLET_REPL_WRITE_H

#include "common/repl/repl.h"

// One fiber's batch of changes. It lives in the operation's arena, which releases the locks of unproposed changes.
struct write;

struct write *write_begin(struct operation *op, struct repl *r);

// Begins a held write, which lives in `a` across commands. Nothing is proposed before write_release(), and then all
// changes take effect together. Later statements share the locks of earlier ones, and see their changes through a view
// (common/store/mvcc/view.h). If another write holds a lock, write_wait() fails with WriteConflict. For a namespace
// lock it waits up to one second and then fails with LockTimeout.
struct write *write_begin_held(struct arena *a, struct repl *r);
void write_release(struct write *w); // Turns a held write into an ordinary one, ready for write_commit().
// Returns true if another write has waited too long for a namespace lock of this write. Its transaction must then
// abort.
bool write_is_unwanted(const struct write *w);
// Returns the size of the unproposed changes, and their number in *changes.
size_t write_bytes(const struct write *w, uint32_t *changes);
size_t write_lock_bytes(const struct write *w); // Returns the approximate memory of a held write's locks.
// write_save() serializes a held write as {ns: [namespaces], locks, c: changes, starts}. A later primary passes it to
// write_restore() before any other write runs. That function takes the same locks, and returns false if one is held.
void write_save(const struct write *w, bson_t *out);
[[nodiscard]] bool write_restore(struct write *w, const bson_t *saved);
// If the write has parts, write_save() stores only `ns`, and write_save_parts() passes the rest to fn as a series of
// documents {locks} and {c}. fn may yield. If it returns false, so does write_save_parts(). To restore the write, call
// write_restore() and write_end_part() for each document in order.
bool write_save_parts(struct write *w, bool (*fn)(void *ctx, const bson_t *saved), void *ctx);
// Sets the commit time of a cross-shard transaction, from which on snapshots contain the changes. `prepared_at` is the
// time at which this shard prepared the transaction, or 0 on the coordinator.
void write_at(struct write *w, uint64_t time, uint64_t prepared_at);
bool write_has_namespace(const struct write *w, const char *ns);
// Returns a number for the entry that is being filled, unique within the process. The number changes when the entry is
// proposed or abandoned, which also ends this write's hold on its locks.
uint64_t write_entry(struct write *w);

// Each of these functions returns true if it takes the lock or if the current statement already has it. It returns
// false if another write holds the lock. It also returns false if an earlier statement of this write holds it, because
// a holder's changes cannot be read before they are applied, except through speculative_view.h. Call write_wait() in
// both cases. All statements of a write share the session lock and a shared namespace lock. A statement ends
// with write_changes().
[[nodiscard]] bool write_lock_document(struct write *w, const struct collection *c, int64_t rid);
[[nodiscard]] bool write_lock_unique(struct write *w, const struct collection *c, uint32_t index_id, struct key key);
[[nodiscard]] bool write_lock_session(struct write *w, const uint8_t lsid[16]);
[[nodiscard]] bool write_lock_namespace(struct write *w, const char *ns, bool exclusive);
[[nodiscard]] bool write_lock_name(struct write *w,
                                   const char *name); // Locks any other name, such as "config.chunks/<uuid>".
// Repeats write_lock_namespace() and write_wait() until the write has the lock. It must be the statement's first lock,
// because a wait releases the locks that have no change yet.
[[nodiscard]] bool write_await_namespace(struct operation *op, struct write *w, const char *ns, bool exclusive,
                                         struct error *err);
// Calls fn for each namespace that any write has locked exclusively. These include all that are being created.
void write_each_changing_namespace(const struct repl *r, void (*fn)(void *ctx, const char *ns, size_t len), void *ctx);
// Makes write_wait() fail with LockTimeout after half a second, instead of aborting the transactions that block an
// exclusive namespace lock.
void write_yields_to_transactions(struct write *w);
// Marks background work on range files. Its exclusive namespace lock excludes only writes outside transactions, so it
// neither waits for a transaction nor delays one. If it replaces files with owned documents, it must use redirects.h.
void write_is_patient(struct write *w);

// Marks a client's write that evaluates its statements on the overlay (overlay/overlay.h). It passes the locks of published
// proposals. Its own proposals can be published, and write_wait() and write_commit() then treat them as applied. Its
// command must end with overlay_conclude().
void write_sees_overlay(struct write *w, bool sees);

// Returns the list to which a statement adds its changes. Call it once for each statement, after taking the locks. It
// starts a new entry if the current one has reached tunables.entry_bytes. After write_atomic(), all changes up to the
// commit form one entry.
struct change_list *write_changes(struct write *w);
void write_atomic(struct write *w);
void write_extend_entry(
    struct write *w); // Makes the next write_changes() return the current entry, even if it is full.
// An atomic or held write can be divided into parts, which it proposes as an entry group (common/store/entry_group.h).
// write_end_part() ends the current part unless it is empty. After write_split_at(), write_changes() does so when the
// part has reached `bytes`, or one change for every 256 of `bytes`. Call write_expect() before write_changes() with the
// size of a large document, so that it begins a new part. A part then fits into a document of local.oplog.rs.
void write_end_part(struct write *w);
void write_split_at(struct write *w, size_t bytes);
void write_expect(struct write *w, size_t bytes);
bool write_has_parts(const struct write *w);
// Records that the caller has checked a condition, such as the shard version, that must still hold when the changes are
// proposed. A slow invariant fails if the fiber yields in between. Has no effect on a transaction's write.
void write_checked(struct write *w);
void write_of_move(struct write *w);        // Marks all changes as fromMigrate in local.oplog.rs.
bool write_is_empty(const struct write *w); // Returns true if there are no unproposed changes.

// Proposes the changes and waits until they are applied. If a lock was not available, it then waits until that is free.
[[nodiscard]] bool write_wait(struct operation *op, struct write *w, struct error *err);
// Proposes the changes and waits until they are applied. The locks are then released, and the write can be reused.
// Fails with NotWritablePrimary if the unproposed changes were not written, and with InterruptedDueToReplStateChange if
// the outcome is unknown. A command must not reply NotWritablePrimary if an earlier part of it was proposed
// (write_last_index()), because a router would send the whole command again.
[[nodiscard]] bool write_commit(struct operation *op, struct write *w, struct error *err);
// Proposes the changes without waiting. A later write_commit() waits for all proposals.
[[nodiscard]] bool write_propose(struct write *w, struct error *err);
void write_abandon(struct write *w); // Discards the unproposed changes and releases their locks.
// Returns the index of the last proposed entry, for the write concern and operationTime.
uint64_t write_last_index(const struct write *w);

// Applies backpressure before a statement is evaluated. Waits while 32 MiB of entries are proposed but not applied,
// while checkpoints are behind, and while writes are paused. Fails with OutOfDiskSpace if the disks of this member or of a majority
// are nearly full.
[[nodiscard]] bool write_admit(struct operation *op, struct repl *r, struct error *err);
struct batch_kind {
  bool is_bulk;      // the command has already worked for a time slice, so it also waits during a large checkpoint
  bool only_deletes; // the command is admitted with less free space
};
// Works like write_admit(), for a client's batch of statements.
[[nodiscard]] bool write_admit_batch(struct operation *op, struct repl *r, struct batch_kind kind, struct error *err);

#endif
