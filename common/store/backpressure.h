// Says why work that writes to the store must wait for its maintenance.
//
//                        applying   catching up   proposing   bulk proposing   snapshot
//   WAIT_HELD               x
//   WAIT_COMMIT_OVERDUE     x
//   WAIT_CHECKPOINT_LAGS                 x            x             x
//   WAIT_BULK_CHECKPOINT                                            x
//   WAIT_WAL_RELEASE                                  x             x
//   WAIT_COMMIT_DEFERRED                                                          x
#ifndef SHARDLET_STORE_BACKPRESSURE_H
#define SHARDLET_STORE_BACKPRESSURE_H

#include <stdint.h>

struct store;

enum store_work {
  WORK_APPLYING,    // any entry
  WORK_CATCHING_UP, // the next of many entries; WORK_APPLYING applies to each of them too
  WORK_PROPOSING,
  WORK_BULK_PROPOSING,
  WORK_SNAPSHOT,
};

enum store_wait {
  WAIT_NONE,
  // A large transaction is being committed, or a checkpoint is making its last pass. An entry would make the event loop
  // finish that work in one step, or wait for the file's write lock.
  WAIT_HELD,
  WAIT_COMMIT_OVERDUE, // a deferred transaction must not grow until the running maintenance has finished
  // Checkpoints cannot keep up. Without a wait, a WAL would exceed its limit, and the event loop would have to copy it.
  WAIT_CHECKPOINT_LAGS,
  // A file with scattered writes is being checkpointed. The checkpoint can reach the end of the WAL only beside small writes.
  WAIT_BULK_CHECKPOINT,
  WAIT_WAL_RELEASE,     // there is too little free space, but WALs are being released; this lasts at most three seconds
  WAIT_COMMIT_DEFERRED, // a snapshot would force a large commit that is not nearly due
};

// Returns why the work must wait, or WAIT_NONE. The caller should sleep a few milliseconds and call it again. For proposing,
// `since_ms` is the clock_mono_ms() of the first call. Other work ignores it.
enum store_wait store_why_wait(struct store *s, enum store_work work, int64_t since_ms);
// Returns the awaited event as the end of a sentence "... waiting for".
const char *store_wait_text(enum store_wait why);

// Returns true if a snapshot would have to sync so many files that it could take seconds.
bool store_has_many_unsynced(const struct store *s);

#endif
