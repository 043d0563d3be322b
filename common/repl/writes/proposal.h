// Proposals, which are the entries that the primary has passed to Raft and has not applied yet, together with their
// locks.
#ifndef SHARDLET_REPL_PROPOSAL_H
#define SHARDLET_REPL_PROPOSAL_H

#include "common/net/cluster_time.h"
#include "common/net/loop/operation.h"
#include "common/repl/log/entry.h"
#include "common/repl/writes/growth.h"
#include "common/repl/writes/locks.h"

enum proposal_state {
  PROPOSAL_OPEN,     // being filled
  PROPOSAL_DEFERRED, // waits in memory for the end of a leadership transfer
  PROPOSAL_REFUSED,  // was deferred, and the term ended: it is in no log
  PROPOSAL_SENT,
  PROPOSAL_APPLIED,
  PROPOSAL_LOST, // the leadership or the process has ended, and the entry may or may not be applied later
};

struct proposal {
  uint32_t refs; // one for the write, one for the queue that contains the proposal, and one for each dependent write
  enum proposal_state state;
  int32_t lost_code;
  uint64_t index, ts;     // the index of a deferred proposal is the one that it will get
  uint64_t term;          // of its entry, once it is sent
  uint64_t event_time;    // see common/store/entry_events.h
  struct entry *entry;    // while it is deferred
  size_t stored_bytes;    // see struct change_list
  size_t bytes;           // of the entry, plus `stored_bytes`
  bool publishable;       // clients may see it before its commit (overlay/overlay.h)
  uint32_t writes;        // the number of its inserts, updates and deletes, if it is publishable
  uint8_t collection[16]; // see write_set_collection(); zero if its write has declared none
  struct growth growth;
  struct lock_owner owner;
  struct event done;
  struct proposal *next; // in the queue, or among the ended proposals
};

struct redirects { // the files that were merged in one term, in log order (redirects.h)
  struct redirect *list;
  size_t n, cap;
  uint64_t term;
};

struct proposals {
  struct proposal *first, **end;             // sent, by index
  struct proposal *deferred, **deferred_end; // in the order of their timestamps
  uint64_t next_deferred;                    // the index of the next deferred proposal; 0 = proposals are not deferred
  size_t bytes;                              // of sent and deferred proposals
  struct event room;                         // signalled when proposals have left the queue
  // The time of the newest proposal that was pending when its write stopped waiting (unawaited.h).
  uint64_t unawaited_ts;
  uint64_t hidden_ts; // the time of the newest such proposal that is not publishable
  // The link to the first sent proposal that the overlay has not examined, and the time of the last one that it has.
  struct proposal **unexamined;
  uint64_t examined_ts;
  struct lock_table locks;
  struct redirects redirects;
  uint64_t writers, entries; // counters that number the writes and their entries
  int64_t patience_ms;       // after this wait for a namespace lock, the transactions that hold it must abort
  uint64_t term;             // the term in which statements are evaluated and proposed; 0 = writes are refused
  int32_t refusal;           // the error for refused writes: ERR_NotWritablePrimary or ERR_ShutdownInProgress
  struct cluster_clock *clock;
  uint64_t (*submit)(void *ctx, struct entry *e); // returns the entry's index, or 0 if Raft refuses it
  // Releasing millions of locks takes seconds, and a change of role cannot pause. Proposals that end outside a term with
  // many locks therefore wait here, and start_release() starts a fiber that calls proposals_release_ended().
  struct proposal *ended;
  bool (*start_release)(void *ctx); // returns false if it cannot; NULL = locks are always released at once
  void *ctx;
};

void proposals_init(struct proposals *ps, struct cluster_clock *clock, uint64_t (*submit)(void *ctx, struct entry *e),
                    void *ctx);
void proposals_free(struct proposals *ps);

struct proposal *proposal_new(uint64_t writer);
// Dropping the last reference releases the locks of an open proposal.
void proposal_unref(struct proposals *ps, struct proposal *p);

static inline bool proposal_is_pending(const struct proposal *p) {
  return p->state == PROPOSAL_SENT || p->state == PROPOSAL_DEFERRED;
}

// Returns the next pending proposal on the collection in the order of the log, or NULL. Pass NULL as `p` to get the first.
struct proposal *proposals_next_of(const struct proposals *ps, const struct proposal *p, const uint8_t collection[16]);

// Raft accepts no entries while it transfers leadership, and the transfer may fail. A failed transfer must not look like
// the end of the term, so proposals are deferred meanwhile and keep their order and their locks. `last` is the index of
// the last entry in the log.
void proposals_defer(struct proposals *ps, uint64_t last);
// Submits the deferred proposals after a failed transfer. Returns whether none is left.
bool proposals_resume(struct proposals *ps);

// Sends or defers `doc` as the proposal's entry. Returns false if Raft refuses it. In that case no part of it is ever
// written, and its locks are released.
[[nodiscard]] bool proposal_send(struct proposals *ps, struct proposal *p, const bson_t *doc, uint64_t ts);
// Like proposal_send(), but takes a reference to an existing entry instead of copying a document.
[[nodiscard]] bool proposal_send_entry(struct proposals *ps, struct proposal *p, struct entry *e, uint64_t ts);
// Completes the proposals up to `index`, frees their locks and wakes their writers. `term` is the term of the applied
// entry at `index`. A proposal of another term is lost, because another leader's entry may have replaced it.
void proposals_applied(struct proposals *ps, uint64_t index, uint64_t term);
// Releases a few thousand locks of the proposals up to `index`, which must be applied. Returns false if they had none.
// It divides the work of proposals_applied() for a large transaction.
bool proposals_release_some(struct proposals *ps, uint64_t index);
// Releases a few thousand locks of the ended proposals. Returns false if none is left.
bool proposals_release_ended(struct proposals *ps);
// Ends the term: sent proposals are lost with `code`, and deferred ones are refused.
void proposals_lose(struct proposals *ps, int32_t code);

// Records that a pending proposal's write has stopped waiting for it (unawaited.h).
void proposal_mark_unawaited(struct proposals *ps, const struct proposal *p);

#endif
