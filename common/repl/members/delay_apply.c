// How a delayed member treats its unapplied entries. See delay.h.
#include "common/base/clock.h"
#include "common/repl/members/delay.h"
#include "common/repl/members/initial_sync.h"
#include "common/repl/repl_internal.h"

enum { READ_ENTRIES = 256, READ_BYTES = 1 << 20 };

// A founding member has no initial sync. Its delay begins when its data has the set's first configuration.
static bool has_stored_config(struct repl *r) {
  if (r->delay.has_stored_config) return true;
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  return r->delay.has_stored_config = config_load(r, a) != NULL;
}

bool delay_defers(struct repl *r, int64_t wall_ms) {
  // A caretaker is Raft's leader without role.leading, so it keeps its delay.
  if (!r->delay.seconds || r->role.leading || clock_wall_ms() >= wall_ms + r->delay.seconds * 1000) return false;
  // The index decides, because replay_target is cleared only after a whole batch of entries.
  return r->apply.index >= r->apply.replay_target && !initial_sync_under_way(r) && has_stored_config(r);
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
