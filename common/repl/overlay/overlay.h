// Pending writes, which a member with the parameter rollbacks shows to clients before they commit.
//
// The store holds only committed entries, and Raft alone decides which entries survive. A client's write outside a
// transaction proposes its entries as usual. If the set commits nothing for 200 ms, the primary *publishes* these
// proposals, whatever their write concern. It publishes later ones at once, until the set commits again. It also
// publishes a proposal at once if it withholds that proposal from an arbiter. If the majority is distant
// (common/repl/distance.h), it does so for a write with w: 0 or w: 1, and for all writes while that one is pending. All other
// proposals, such as DDL, commits of transactions and internal writes, stay *hidden*.
//
// The *overlay* is a shared MVCC view whose own writes are the published changes, and a map of their retry records. It is
// a cache of the published entries. It is built on demand and discarded as a whole. A reader that holds a discarded
// overlay continues with it as with a snapshot. Published entries outlive a step-down. They end when they are applied, or
// when Raft removes them from the log, which is a *rollback*.
//
// Safety rules
// U1. Only committed entries reach the store, snapshots, copies, change streams and other replica sets.
// U2. A published proposal keeps its locks. Only a write that has read the current overlay passes its locks on documents,
//     keys and sessions. No write passes its namespace lock.
// U3. Entries are published in the order of the log, and they contain only documents and retry records.
// U4. The overlay is discarded before any other change is applied, with its last entry, and at a truncation or an initial
//     sync.
// U5. Only w: 0 and w: 1 succeed before the commit. Any other write concern waits for all that the command has read, even
//     if the command writes nothing or fails.
// U6. A request sees the overlay or skips the barrier only if it is marked as a client's. Nested reads and getMore inherit
//     the mark, and routers pass it on. Config servers ignore the parameter.
// U7. Transactions, DDL, migrations and reads for a write are ordered after the published proposals by rule F1
//     (common/node/final_reply.h). A write that sees the overlay applies F1 only to hidden proposals.
// U8. Withholding entries from an arbiter only delays messages. It never delays an election, a reconfiguration or a hidden
//     entry.
//
// Files
//   publish.c          the published entries
//   cache.c            the overlay
//   requests.c         the mark, and the wait for the write concern
//   arbiters.c         the entries that arbiters do not receive yet
//   rollback.c         the rollback id and the history of rollbacks
//   rollback_files.c   the files with the lost documents
//
// All functions accept a member without the parameter, which never has an overlay. Only overlay_conclude() yields.
#ifndef SHARDLET_REPL_OVERLAY_H
#define SHARDLET_REPL_OVERLAY_H

#include "common/repl/repl.h"
#include "common/service/requests/command.h"

struct overlay;
struct view;

bool overlay_is_enabled(const struct repl *r);

// --- Requests (rules U5 and U6) ---

// Marks the operation if the request is a client's read or write of documents. Call it for each admitted request.
void overlay_admit(const struct repl *r, const struct request *request);
// Returns true if the request has the mark, and is no read for a write.
bool overlay_serves(const struct request *request);
// Returns true if such a request has w: 0 or w: 1, and the majority is distant. Its proposals are then published at once.
bool overlay_skips_majority(const struct repl *r, const struct request *request);
// Returns true if the request is a local read for which the overlay replaces the wait for afterClusterTime.
bool overlay_covers_time(const struct repl *r, const struct request *request);
// Returns the shortest wait for a commit that may end with an error. A shorter one could end before the publication.
int64_t overlay_min_limit_ms(const struct repl *r);
// Enforces rule U5 for a command that has run, and makes its operationTime cover the pending writes that it has seen.
// Appends a writeConcernError to the reply if a wait fails. `failure` is the command's error, or NULL. May yield.
void overlay_conclude(struct repl *r, struct request *request, bson_t *reply, const struct error *failure);

// --- Reading. Each function that takes an operation records that it has seen pending writes. ---

// Returns the current overlay, which stays valid until `a` is freed or reset. Returns NULL if nothing is published.
struct overlay *overlay_hold(struct repl *r, struct operation *op, struct arena *a);
// Returns true if overlay_hold() would return `o`, which may be NULL.
bool overlay_is_current(const struct repl *r, const struct overlay *o);
// Returns the overlay's view, or NULL if writes to `c` are never published. Both arguments may be NULL.
struct view *overlay_view(const struct overlay *o, const struct collection *c);
// Returns the session's newest transaction number in the published entries, or -1.
int64_t overlay_txn_number(struct repl *r, struct operation *op, const uint8_t lsid[16]);

struct overlay_record {
  const bson_t *reply;
  uint64_t time; // of the statement's entry
};
// Returns the published retry record of a statement, or NULL. The result is valid until the caller yields or proposes.
const struct overlay_record *overlay_record(struct repl *r, struct operation *op, const uint8_t lsid[16],
                                            int64_t txn_number, int32_t stmt_id);

struct pending_range {
  uint64_t first, last; // the indexes of the first and the last published entry, or 0 if there is none
  int64_t writes;
};
struct pending_range overlay_pending(const struct repl *r);

// --- Rollbacks ---

// Returns true if published entries of `term` or of a later term have been removed from the log.
bool overlay_has_lost(const struct repl *r, uint64_t term);
int32_t rollback_id(const struct repl *r); // Returns the value for replSetGetRBID.
// Appends the field `rollbacks` of replSetGetStatus.
void rollback_append_status(const struct repl *r, bson_t *reply);

#endif
