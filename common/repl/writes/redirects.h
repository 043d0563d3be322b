// Lets a merge of range files (shardd/ranges/file_merge.h) finish while transactions are open.
//
// The changes of a transaction name files, and every member skips a change whose file is gone. A transaction is *sealed*
// when it prepares or proposes its commit. Until then, its changes exist only in the primary's memory. Two rules keep them
// from being lost:
//
// - A merge is proposed only while no sealed transaction has the namespace.
// - Sealing redirects the changes to the files of all merges that have been proposed since the transaction began. These
//   merges precede the transaction in the log and have the same term, so the transaction cannot commit without them.
//
// The log therefore contains nothing that a secondary or a later primary would have to redirect.
#ifndef SHARDLET_REPL_REDIRECTS_H
#define SHARDLET_REPL_REDIRECTS_H

#include "common/repl/writes/write.h"

// Seals a held write, which must not change users' documents afterwards. Call it before write_save(). Proposing or
// restoring the write also seals it. Does not yield.
void write_seal(struct write *w);

// Calls lock_await_sealed() (locks.h) for a patient write whose only lock is an exclusive namespace lock. May yield.
[[nodiscard]] bool write_await_sealed(struct operation *op, struct write *w, int64_t limit_ms, bool *none_left,
                                      struct error *err);

// Records that the entry that `w` has just proposed merges the files `from` into the file `to`. The caller must not have
// yielded since write_await_sealed() has set *none_left. Does not yield.
void write_note_merge(struct write *w, const uint32_t *from, size_t n, uint32_t to);

#endif
