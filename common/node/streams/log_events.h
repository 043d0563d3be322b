// An entry of the log as the events of a change stream.
//
// invariant: an event's place depends on its entry alone, not on who watches, so that any member and any stream can go
// on behind it. Nothing that a move or the deletion of a range does is an event, but with showMigrationEvents.
#ifndef SHARDLET_NODE_LOG_EVENTS_H
#define SHARDLET_NODE_LOG_EVENTS_H

#include "common/service/streams/spec.h"
#include "common/store/store.h"

struct log_events {
  struct arena *arena; // of the events
  struct store *store;
  const struct stream_spec *spec;
  const bson_t **list;
  size_t n, cap;
};

// The place of the entry's first change. *late: entries before it may have later places (late_commits.h).
struct stream_place log_events_place(struct arena *a, const struct stream_spec *s, const bson_t *entry, bool *late);
// Adds what the entry says that comes after the stream's start and is watched.
void log_events_add(struct log_events *x, const bson_t *entry);

#endif
