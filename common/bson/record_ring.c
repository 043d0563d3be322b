#include "common/bson/record_ring.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"

static const struct ring_rules default_rules = {.records = RING_RECORDS, .kept = 2, .repeat_ms = RING_REPEAT_MS};

struct ring_record {
  int64_t number, time_us, count;
  int64_t first_number, first_us; // the number and the time of its first occurrence
  double longest_ms;
  uint64_t key;
  bson_t *fields;
};

static const struct ring_rules *rules_of(const struct record_ring *ring) {
  return ring->rules ? ring->rules : &default_rules;
}

static int64_t omitted_by(const struct record_ring *ring, const struct ring_record *record) {
  return BSON_MAX(record->count - rules_of(ring)->kept - 1, 0);
}

static void remove_record(struct record_ring *ring, struct ring_record *record) {
  bson_destroy(record->fields);
  ring->n--;
  memmove(record, record + 1, (size_t)(ring->records + ring->n - record) * sizeof *record);
}

// Makes `record` continue the last occurrence of its key, and removes that occurrence unless it is among the first.
static void fold(struct record_ring *ring, struct ring_record *record) {
  const struct ring_rules *rules = rules_of(ring);
  int64_t since_us = record->time_us - rules->repeat_ms * 1000;
  for (size_t i = ring->n; i-- > 0 && ring->records[i].time_us > since_us;) {
    struct ring_record *last = &ring->records[i];
    if (last->key != record->key) continue;
    if (rules->has_bursts && last->first_us <= since_us) return;
    record->count += last->count;
    record->first_number = last->first_number;
    record->first_us = last->first_us;
    if (last->count <= rules->kept) return;
    record->longest_ms = BSON_MAX(record->longest_ms, last->longest_ms);
    remove_record(ring, last);
    return;
  }
}

// Chooses the record to evict. Different keys may share a counter, which only makes the choice less fair.
static struct ring_record *oldest_of_most_frequent(struct record_ring *ring) {
  enum { COUNTERS = 4093 };
  uint16_t of_key[COUNTERS] = {}, of_family[COUNTERS] = {};
  struct ring_record *chosen = ring->records, *end = ring->records + ring->n;
  uint32_t highest = 0;
  for (struct ring_record *r = ring->records; r < end; r++) {
    of_key[r->key % COUNTERS]++;
    of_family[(r->key >> 32) % COUNTERS]++;
  }
  for (struct ring_record *r = ring->records; r < end; r++) {
    uint32_t rank = (uint32_t)of_family[(r->key >> 32) % COUNTERS] << 16 | of_key[r->key % COUNTERS];
    if (rank > highest) chosen = r;
    highest = BSON_MAX(highest, rank);
  }
  return chosen;
}

void record_ring_add(struct record_ring *ring, int64_t now_us, uint64_t key, const bson_t *fields) {
  const struct ring_rules *rules = rules_of(ring);
  int64_t number = ++ring->last_number;
  struct ring_record record = {number, now_us, 1, number, now_us, doc_double(fields, "ms", 0), key, bson_copy(fields)};
  if (key) fold(ring, &record);
  if (ring->n == rules->records) {
    struct ring_record *victim = rules->has_bursts ? oldest_of_most_frequent(ring) : ring->records;
    ring->last_overwritten = BSON_MAX(ring->last_overwritten, victim->number);
    ring->evicted += 1 + omitted_by(ring, victim);
    remove_record(ring, victim);
  }
  ARRAY_PUSH(ring->records, ring->n, ring->capacity, record);
}

static void append_record(const struct record_ring *ring, struct bson_array *list, const struct ring_record *record) {
  const struct ring_rules *rules = rules_of(ring);
  bson_t *doc = BSON_ARRAY_BEGIN_DOC(list);
  BSON_APPEND_INT64(doc, "n", record->number);
  BSON_APPEND_DOUBLE(doc, "mono", record_ms(record->time_us));
  (void)bson_concat(doc, record->fields);
  if (!rules->has_bursts && record->count > 1) BSON_APPEND_INT64(doc, "count", record->count);
  if (rules->has_bursts && record->count > rules->kept) BSON_APPEND_INT64(doc, "burst", record->first_number);
  if (rules->has_bursts && omitted_by(ring, record))
    BCON_APPEND(doc, "omitted", BCON_INT64(omitted_by(ring, record)), "longestMs", BCON_DOUBLE(record->longest_ms));
  bson_array_end_doc(list, doc);
}

void record_ring_reply(struct record_ring *ring, int64_t now_us, const bson_t *request, bson_t *reply) {
  if (!*ring->run) (void)snprintf(ring->run, sizeof ring->run, "%016" PRIx64, random_u64());
  int64_t after = strcmp(doc_str(request, "run", ""), ring->run) ? 0 : BSON_MAX(doc_i64(request, "after", 0), 0);
  BSON_APPEND_UTF8(reply, "run", ring->run);
  BSON_APPEND_DOUBLE(reply, "mono", record_ms(now_us));
  if (after < ring->last_overwritten) BSON_APPEND_BOOL(reply, "gap", true);
  struct bson_array list = BSON_ARRAY_BEGIN(reply, "records");
  for (size_t i = 0; i < ring->n; i++)
    if (ring->records[i].number > after) append_record(ring, &list, &ring->records[i]);
  bson_array_end(reply, &list);
}

void record_ring_free(struct record_ring *ring) {
  for (size_t i = 0; i < ring->n; i++) bson_destroy(ring->records[i].fields);
  free(ring->records);
  *ring = (struct record_ring){.rules = ring->rules};
}

void record_append_ts(bson_t *to, uint64_t ts) {
  BCON_APPEND(to, "ts", "[", BCON_INT64((int64_t)(ts >> 32)), BCON_INT64((int64_t)(ts & UINT32_MAX)), "]");
}
