#include "common/repl/takeover_backoff.h"

enum { FIRST_PAUSE_MS = 5000, MAX_DOUBLINGS = 7 };

// A new member replaces the one whose pause ends first.
void backoff_note_transfer(struct takeover_backoff *b, uint64_t id, int64_t decided_ms) {
  struct takeover_attempts *slot = b->members;
  for (struct takeover_attempts *a = b->members; a < b->members + BACKOFF_MEMBERS && slot->id != id; a++)
    if (a->id == id || a->next_ms < slot->next_ms) slot = a;
  if (slot->id != id) *slot = (struct takeover_attempts){.id = id};
  slot->next_ms = decided_ms + ((int64_t)FIRST_PAUSE_MS << slot->count);
  slot->count += slot->count < MAX_DOUBLINGS;
}

void backoff_note_primary(struct takeover_backoff *b, uint64_t id) {
  for (struct takeover_attempts *a = b->members; a < b->members + BACKOFF_MEMBERS; a++)
    if (a->id == id) *a = (struct takeover_attempts){0};
}

bool backoff_allows(const struct takeover_backoff *b, uint64_t id, int64_t now_ms) {
  for (const struct takeover_attempts *a = b->members; a < b->members + BACKOFF_MEMBERS; a++)
    if (a->id == id) return now_ms >= a->next_ms;
  return true;
}
