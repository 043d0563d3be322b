// See commit_policy.h.
#include "common/store/files/commit_policy.h"

#include <fcntl.h>
#include <malloc.h>
#include <unistd.h>

#include "common/base/clock.h"
#include "common/base/durability.h"
#include "common/base/log.h"
#include "common/base/memory.h"
#include "common/base/memory_shares.h"
#include "common/base/tunables.h"
#include "common/store/files/page_cache.h"
#include "common/store/files/read_ahead.h"
#include "common/store/internal.h"

enum {
  CLEAN_CACHE_BYTES = 64 << 20,
  MOST_CACHE_BYTES = 1 << 30,
  IDLE_CACHE_BYTES = 2 << 20,
  // The following three are percentages of tunables.replay_us.
  NEARLY_DUE = 88,         // a snapshot may take the place of the next commit
  OVERDUE = 120,           // entries wait if the tick cannot commit because it waits for the disk
  MOST_REPLAY = 150,       // the transaction is committed without a tick
  INTERACTIVE_WRITES = 32, // single writes during one transaction
  INTERACTIVE_BYTES = 48 << 20,
  WAL_COMMITS = 4,          // a checkpoint copies a page once, however many of these commits have written it
  MOST_WAL_BYTES = 1 << 30, // recovery reads the whole WAL
  PASS_BYTES = 64 << 20,    // the limit on the pages that a bulk load may dirty during one checkpoint pass
  SPILL_PAGES = 32,
  WINDOW_MS = 10000,
  QUIET_ACCESSES = 10000, // in one window; background tasks stay below this
  QUIET_WINDOWS = 8,      // longer than old versions of documents are kept
};

static size_t smaller(size_t a, size_t b) {
  return a < b ? a : b;
}

static void adapt_to_disk(struct store *s) {
  s->policy.disk_share = store_free_bytes(s) / 16;
}

static size_t deferrable_bytes(const struct store *s) {
  return smaller(s->limits.defer_until, s->policy.disk_share);
}

static void adapt_to_cache(struct store *s) {
  size_t total = page_cache_stats().limit;
  s->policy.cache_limit = total;
  s->limits.defer_until = total / 4 * 3;
  s->limits.pending_cost = smaller(total / 2, (size_t)tunables.pending_cost);
}

void policy_start(struct store *s, size_t cache_bytes) {
  size_t clean = cache_bytes, total = cache_bytes;
  if (!cache_bytes) {
    // The share is small because a cluster on one machine has many members.
    size_t memory = memory_of_process();
    clean = memory_for_buffer(CLEAN_CACHE_BYTES);
    total = memory / 16 > clean ? smaller(memory / 16, MOST_CACHE_BYTES) : clean;
  }
  page_cache_set_limits(clean, total);
  s->limits.pending_from = (size_t)tunables.pending_from_bytes;
  adapt_to_cache(s);
  adapt_to_disk(s);
}

// --- commits ---

void policy_transaction_begins(const struct store *s, struct db *d) {
  d->began_apply_us = s->policy.apply_us;
  d->began_single_writes = s->policy.single_writes;
}

// The estimate of dirty bytes is far too high for keys that arrive almost in order, so the cache must confirm it.
static bool is_amplified(const struct db *d) {
  return smaller(d->dirty_bytes, page_cache_stats().pinned_pages * DB_PAGE) > 2 * d->entry_bytes;
}

static bool is_interactive(const struct store *s, const struct db *d) {
  return s->policy.single_writes - d->began_single_writes >= INTERACTIVE_WRITES;
}

static int64_t replay_us(const struct store *s, const struct db *d) {
  // A restart first computes the pending index rows, so they take up to half of the time that a replay may need.
  int64_t cost = (int64_t)smaller(pending_rows_cost(), (size_t)tunables.pending_cost);
  int64_t pending_us = cost * (tunables.replay_us / 2) / tunables.pending_cost;
  return s->policy.apply_us - d->began_apply_us + pending_us;
}

