// Turns a daemon's records of failovers into the fields of an event, and puts their times on the observer's axis
// (README.md). No function yields.
#ifndef SHARDLET_OBSERVER_HISTORY_EVENTS_H
#define SHARDLET_OBSERVER_HISTORY_EVENTS_H

#include <bson/bson.h>

// The observer's position in the records of one daemon. It starts as zero.
struct history_cursor {
  char run[17];  // identifies the daemon's process
  int64_t after; // the number of the last fetched record
  // The observer's monotonic clock is ahead of the daemon's by an amount between these bounds.
  double least_ahead_ms, most_ahead_ms;
};

// The times of one fetch, in milliseconds.
struct history_fetch {
  double sent_ms, received_ms; // on the observer's monotonic clock
  double origin_ms;            // the position of that clock's zero on the axis
};

// Converts a time of this process's clock_mono_us() to the axis, which counts milliseconds since 1970. The axis follows
// the wall clock only if they differ by more than a second, so that small corrections do not reorder records.
double history_time_ms(int64_t mono_us);
// Describes a fetch that began at `sent_us` of clock_mono_us() and has just ended.
struct history_fetch history_fetch_since(int64_t sent_us);
// Appends {run, after}, which request the records after the cursor.
void history_append_request(const struct history_cursor *cursor, bson_t *request);
// Advances the cursor past a reply of record_ring_reply(), and appends {run, time} to `event`. If the reply has records,
// also appends {offset, error, gap?, records} and returns true.
bool history_take_reply(struct history_cursor *cursor, const bson_t *reply, struct history_fetch fetch, bson_t *event);

#endif
