// The events that the rest of common/repl reports to the overlay (overlay.h). All functions do nothing without the
// parameter rollbacks, and only overlay_stop() yields.
#ifndef SHARDLET_REPL_OVERLAY_HOOKS_H
#define SHARDLET_REPL_OVERLAY_HOOKS_H

#include "common/repl/log/log_file.h"
#include "common/repl/repl.h"
#include "common/repl/writes/proposal.h"

#define ROLLBACKS_NOTE "rollbacks" // {id, open, history}: see rollback.c

// Enables the overlay. `note` is the stored ROLLBACKS_NOTE, or NULL. Call it before the member joins its set.
void overlay_start(struct repl *r, const bson_t *note);
// Records a clean stop and frees the state. Call it when Raft has stopped, and before the log is closed.
void overlay_stop(struct operation *op, struct repl *r);

// Call these before and after the entry of a write that sees the overlay is given to proposal_send(). The first sets
// p->publishable. See overlay_skips_majority() for the last argument.
void overlay_proposing(struct repl *r, struct proposal *p, const bson_t *entry);
void overlay_proposed(struct repl *r, struct proposal *p, bool skips_majority);
// Call it before the entry at `index` is applied.
void overlay_applying(struct repl *r, uint64_t index, const struct entry *e);
// Call it before the log is replaced from `first` on. Returns the argument for raft_log_replace(), which may be NULL.
struct log_truncation *overlay_truncating(struct repl *r, uint64_t first);
// Call it before an initial sync replaces the log.
void overlay_installing(struct repl *r);

// Lets the arbiters receive all proposed entries. Call it before a wait for their commit (rule U8).
void overlay_release(struct repl *r);
// Withholds nothing between these calls. Use them for a wait that later entries could prolong, such as one for a lock.
void overlay_begin_wait(struct repl *r);
void overlay_end_wait(struct repl *r);

#endif