static bool replay_reaches(const struct store *s, const struct db *d, int percent) {
  return replay_us(s, d) >= tunables.replay_us * percent / 100;
}

// Writes some dirty pages to the WAL. Returns false if none was left.
static bool spill_some(struct db *d) {
  size_t pinned = page_cache_stats().pinned_pages;
  page_cache_force_spills(true);
  for (int i = 0; i < SPILL_PAGES; i++) db_access_page(d);
  page_cache_force_spills(false);
  return page_cache_stats().pinned_pages < pinned;
}

// Commits while an entry is being applied, when no fiber may run. If the entry is a long one, its pauses continue.
static void commit_in_entry(struct store *s, struct db *d) {
  if (s->pause && d->commit_mode == COMMIT_DEFERRED) {
    db_prepare_commit(d);
    while (spill_some(d)) s->pause(s->pause_ctx);
  }
  db_commit(d);
}

void policy_entry_applied(struct store *s, struct db *d) {
  size_t most = deferrable_bytes(s);
  d->entry_bytes += s->policy.entry_bytes;
  d->written = true;
  if (is_interactive(s, d)) d->bulk_load = false;
  if (most > d->limits->commit_dirty && d->dirty_bytes >= d->limits->defer_from && is_amplified(d)) {
    d->commit_mode = COMMIT_DEFERRED;
    s->policy.defers = true;
  }
  if (d->dirty_bytes < d->limits->commit_dirty) return;
  if (d->commit_mode != COMMIT_DEFERRED || d->dirty_bytes >= 2 * most || replay_reaches(s, d, MOST_REPLAY))
    commit_in_entry(s, d);
}

static bool is_due(const struct store *s, const struct db *d, int64_t now_ms) {
  if (is_interactive(s, d) && (d->dirty_bytes >= INTERACTIVE_BYTES || now_ms - d->written_ms >= tunables.commit_ms))
    return true;
  return replay_us(s, d) >= tunables.replay_us || (!is_amplified(d) && d->dirty_bytes >= d->limits->commit_dirty) ||
         now_ms - d->since_ms >= tunables.idle_ms;
}

struct db *policy_next_due(struct store *s, int64_t now_ms) {
  struct db *largest = NULL, *due = NULL;
  size_t bytes = 0;
  adapt_to_disk(s);
  for (struct db *d = s->awake; d; d = d->next_awake) {
    if (d->written) d->written_ms = now_ms;
    d->written = false;
    if (d->commit_mode != COMMIT_DEFERRED || !db_has_transaction(d)) continue;
    s->policy.deferred_ms = now_ms;
    bytes += d->dirty_bytes;
    if (!largest || d->dirty_bytes > largest->dirty_bytes) largest = d;
    if (is_due(s, d, now_ms) && (!due || d->since_ms < due->since_ms)) due = d;
  }
  s->policy.defers = largest != NULL;
  return due ? due : bytes >= deferrable_bytes(s) ? largest : NULL;
}

// If a page changes after it was spilled, the commit must compute the checksums of the WAL again, in one step. Entries
// are therefore held, and the table `meta` is written first.
static void spill_all(struct operation *op, struct store *s, struct db *d) {
  struct error err;
  bool held = s->holds;
  s->holds = true;
  db_prepare_commit(d);
  while (db_has_transaction(d) && d->prepared && spill_some(d) && op_yield_if_due(op, &err)) scans_save_all(s);
  s->holds = held;
}

// Starts to write a WAL to the disk without waiting, so that the next checkpoint has little left to sync.
static void start_writeback(void *path) {
  int fd = file_open_wal(path);
  if (fd < 0) return;
  (void)sync_file_range(fd, 0, 0, SYNC_FILE_RANGE_WRITE);
  (void)close(fd);
}

void policy_start_writeback(struct operation *op, struct db *d) {
  if (sync_files && d->sql && d->bulk_load && d->wal_bytes) op_run_in_pool(op, start_writeback, d->path);
}

