// The cluster's logical clock, gossiped on every message as $clusterTime {clusterTime, signature}.
#ifndef SHARDLET_NET_CLUSTER_TIME_H
#define SHARDLET_NET_CLUSTER_TIME_H

#include <bson/bson.h>
#include <stdint.h>

struct cluster_clock {
  uint64_t time;
}; // a BSON timestamp, seconds in the upper half

// Advances the clock. It never goes back, and never more than a year ahead of the wall clock.
void cluster_clock_advance(struct cluster_clock *c, uint64_t ts);
// Advances the clock to the document's $clusterTime, if it has one.
void cluster_clock_read(struct cluster_clock *c, const bson_t *doc);
void cluster_clock_append(const struct cluster_clock *c, bson_t *doc);
// Returns the timestamp for the next log entry. It is later than all earlier ones, and not before the wall clock.
uint64_t cluster_clock_tick(struct cluster_clock *c);

#endif
