// How a delayed member treats its unapplied entries. See delay.h.
#include "common/base/clock.h"
#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/repl/members/delay.h"
#include "common/repl/members/initial_sync.h"
#include "common/repl/repl_internal.h"
#include "common/service/faults/faults.h"
#include "common/store/files/disk_space.h"

enum {
  READ_ENTRIES = 256,
  READ_BYTES = 1 << 20,
  LEAST_LOG_FACTOR = 8, // times the log between two snapshots, so that a small --oplogSize does not shorten a delay
  RESERVE_BYTES = LEAST_FREE_BYTES + (32 << 20), // delayed entries must not be the reason why a primary rejects writes
  HARMLESS_BYTES = 1 << 20,                      // applying less than this would free no space
  WARNING_PERIOD_MS = 60000,
};

// A founding member has no initial sync. Its delay begins when its data has the set's first configuration.
static bool has_stored_config(struct repl *r) {
  if (r->delay.has_stored_config) return true;
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  return r->delay.has_stored_config = config_load(r, a) != NULL;
}

// Returns false and warns if the unapplied entries exceed the size of the log or half of the spare disk space.
static bool has_room(struct repl *r) {
  uint64_t waiting = raft_log_bytes_after(r->log, r->apply.index), log_bytes, size_limit;
  if (waiting <= HARMLESS_BYTES) return true;
  repl_log_bytes(r, &log_bytes, &size_limit);
  size_limit = BSON_MAX(size_limit, LEAST_LOG_FACTOR * r->retention.log_bytes);
  uint64_t available = store_free_bytes(r->store), space_limit = (available - BSON_MIN(available, RESERVE_BYTES)) / 2;
  if (waiting <= BSON_MIN(size_limit, space_limit)) return true;
  if (loop_now_ms(r->loop) < r->delay.warn_at_ms) return false;
  r->delay.warn_at_ms = loop_now_ms(r->loop) + WARNING_PERIOD_MS;
  log_warn("REPL", "Applying writes before their delay has passed, because too many are waiting",
           "waitingBytes:l availableBytes:l advice:s", (int64_t)waiting, (int64_t)available,
           space_limit < size_limit ? "free some disk space, or shorten the delay"
                                    : "raise --oplogSize, or shorten the delay");
  return false;
}

bool delay_defers(struct repl *r, const struct entry *e) {
  // A caretaker is Raft's leader without role.leading, so it keeps its delay.
  if (!e || e->type != ENTRY_COMMAND || r->role.leading) return false;
  int64_t lag_ms = faults_lag_ms(), delay_ms = BSON_MAX(r->delay.seconds * 1000, lag_ms);
  if (!delay_ms) return false;
  bson_t doc;
  bson_iter_t wall;
  entry_doc(e, &doc);
  if (clock_wall_ms() - (doc_get(&doc, "wall", &wall) ? bson_iter_date_time(&wall) : 0) >= delay_ms) return false;
  // The index decides, because replay_target is cleared only after a whole batch of entries.
  return r->apply.index >= r->apply.replay_target && !initial_sync_under_way(r) && has_stored_config(r) && has_room(r);
}

// Gets the next committed entries after r->delay.scanned. The caller releases them.
static size_t read_unscanned(struct operation *op, struct repl *r, uint64_t committed, struct entry **entries) {
  uint64_t first = r->delay.scanned + 1;
  entries[0] = raft_log_get(r->log, first);
  if (!entries[0])
    return raft_log_read(op, r->log, first, (size_t)BSON_MIN(committed - r->delay.scanned, READ_ENTRIES), READ_BYTES,
                         entries);
  (void)entry_ref(entries[0]);
  return 1;
}

void delay_adopt_configs(struct operation *op, struct repl *r, uint64_t committed) {
  struct entry *entries[READ_ENTRIES];
  r->delay.scanned = BSON_MAX(r->delay.scanned, r->apply.index);
  for (size_t n = 1; n && r->delay.scanned < committed && op_yield_if_due(op, NULL); r->delay.scanned += n) {
    n = read_unscanned(op, r, committed, entries);
    for (size_t i = 0; i < n; i++) {
      if (entries[i]->type == ENTRY_COMMAND) {
        bson_t doc;
        entry_doc(entries[i], &doc);
        config_adopt_early(r, &doc);
      }
      entry_unref(entries[i]);
    }
  }
}
