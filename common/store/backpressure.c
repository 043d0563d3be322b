// See backpressure.h.
#include "common/store/backpressure.h"

#include "common/base/clock.h"
#include "common/store/files/disk_space.h"
#include "common/store/internal.h"

enum {
  WORTH_WAITING = 1 << 20, // the size of all WALs from which their release is awaited
  RELEASE_MS = 3000,
};

// The WAL of a closed file cannot grow, so its checkpoint holds up no write.
static bool checkpoint_lags(const struct store *s) {
  const struct db *d = s->checkpointed;
  return d && d->sql && (d->checkpoint == CHECKPOINT_THROTTLED || d->wal_bytes > db_wal_limit(d));
}

static bool awaits_wal_release(struct store *s, int64_t since_ms) {
  return store_free_bytes(s) < LEAST_FREE_BYTES && s->wal_bytes > WORTH_WAITING && s->gave_back_ms < since_ms &&
         clock_mono_ms() - since_ms < RELEASE_MS;
}

enum store_wait store_why_wait(struct store *s, enum store_work work, int64_t since_ms) {
  if (work == WORK_SNAPSHOT) return policy_defers_commits(s) ? WAIT_COMMIT_DEFERRED : WAIT_NONE;
  if (work == WORK_APPLYING && s->holds) return WAIT_HELD;
  if (work == WORK_APPLYING) return s->maintenance.held && policy_holds(s) ? WAIT_COMMIT_OVERDUE : WAIT_NONE;
  if (work != WORK_CATCHING_UP && awaits_wal_release(s, since_ms)) return WAIT_WAL_RELEASE;
  if (work == WORK_BULK_PROPOSING && s->delays_bulk) return WAIT_BULK_CHECKPOINT;
  return checkpoint_lags(s) ? WAIT_CHECKPOINT_LAGS : WAIT_NONE;
}

bool store_has_many_unsynced(const struct store *s) {
  enum { MANY = 64 };
  size_t n = 0;
  for (const struct db *d = s->all; d; d = d->next) n += d->unsynced || d->fresh || d->txn == DB_WRITE;
  return n > MANY;
}

const char *store_wait_text(enum store_wait why) {
  switch (why) {
  case WAIT_NONE: break;
  case WAIT_HELD:
  case WAIT_COMMIT_OVERDUE:
  case WAIT_COMMIT_DEFERRED: return "the commit of a data file";
  case WAIT_CHECKPOINT_LAGS:
  case WAIT_BULK_CHECKPOINT: return "the checkpoint of a data file";
  case WAIT_WAL_RELEASE: return "free disk space";
  }
  return "the store";
}
