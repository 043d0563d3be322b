// The finding `stale-read`. A write and the read that follows it may reach different daemons, so each daemon only logs
// them, and the report compares the logs. No function here yields.
//
// The report compares only the client (clients.h), the collection and the order by the wall clock. It does not matter
// which document was read, how much later, or whether the result was old.
//
// A read counts if a secondary has served it, or if its preference is secondary, secondaryPreferred or nearest. On a
// router, only the preference decides. Change streams, tailable cursors, reads in transactions, and reads with
// atClusterTime or the comment "shardlet:allow" do not count. Neither do reads on a direct connection to a primary. A
// connection is taken for direct if no other member has had a handshake from the same program.
//
// A set of one member gets the finding too, because the same read would reach a secondary in production. Such a set
// cannot recognize direct connections, and the report does not list the finding as a cause of a failed suite.
//
// The client's last write that changed a document in the collection decides. A transaction's writes count at its
// commit. $out and $merge do not count, and a member does not resolve views.
//
//   The last write                                          Result
//   came from the application                               a finding, or a suspect if a test file sent the read
//   came from a test file                                   a suspect, because production may have no such write
//   had a numeric w above 1 that all members satisfied      nothing
//   dropped the collection or its database                  nothing
//   is covered by the read's afterClusterTime               nothing
//   came from another session, while the read's causal      nothing, because the sessions may serve different users
//     session has also written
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
// Returns the number of logged writes and reads. It grows whenever a further stale read becomes possible.
size_t stale_reads_entries(const struct records *all);

#endif
