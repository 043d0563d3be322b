// Checks that a member has stored each vote and each log entry before another member relies on it.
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
  if (m->index >= MAX_INDEX) return;
  uint64_t *snapshot = &stored[m->machine->index].snapshot;
  uint32_t *term = &stored[m->machine->index].terms[m->index];
  if (m->kind == MOMENT_SNAPSHOT && m->index > *snapshot) *snapshot = m->index;
  if (m->kind == MOMENT_STORED && m->term > *term) *term = (uint32_t)m->term;
  if (m->kind != MOMENT_PROMISE || m->term <= *term) return;
  if (!m->index)
    run_fail("%s has promised the term %llu to %s before storing it", m->machine->name, (unsigned long long)m->term,
             m->peer->name);
  if (m->index > *snapshot)
    run_fail("%s has acknowledged entry %llu of term %llu to %s before storing it", m->machine->name,
             (unsigned long long)m->index, (unsigned long long)m->term, m->peer->name);
}
