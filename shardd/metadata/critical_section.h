// Critical sections block a namespace while its placement changes. A section first blocks writes, and later reads too.
//
// Invariant: when section_enter() returns, every earlier write to the namespace is applied, and no write is evaluated
// until section_leave(). The function first sets the flag. It then takes the namespace lock exclusively for a moment,
// and every write holds that lock from its read until it is applied. A write that passed its version check before the
// flag was set finds the flag in node_hooks.still().
//
// A section that must survive a failover has a document in config.collection_critical_sections (section_document()),
// which the caller adds to one of its own log entries. A new primary restores these sections before it serves requests.
#ifndef SHARDLET_SHARDD_CRITICAL_SECTION_H
#define SHARDLET_SHARDD_CRITICAL_SECTION_H

#include "shardd/metadata/metadata.h"

#define SECTIONS_NS "config.collection_critical_sections"

// Enters the namespace's critical section, and waits while another owner holds it. `owner` identifies the holder
// uniquely. `reason` appears in error messages, for example "{ moveChunk: \"a.b\" }". If the same owner enters again,
// the call can only extend the section to reads.
[[nodiscard]] bool section_enter(struct operation *op, struct shard *sh, const char *ns, const char *owner,
                                 const char *reason, bool reads, struct error *err);
void section_block_reads(struct shard *sh, const char *ns, const char *owner);
void section_restore(struct shard *sh, const char *ns, const char *owner, const char *reason, bool reads);
// Leaves the section and wakes all waiters. Does nothing unless `owner` holds the section.
void section_leave(struct shard *sh, const char *ns, const char *owner);
void section_outcome_unknown(struct shard *sh, const char *ns, const char *owner, bool unknown);

// Appends `criticalSections`, with {ns} for each section of a migration's donor. It is a hook of faults_extend_state().
void sections_append_state(void *shard, bson_t *reply);

// Returns true if the section currently blocks this kind of operation.
bool section_blocks(const struct ns_metadata *n, bool write);
// Waits until the section ends. Fails at the operation's deadline, or with ExceededTimeLimit after 30 s, or after 5 s
// while a commit's outcome is unknown. The router returns that error to the client.
[[nodiscard]] bool section_wait(struct operation *op, struct ns_metadata *n, bool write, struct error *err);
// Like section_wait(), but for a statement of a transaction, which always counts as a write. With `many`, it also waits
// while a section is about to begin (long_writes.h). It fails after a second, because the section's holder may be
// waiting for the transaction's locks.
[[nodiscard]] bool section_wait_briefly(struct operation *op, struct ns_metadata *n, bool many, struct error *err);

// Delays a write while a resharding throttles the namespace (`brake_ms`) or has closed it to new transactions
// (`closed`). The caller must have pinned `n`. `newcomer` means that the write belongs to a transaction that has not
// yet written to the namespace on this shard. Such a transaction must not wait long, because another shard may be
// waiting for it. In a closed namespace it therefore fails with SnapshotUnavailable, which makes its client start
// again.
[[nodiscard]] bool section_approach(const struct request *r, struct operation *op, struct ns_metadata *n, bool newcomer,
                                    struct error *err);

// Returns the stored form of a section: {_id: ns, reason: {owner, text}, blockReads}.
const bson_t *section_document(struct arena *a, const char *ns, const char *owner, const char *reason, bool reads);

#endif
