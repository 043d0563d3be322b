// Checks that a member has stored each vote and each log entry before any member relies on it, and that it has stored a
// snapshot before it removes the entries that the snapshot replaces.
//
// A broken promise loses data only if the power fails within the time of one sync, and if the wrong member then wins an
// election. This check needs neither. It remembers the highest term that a member has ever stored at each index, because
// a promise can arrive after the entry was replaced.
#include "tests/simulator/driver/driver.h"

enum { MAX_INDEX = 1 << 14 }; // later entries are not checked

static struct {
  uint64_t snapshot;
  uint32_t terms[MAX_INDEX]; // index 0 has the member's current term
} stored[MAX_MACHINES];

void promises_observe(const struct moment *m) {
  const char *name = m->machine->name;
  unsigned long long index = m->index, term = m->term;
  uint64_t *snapshot = &stored[m->machine->index].snapshot;
  if (m->kind == MOMENT_SNAPSHOT && index > *snapshot) *snapshot = index;
  if (m->kind == MOMENT_CUT && index > *snapshot)
    run_fail("%s has removed entry %llu before storing a snapshot that contains it", name, index);
  if (index >= MAX_INDEX) return;
  uint32_t *highest = &stored[m->machine->index].terms[index];
  if (m->kind == MOMENT_STORED && term > *highest) *highest = (uint32_t)term;
  if (term <= *highest || (index && index <= *snapshot)) return;
  if (m->kind == MOMENT_COUNTED) run_fail("%s counts entry %llu of term %llu as stored too early", name, index, term);
  if (!index) run_fail("%s has promised the term %llu to %s before storing it", name, term, m->peer->name);
  run_fail("%s has acknowledged entry %llu of term %llu to %s before storing it", name, index, term, m->peer->name);
}
