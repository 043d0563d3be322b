// The state of a write, which the files of this directory share.
#ifndef SHARDLET_REPL_WRITE_INTERNAL_H
#define SHARDLET_REPL_WRITE_INTERNAL_H

#include "common/repl/writes/write.h"
#include "common/repl/writes/write_parts.h"

struct write {
  struct repl *repl;
  struct trace *trace;      // of the writer; NULL for a transaction and for most background work
  struct change_list list;  // of the open proposal
  struct write_parts parts; // the changes before those in `list`, if the proposal is an entry group
  size_t part_bytes;        // see write_split_at(); 0 = never
  size_t lock_bytes;
  bool extends; // see write_extend_entry()
  struct proposals *ps;
  uint64_t writer;
  struct proposal *open;  // NULL = nothing locked or changed since the last one
  uint64_t term, entry;   // the term and the write_entry() of the open proposal
  uint64_t unread;        // store_unread() when it was opened
  uint64_t checked_in;    // loop_step() of the first write_checked() for the open proposal, or 0
  struct proposal **sent; // the proposals that the next commit waits for
  size_t n_sent, cap_sent;
  bool atomic, held, yields, patient;
  bool sees_overlay, skips_majority;
  bool speculates;             // see speculative_view_enter()
  uint64_t shown_ts;           // see struct lock_owner
  uint8_t collection[16];      // see write_set_collection()
  bool shares;                 // a speculative view can show the changes of that collection
  bool never_published;        // the overlay shows no write to that collection
  struct proposal *dependency; // has a reference; see dependencies.h; may be NULL
  uint64_t discards;           // how often unproposed changes were discarded
  // The error code if an intermediate entry was refused. Nothing more is proposed until a commit has reported it.
  int32_t failed;
  struct lock *refused; // what write_wait() waits for
  enum lock_mode refused_mode;
  uint64_t session_rank; // the txnNumber of write_lock_retryable() plus 1, or 0
  uint64_t begun_at;     // the applied index when a held write began
  uint64_t last_index, last_ts;
  uint64_t awaited_index; // last_index before the first proposal in `sent`
};

// Takes a lock for the open proposal. Returns false if the lock is held or the write has failed. Does not yield.
[[nodiscard]] bool write_take_lock(struct write *w, enum lock_kind kind, const void *key, size_t len,
                                   enum lock_mode mode);
// Gives up the lock that was last refused, so that write_wait() does not wait for it. Does not yield.
void write_forget_refused(struct write *w);
// Makes the write depend on `p`, which is a pending proposal of another write. Does not yield.
void write_depend_on(struct write *w, struct proposal *p);

#endif
