// The finding `stale-read`. A write and the read that follows it may reach different daemons, so each daemon only logs
// them, and the report compares the logs. common/node/tools/README.md states the rules. No function here yields.
#ifndef SHARDLET_WORKLOAD_TESTING_STALE_READS_H
#define SHARDLET_WORKLOAD_TESTING_STALE_READS_H

#include "common/tools/tracker/records.h"

enum read_source {
  SOURCE_PRIMARY,   // only a primary could serve the request
  SOURCE_SECONDARY, // a secondary has served it, or could serve it in production
  SOURCE_SELECTED, // the primary has served it, and the driver could have selected a secondary unless it connects directly
};

// The facts about a successful request that depend on the kind of daemon.
struct served_request {
  enum read_source source;
  bool on_secondary;       // a secondary has served the read, or the router may have selected one
  uint64_t operation_time; // not later than the operationTime of the reply
  bool is_on_all_members;  // every member with data has acknowledged the write
};

static inline bool read_mode_allows_lag(enum read_mode mode) {
  return mode != READ_PRIMARY && mode != READ_PRIMARY_PREFERRED;
}

// Returns the number of members that have acknowledged a write, if its concern names a number above 1. Returns 0
// otherwise. `concern` may be NULL.
int64_t acknowledging_members(const bson_t *concern, const bson_t *reply);
// Logs a successful request for which is_from_application() holds. Recording must be on.
void stale_reads_observe(const struct request *r, const bson_t *reply, const struct served_request *served);
// Logs the handshake of an application with a member. Recording must be on.
void stale_reads_note_handshake(const struct request *r);

void stale_reads_export(struct records *all, bson_t *out);
void stale_reads_import(struct records *all, const bson_t *exported);
// Adds the findings to the merged records of a report. Call it only once for those records. Returns whether any
// of the reads may have returned old data in this run, which needs a secondary.
bool stale_reads_judge(struct records *all);

#endif
