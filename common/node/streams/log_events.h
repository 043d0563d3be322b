// Converts a log entry to the events of a change stream.
//
// invariant: an event's place depends only on its entry and not on the stream that reads it, so any stream on any
// member can resume after it. The changes of a migration or a range deletion are events only with showMigrationEvents.
//
// Outside a transaction, an event has the time of its operation (common/store/entry_times.h).
//
// The txnOpIndex of an event is the number of its change in the entry. Entries of different shards may have the same
// time, and a router's stream must not mix the events of a transaction with others. For a router, the higher bits of a
// transaction's txnOpIndex therefore hold a hash of the coordinator's name, followed by a hash of the participant's name.
// In a router's internal transaction, the statement's position replaces the second hash. Stored logs can have whole
// ordered batches in such transactions, and their events must keep the order of the batch and their resume tokens.
// The parts of an entry group count as one entry, which has the time of the first part.
#ifndef SHARDLET_NODE_LOG_EVENTS_H
#define SHARDLET_NODE_LOG_EVENTS_H

#include "common/service/streams/spec.h"
#include "common/store/store.h"

struct log_events {
  struct arena *arena; // holds the events
  struct store *store;
  const struct stream_spec *spec;
  int64_t expired_before_ms; // the entries of earlier wall times count as having no pre-images
  const bson_t **list;
  size_t n, cap;
};

struct entry_place {
  struct stream_place first; // before the entry's events, and after those of all entries that precede it in the stream
  uint64_t last_ts;          // no event of the entry is later
  bool late;                 // earlier entries may have later places (late_commits.h)
};

struct entry_place log_events_place(const struct stream_spec *s, const bson_t *entry);
// Adds the entry's watched events that follow the stream's start and whose times are from `from` to `until`, inclusive.
void log_events_add(struct log_events *x, const bson_t *entry, uint64_t from, uint64_t until);
// Returns the event, or a copy without its images if they have expired since it was added.
const bson_t *log_event_expire_images(const struct log_events *x, const bson_t *event);

#endif
