// A view of the applied data together with the unapplied changes of one write. No function yields.
//
// A statement that depends on earlier statements of its batch reads this view instead of waiting for their commit. Raft
// commits the entries of a term in order, so its change survives only if theirs do. The view is built from the write's
// entries when a statement first needs it, so a batch without such a statement pays nothing.
//
// Safety rule
// W1. A write passes the locks of its own earlier statements only while it reads a current view. A view is outdated as
//     soon as any entry is applied, the term ends, or the write discards a change.
#ifndef SHARDLET_REPL_OWN_VIEW_H
#define SHARDLET_REPL_OWN_VIEW_H

#include "common/repl/writes/write.h"

struct own_view;
struct view;

// Builds the view in `a`, which must hold nothing else. The write must not be held, and it forgets the lock that it was
// last refused. Returns NULL if the write has no unapplied changes, if they are too many, or if a view cannot show them.
struct own_view *own_view_build(struct arena *a, struct write *w);
// Returns false if the view is outdated or has grown too large.
bool own_view_is_current(const struct own_view *v);
// Lets the write pass its own locks on documents and keys until own_view_leave(). Requires a current view. The caller
// must add each change of a document to the returned view, and must check own_view_is_current() before it acts.
struct view *own_view_enter(struct own_view *v);
void own_view_leave(struct own_view *v);
// Returns true if the lock that the write was last refused belongs to one of its own earlier statements.
bool write_blocks_itself(const struct write *w);

#endif
