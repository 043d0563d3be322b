#include "common/bson/record_ring.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc_array.h"

enum { KEPT_REPETITIONS = 2 };

struct ring_record {
  int64_t number, time_us, count;
  uint64_t key;
  bson_t *fields;
};

static void remove_record(struct record_ring *ring, struct ring_record *record) {
  bson_destroy(record->fields);
  ring->n--;
  memmove(record, record + 1, (size_t)(ring->records + ring->n - record) * sizeof *record);
}

// Returns the number of earlier occurrences, and removes the last one unless it is among the first.
static int64_t fold(struct record_ring *ring, int64_t now_us, uint64_t key) {
  for (size_t i = ring->n; i-- > 0 && now_us - ring->records[i].time_us < RING_REPEAT_MS * INT64_C(1000);) {
    if (ring->records[i].key != key) continue;
    int64_t count = ring->records[i].count;
    if (count > KEPT_REPETITIONS) remove_record(ring, &ring->records[i]);
    return count;
  }
  return 0;
}

void record_ring_add(struct record_ring *ring, int64_t now_us, uint64_t key, const bson_t *fields) {
  int64_t earlier = key ? fold(ring, now_us, key) : 0;
  if (ring->n == RING_RECORDS) {
    ring->last_overwritten = ring->records[0].number;
    remove_record(ring, ring->records);
  }
  ring->records = array_grow(ring->records, &ring->capacity, ring->n + 1, sizeof *ring->records);
  ring->records[ring->n++] = (struct ring_record){++ring->last_number, now_us, earlier + 1, key, bson_copy(fields)};
}

static void append_record(struct bson_array *list, const struct ring_record *record) {
  bson_t doc;
  bson_array_begin_doc(list, &doc);
  BSON_APPEND_INT64(&doc, "n", record->number);
  BSON_APPEND_DOUBLE(&doc, "mono", record_ms(record->time_us));
  (void)bson_concat(&doc, record->fields);
  if (record->count > 1) BSON_APPEND_INT64(&doc, "count", record->count);
  bson_array_end_doc(list, &doc);
}

void record_ring_reply(struct record_ring *ring, int64_t now_us, const bson_t *request, bson_t *reply) {
  if (!*ring->run) (void)snprintf(ring->run, sizeof ring->run, "%016" PRIx64, random_u64());
  int64_t after = strcmp(doc_str(request, "run", ""), ring->run) ? 0 : BSON_MAX(doc_i64(request, "after", 0), 0);
  BSON_APPEND_UTF8(reply, "run", ring->run);
  BSON_APPEND_DOUBLE(reply, "mono", record_ms(now_us));
  if (after < ring->last_overwritten) BSON_APPEND_BOOL(reply, "gap", true);
  struct bson_array list = BSON_ARRAY_BEGIN(reply, "records");
  for (size_t i = 0; i < ring->n; i++)
    if (ring->records[i].number > after) append_record(&list, &ring->records[i]);
  bson_array_end(reply, &list);
}

void record_ring_free(struct record_ring *ring) {
  for (size_t i = 0; i < ring->n; i++) bson_destroy(ring->records[i].fields);
  free(ring->records);
  *ring = (struct record_ring){0};
}

void record_append_ts(bson_t *to, uint64_t ts) {
  BCON_APPEND(to, "ts", "[", BCON_INT64((int64_t)(ts >> 32)), BCON_INT64((int64_t)(ts & UINT32_MAX)), "]");
}
