// Reports the events that occur once: migrations, other changes of the catalog, stale versions and chaos.
#ifndef SHARDLET_CLI_WATCH_INCIDENTS_H
#define SHARDLET_CLI_WATCH_INCIDENTS_H

#include "deploy/cli/watch/feed.h"
#include "deploy/cli/watch/output.h"
#include "deploy/cli/watch/report/record.h"

enum { REMEMBERED_INCIDENTS = 4096, HELD_LINES = 8, TRACKED_MIGRATIONS = 64 };

struct incidents {
  const struct feed *feed;
  const struct output *out;
  struct run_record *record; // also receives the migrations and other changes, and may be NULL
  struct output dated;       // internal: `out` with the time of the current incident
  const char *own_database;  // that of --write, whose creation and removal are not reported; NULL = none
  struct {
    uint64_t hash;
    int64_t time_ms;
  } seen[REMEMBERED_INCIDENTS]; // a ring
  size_t n_seen;
  struct held_line {
    char *text;
    struct output dated;
    int64_t count;
  } held[HELD_LINES]; // internal: the lines about stale versions that wait for incidents_flush()
  size_t n_held;
  struct attempts {
    uint64_t hash; // of the namespace and the lower bound
    int count;
  } attempts[TRACKED_MIGRATIONS]; // internal: the starts of the migrations that have not succeeded yet
};

// Prints an event, unless it is no incident, precedes the watch, or was printed before. Does not yield.
void incidents_report(struct incidents *x, const bson_t *event);
// Prints the lines about stale versions since the last call, and counts equal ones. Does not yield.
void incidents_flush(struct incidents *x);

#endif