void policy_commit(struct operation *op, struct store *s, struct db *d) {
  scans_save_all(s);
  if (db_has_transaction(d) && d->commit_mode == COMMIT_DEFERRED) {
    int64_t start = clock_mono_ms(), replay_ms = replay_us(s, d) / 1000, bytes = (int64_t)d->dirty_bytes;
    if (d->checkpoint == CHECKPOINT_NONE) d->bulk_load = !is_interactive(s, d);
    size_t wanted = d->bulk_load ? smaller(WAL_COMMITS * d->dirty_bytes, MOST_WAL_BYTES) : 0;
    if (wanted > d->wal_allowance) db_allow_wal(d, smaller(wanted, store_free_bytes(s) / 8));
    spill_all(op, s, d);
    scans_save_all(s);
    log_debug("STORAGE", "Committing a deferred transaction", "path:s dirtyBytes:l applyMillis:l millis:l", d->path,
              bytes, replay_ms, clock_mono_ms() - start);
  }
  if (db_has_transaction(d)) db_commit(d);
}

bool policy_defers_commits(const struct store *s) {
  for (const struct db *d = s->awake; d; d = d->next_awake) {
    if (d->commit_mode == COMMIT_DEFERRED && !is_interactive(s, d) && !replay_reaches(s, d, NEARLY_DUE)) return true;
  }
  return false;
}

static bool must_not_grow(const struct store *s, const struct db *d) {
  return d->commit_mode == COMMIT_DEFERRED &&
         (replay_reaches(s, d, OVERDUE) ||
          (d->checkpoint != CHECKPOINT_NONE && d->bulk_load && d->dirty_bytes > PASS_BYTES));
}

// This function runs for each entry, so it visits the files only during a load.
bool policy_holds(const struct store *s) {
  for (const struct db *d = s->policy.defers ? s->awake : NULL; d; d = d->next_awake)
    if (must_not_grow(s, d)) return true;
  return false;
}

size_t policy_checkpoint_bytes(const struct db *d) {
  return d->limits->checkpoint_wal + (d->bulk_load ? d->wal_allowance : 0);
}

// --- memory ---

static void shrink_cache(struct operation *op, size_t bytes) {
  struct error err;
  while (page_cache_release_slab(bytes) && op_yield_if_due(op, &err)) continue;
}

// An idle member measures nothing, because it has no memory to return.
static void follow_spare_memory(struct operation *op, struct store *s) {
  struct page_cache_stats cache = page_cache_stats();
  if (cache.bytes <= IDLE_CACHE_BYTES && cache.limit == s->policy.cache_limit) return;
  shrink_cache(op, page_cache_adapt());
  if (page_cache_stats().limit != s->policy.cache_limit) adapt_to_cache(s);
}

void policy_release_memory(struct operation *op, struct store *s, int64_t now_ms) {
  struct commit_policy *p = &s->policy;
  follow_spare_memory(op, s);
  if (now_ms - p->window_ms < WINDOW_MS) return;
  size_t accesses = page_cache_stats().accesses;
  bool quiet = accesses - p->window_accesses < QUIET_ACCESSES;
  p->window_ms = now_ms;
  p->window_accesses = accesses;
  bool idle = quiet && now_ms - p->busy_ms >= tunables.idle_ms;
  page_cache_begin_period(idle);
  if (!quiet) {
    size_t clean = page_cache_stats().clean_limit;
    p->busy_ms = now_ms;
    p->quiet_windows_left = QUIET_WINDOWS;
    if (now_ms - p->deferred_ms >= tunables.idle_ms) shrink_cache(op, clean + clean / 2);
    return;
  }
  if (idle) {
    read_ahead_release();
    shrink_cache(op, IDLE_CACHE_BYTES);
  }
  if (!p->quiet_windows_left) return;
  p->quiet_windows_left--;
  (void)malloc_trim(0);
}
