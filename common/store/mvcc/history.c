// The history is a list of segments to which records are appended. When it is full, the oldest segment is discarded,
// and its memory is reused for the newest.
#include "common/store/mvcc/history.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/memory.h"
#include "common/base/buf.h"
#include "common/base/memory_shares.h"
#include "common/base/tunables.h"

enum { SEGMENT = 1 << 20, MIN_SEGMENTS = 32, NEEDED_FACTOR = 4, MARKS = 128, MARK_BYTES = SEGMENT / MARKS };
enum { INDEX_BYTES_OF_RECORD = 128 }; // the memory for indexing a record in a shared part, without any keys

// A position at which a reader can start. A view of a recent time would otherwise examine a whole segment.
struct history_mark {
  size_t at;
  uint64_t last_ts; // the highest time of the records before `at`
};

struct history_segment {
  size_t used, cap, records;
  uint64_t last_ts; // the highest time of its records
  size_t n_marks;
  struct history_mark marks[MARKS];
  alignas(8) uint8_t data[];
};

static size_t record_size(const struct old_version *o) {
  return sizeof *o + ((o->len + 7U) & ~7U);
}

void history_free(struct history *h) {
  for (size_t i = 0; i < h->n; i++) free(h->list[i]);
  free(h->list);
  for (struct history_reader *r = h->readers; r; r = r->next) r->lost = true;
  h->list = NULL;
  h->first += h->n;
  h->n = h->cap = h->bytes = h->records = 0;
}

void history_begin(struct history *h, uint64_t since) {
  history_free(h);
  h->since = since;
  h->on = true;
}

static bool is_needed(const struct history *h) { // Returns true if a reader still needs the oldest segment.
  for (const struct history_reader *r = h->readers; r; r = r->next)
    if (!r->lost && r->from.segment <= h->first) return true;
  return false;
}

static struct history_segment *take_oldest(struct history *h) {
  struct history_segment *s = h->list[0];
  for (struct history_reader *r = h->readers; r; r = r->next) r->lost = r->lost || r->from.segment <= h->first;
  if (s->last_ts > h->since) h->since = s->last_ts;
  memmove(h->list, h->list + 1, --h->n * sizeof(struct history_segment *));
  h->first++;
  h->bytes -= s->cap;
  h->records -= s->records;
  return s;
}

void history_halve(struct history *h) {
  for (size_t kept = h->n / 2; h->n > kept;) free(take_oldest(h));
}

size_t history_index_limit(void) {
  return 2 * memory_for_buffer(8 * (size_t)tunables.history_bytes);
}

static struct history_segment *add_segment(struct history *h, size_t need) {
  size_t limit = (size_t)tunables.history_bytes, usual = BSON_MIN(memory_for_buffer(limit), limit);
  size_t cap = BSON_MAX(need, limit / MIN_SEGMENTS);
  struct history_segment *s = NULL;
  while (h->n && (h->bytes + cap > usual * (is_needed(h) ? NEEDED_FACTOR : 1) ||
                  h->records * INDEX_BYTES_OF_RECORD > history_index_limit())) {
    free(s);
    s = take_oldest(h);
  }
  if (s && s->cap < need) {
    free(s);
    s = NULL;
  }
  if (!s) {
    s = malloc(sizeof *s + cap);
    if (!s) memory_exhausted(sizeof *s + cap);
    s->cap = cap;
  }
  s->used = s->n_marks = s->records = 0;
  s->last_ts = 0;
  h->bytes += s->cap;
  ARRAY_PUSH(h->list, h->n, h->cap, s);
  return s;
}

void history_add(struct history *h, uint64_t ts, uint32_t collection, int64_t rid, const bson_t *old) {
  struct old_version o = {
      .ts = ts, .prepared_at = h->prepared_at, .rid = rid, .collection = collection, .len = old ? old->len : 0};
  size_t size = record_size(&o);
  struct history_segment *s = h->n ? h->list[h->n - 1] : NULL;
  if (!s || s->cap - s->used < size) s = add_segment(h, size);
  if (s->n_marks < MARKS && s->used >= (s->n_marks + 1) * MARK_BYTES)
    s->marks[s->n_marks++] = (struct history_mark){.at = s->used, .last_ts = s->last_ts};
  memcpy(s->data + s->used, &o, sizeof o);
  if (old) memcpy(s->data + s->used + sizeof o, bson_get_data(old), old->len);
  s->used += size;
  s->records++;
  h->records++;
  if (ts > s->last_ts) s->last_ts = ts;
}

void history_trim(struct history *h, uint64_t ts) {
  uint64_t window = (uint64_t)HISTORY_SECONDS << 32;
  if (h->kept) ts = BSON_MIN(ts, h->kept > window ? h->kept - window : 0);
  while (h->n && h->list[0]->last_ts < ts && !is_needed(h)) free(take_oldest(h));
}

static struct history_place end_of(const struct history *h) {
  if (!h->n) return (struct history_place){.segment = h->first};
  return (struct history_place){.segment = h->first + h->n - 1, .at = h->list[h->n - 1]->used};
}

// Returns an offset before which the segment has no record that is later than `ts`.
static size_t start_after(const struct history_segment *s, uint64_t ts) {
  size_t n = s->n_marks;
  while (n && s->marks[n - 1].last_ts > ts) n--;
  return n ? s->marks[n - 1].at : 0;
}

// Times ascend from segment to segment, except for the commits of prepared transactions. A reader therefore starts in
// the first segment with a later record, and it must examine all following ones.
struct history_place history_place_after(const struct history *h, uint64_t ts) {
  for (size_t i = 0; i < h->n; i++)
    if (h->list[i]->last_ts > ts)
      return (struct history_place){.segment = h->first + i, .at = start_after(h->list[i], ts)};
  return end_of(h);
}

bool history_open(struct history *h, uint64_t ts, struct history_reader *r) {
  if (!h->on || (ts && ts < h->since)) return false;
  *r = (struct history_reader){.from = ts ? history_place_after(h, ts) : end_of(h)};
  r->next = h->readers;
  if (r->next) r->next->prev = r;
  h->readers = r;
  return true;
}

void history_close(struct history *h, struct history_reader *r) {
  if (h->readers != r && !r->prev) return;
  if (r->next) r->next->prev = r->prev;
  if (r->prev)
    r->prev->next = r->next;
  else
    h->readers = r->next;
  r->next = r->prev = NULL;
}

const struct old_version *history_next(const struct history *h, struct history_place *at) {
  while (at->segment < h->first + h->n) {
    const struct history_segment *s = h->list[at->segment - h->first];
    if (at->at < s->used) {
      const struct old_version *o = (const struct old_version *)(s->data + at->at);
      at->at += record_size(o);
      return o;
    }
    if (at->segment + 1 == h->first + h->n) break; // Stay in the newest segment, because it may receive more records.
    *at = (struct history_place){.segment = at->segment + 1};
  }
  return NULL;
}
