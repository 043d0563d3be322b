#include "deploy/cli/plan/input/periods.h"

#include <endian.h>
#include <string.h>

enum {
  SLOW_MS = 10,          // the entries of a run that ends a fair period take at least this long
  FAST_FOR_A_SAMPLE = 5, // a few stray entries must not count as a sample
  FIRST_RUN = 10,
  MAX_DOUBLINGS = 6,
  MAX_HELD_BYTES = 2 << 20,
};

static void release(struct periods *p, bool is_fair) {
  bson_t entry;
  for (size_t at = 0; at < p->held.len; at += entry.len) {
    uint32_t len;
    memcpy(&len, p->held.data + at, sizeof len);
    doc_view(&entry, p->held.data + at, le32toh(len));
    p->take(p->ctx, &entry, is_fair);
  }
  buf_clear(&p->held);
  p->fast = p->slow_run = 0;
}

void periods_flush(struct periods *p) {
  release(p, p->current == PERIOD_FAIR || (p->current == PERIOD_UNKNOWN && p->fast));
}

void periods_start(struct periods *p, int64_t threshold_ms) {
  periods_flush(p);
  p->current = threshold_ms < 0 ? PERIOD_UNKNOWN : threshold_ms ? PERIOD_SLOW : PERIOD_STATED_FAIR;
  p->threshold_ms = BSON_MAX(threshold_ms, 0);
  p->interruptions = 0;
}

static bool is_fast(const struct periods *p, int64_t ms) {
  return ms < (p->current == PERIOD_FAIR ? SLOW_MS : FAST_MS) && (!p->threshold_ms || ms < p->threshold_ms);
}

bool periods_is_fair(const struct periods *p) {
  return p->current == PERIOD_FAIR || p->current == PERIOD_STATED_FAIR;
}

bool periods_continues(const struct periods *p, int64_t ms) {
  if (p->current == PERIOD_STATED_FAIR) return true;
  return !p->held.len && p->current == (is_fast(p, ms) ? PERIOD_FAIR : PERIOD_SLOW);
}

void periods_add(struct periods *p, const bson_t *entry, int64_t ms, bool can_start_sample) {
  bool fast = is_fast(p, ms) && (can_start_sample || p->current == PERIOD_FAIR);
  buf_add(&p->held, bson_get_data(entry), entry->len);
  p->fast += fast;
  p->slow_run = fast ? 0 : p->slow_run + 1;
  if (fast && (p->current == PERIOD_FAIR || p->fast == FAST_FOR_A_SAMPLE)) {
    release(p, true);
    p->current = PERIOD_FAIR;
  } else if (p->slow_run >= FIRST_RUN << p->interruptions) {
    // A workload that is mostly slow has such runs by chance, so each interruption doubles the required length.
    release(p, false);
    p->interruptions += p->current == PERIOD_FAIR && p->interruptions < MAX_DOUBLINGS;
    p->current = PERIOD_SLOW;
  } else if (p->held.len > MAX_HELD_BYTES) {
    int slow_run = p->slow_run;
    periods_flush(p);
    p->slow_run = slow_run;
  }
}
