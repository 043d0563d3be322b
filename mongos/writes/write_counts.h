// The counters in metrics.query of a router's serverStatus. They show how updates and deletes were targeted.
#ifndef SHARDLET_MONGOS_WRITE_COUNTS_H
#define SHARDLET_MONGOS_WRITE_COUNTS_H

#include <bson/bson.h>

enum counted_write { COUNTED_UPDATE, COUNTED_DELETE, COUNTED_FIND_AND_MODIFY, COUNTED_WRITES };

enum write_path {
  WRITE_MANY,         // multi: true, or limit: 0
  WRITE_UNSHARDED,    // the collection is not sharded
  WRITE_TARGETED,     // the filter leads to one shard
  WRITE_NON_TARGETED, // the router first searches for the document
  WRITE_BY_ID,        // broadcast by _id, in a retryable write or a transaction
  WRITE_BY_ID_NON_RETRYABLE,
  WRITE_PATHS
};

// Counts one statement. The counters belong to the process and to the event loop's thread.
void write_count(enum counted_write write, enum write_path path);
// Appends the field `query`.
void write_counts_append(bson_t *metrics);

#endif
