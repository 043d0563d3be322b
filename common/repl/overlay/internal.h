// The state and the functions that the files of the overlay share. No function here yields.
#ifndef SHARDLET_REPL_OVERLAY_INTERNAL_H
#define SHARDLET_REPL_OVERLAY_INTERNAL_H

#include "common/repl/overlay/hooks.h"
#include "common/repl/overlay/overlay.h"
#include "common/repl/repl_internal.h"

struct published { // an entry that clients see and that is not applied
  struct published *next;
  struct entry *entry; // has a reference
  uint64_t index, ts;
  uint32_t writes; // the number of its inserts, updates and deletes
};

// The published entries of a member. They all have the same term, because a new primary applies its whole log before it
// admits a write.
struct publisher {
  struct published *first, *last; // by index
  int64_t entries, writes, bytes;
  int64_t since_ms;                   // the wall time at which the list stopped being empty
  int64_t episodes;                   // how often that has happened
  struct overlay *overlay;            // NULL if it has not been built
  uint64_t stalled_at, stalled_term;  // the first uncommitted index and the term of the last stall
  uint64_t lost_term;                 // the term of the last published entries that were removed from the log
  uint64_t skipping_index;            // the last entry that was published for overlay_skips_majority(), or 0
  bool withheld;                      // the newest publishable proposal was withheld from the arbiters
  bool logged;                        // the server log has the start of the current episode
  int64_t quiet_until_ms;             // see log_episode()
  bool watching;                      // a fiber is looking for a stall
  uint32_t waiters;                   // see overlay_begin_wait()
  struct rollback_history *rollbacks; // rollback.c
};

// --- cache.c ---
// Returns true if a view can show the uncommitted changes of several writes to `c`, which may be NULL.
bool collection_fits_shared_view(const struct collection *c);
bool collection_is_publishable(const struct collection *c);
void overlay_cache_add(struct repl *r,
                       const struct published *p); // Adds the newest published entry to a built overlay.
void overlay_cache_applied(struct publisher *s, const struct published *p);
void overlay_cache_discard(struct publisher *s);

// --- arbiters.c ---
// Withholds the next proposal from the arbiters if the healthy members could not satisfy w: "majority". Returns
// true in that case.
bool arbiters_withhold_next(struct repl *r);
void arbiters_review(struct repl *r); // Releases the entries if that condition has ended.

// --- rollback.c ---
struct rollback_history *rollback_history_open(struct repl *r, const bson_t *note);
void rollback_history_close(struct repl *r, struct rollback_history *h); // The log must have no unwritten truncation.
struct log_truncation *rollback_begin(struct rollback_history *h);

// --- rollback_files.c. Any one thread may use a struct lost_writes. ---
struct lost_writes;
struct lost_writes *lost_writes_new(struct arena *a); // The result is freed with `a`.
void lost_writes_add(struct lost_writes *l, const struct entry *e);
// Writes the rollback files and syncs them. Appends {time, entries, writes, documents, files, error?} to `record`, with
// paths that are relative to `dbpath`. Returns false and does nothing if no user's document was changed. Blocks.
bool lost_writes_save(struct lost_writes *l, const char *dbpath, bson_t *record);
// Returns true for an insert, an update or a delete. An update that moves a document to another file counts once.
bool change_is_write(const struct change *c);

#endif
