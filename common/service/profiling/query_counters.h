// The counters of scans, conflicts, interruptions and stages in serverStatus().metrics. No function here yields.
#ifndef SHARDLET_SERVICE_QUERY_COUNTERS_H
#define SHARDLET_SERVICE_QUERY_COUNTERS_H

#include "common/service/requests/command.h"

struct scan_counts {
  int64_t total, tailable;
};

struct query_counters { // starts as zeros
  struct scan_counts scans, profiler_scans;
  int64_t write_conflicts; // include the waits of writes outside transactions for a locked document
  int64_t multi_updates, multi_deletes;
  int64_t expired, disconnected, too_large; // the commands that have failed for these reasons
  int64_t concern_timeouts;
  struct map *stages; // name -> int64_t; NULL before the first pipeline
};

struct query_counters *dispatcher_counters(struct dispatcher *d); // Returns the counters of a daemon.
void query_counters_free(struct query_counters *c);
// Counts a collection scan that a request has begun.
void query_counters_note_scan(struct query_counters *c, const struct request *r);
// Counts the finished command of a client.
void query_counters_note_command(struct query_counters *c, const struct request *r, const bson_t *reply, bool ok);

// These append the fields of metrics.operation and metrics.queryExecutor.
void query_counters_append_operation(const struct query_counters *c, bool routes, bson_t *operation);
void query_counters_append_scans(const struct query_counters *c, bson_t *executor);
// Appends aggStageCounters, and on a member also query and getLastError.
void query_counters_append_sections(const struct query_counters *c, bool routes, bson_t *metrics);

#endif
