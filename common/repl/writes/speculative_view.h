// A view of the applied data together with changes that have not committed. No function yields.
//
// A statement that meets the lock of an uncommitted change reads this view instead of waiting for the commit. Raft commits
// the entries of a term in order, so its own change survives only if the earlier ones do. The statements of a batch, and
// the clients of a counter, thus share their round trips. The view is built only when a statement needs it, so a write
// without contention pays nothing, and readers never see it.
//
// The view always shows the write's own changes. If the write has met another write's lock, or still depends on another
// write, the view also shows all shared entries of the collection (dependencies.h).
//
// Safety rule
// W1. A write passes a lock on a document or a key only while it reads a current view that shows the changes of all its
//     holders. A view is outdated as soon as any entry is applied, the term ends, or the write discards a change.
#ifndef SHARDLET_REPL_SPECULATIVE_VIEW_H
#define SHARDLET_REPL_SPECULATIVE_VIEW_H

#include "common/repl/writes/write.h"

struct speculative_view;
struct view;

// Builds the view in `a`, which must hold nothing else. The write must not be held. It forgets the lock that it was last
// refused, and it depends on the entries of other writes that the view shows. Returns NULL if there are no changes to show,
// if they are too many, or if a view cannot show them.
struct speculative_view *speculative_view_build(struct arena *a, struct write *w);
// Returns false if the view is outdated or has grown too large. An entry that was sent later does not outdate the view,
// because the write cannot pass its locks.
bool speculative_view_is_current(const struct speculative_view *v);
// Returns true if the view shows every pending entry of the collection.
bool speculative_view_is_complete(const struct speculative_view *v);
// Lets the write pass locks by rule W1 until speculative_view_leave(). Requires a current view. The caller must add each
// change of a document to the returned view, and must check speculative_view_is_current() before it acts.
struct view *speculative_view_enter(struct speculative_view *v);
void speculative_view_leave(struct speculative_view *v);

#endif
