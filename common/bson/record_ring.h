// The most recent records of a process, which are kept only in memory for an observer to fetch. No function yields.
//
// Each record gets an ascending number `n`, and its monotonic time `mono` in milliseconds. A record never changes. If
// records repeat, the ring keeps the first two and the newest, so that a long outage does not overwrite its own cause.
#ifndef SHARDLET_BSON_RECORD_RING_H
#define SHARDLET_BSON_RECORD_RING_H

#include <bson/bson.h>

enum {
  RING_RECORDS = 256,
  RING_REPEAT_MS = 30000, // a record with the same key is a repetition if it follows within this time
};

// A ring starts as zero.
struct record_ring {
  struct ring_record *records; // oldest first
  size_t n, capacity;
  int64_t last_number, last_overwritten;
  char run[17]; // identifies the ring among those of all processes; empty until its first use
};

// Adds a copy of `fields`. Records with the same `key` count as repetitions, unless it is 0. A repetition gets the field
// `count`, which is the number of occurrences so far. `now_us` is the time of clock_mono_us().
void record_ring_add(struct record_ring *ring, int64_t now_us, uint64_t key, const bson_t *fields);
// Answers the request {run, after} by appending {run, mono, records, gap?}. `records` has those whose number is above
// `after`, or all of them if `run` names another ring. `gap` is true if requested records have been overwritten.
void record_ring_reply(struct record_ring *ring, int64_t now_us, const bson_t *request, bson_t *reply);
void record_ring_free(struct record_ring *ring);

// Converts microseconds to the unit of all times in records.
static inline double record_ms(int64_t us) {
  return (double)us / 1000;
}

// Appends a timestamp as [seconds, increment], which needs no extended JSON.
void record_append_ts(bson_t *to, uint64_t ts);

#endif
