// Conclusions from the picture: whether a replica set can take writes, and whether a router can send them. No function
// here yields.
#ifndef SHARDLET_CLI_WATCH_HEALTH_H
#define SHARDLET_CLI_WATCH_HEALTH_H

#include "common/service/observer/picture.h"

#define CONFIG_SET "config"
#define BLIND_FORMAT "%s reaches no other daemon. Either it is disconnected, or all of them are down."

struct set_health {
  const char *mismatch;               // of its first member that has one, or NULL
  const struct daemon_state *primary; // NULL if there is none
  size_t members, voters, failed_voters;
  bool can_elect;    // a member reaches a majority of the votes
  bool is_writable;  // the primary reaches enough members for w: "majority"
  bool out_of_sight; // the observer reaches no member, and the cause is unknown
};

struct set_health set_health(const struct picture *p, const char *set);
// Returns the name of a shard, or "the config servers".
const char *set_text(const char *set);
// Returns a sentence that explains why the set is not writable.
const char *set_outage_text(struct arena *a, const struct picture *p, const char *set);

// Returns true if the set has a primary that the router cannot reach, although the router is on the network.
bool router_misses(const struct picture *p, const struct daemon_state *router, const char *set);
// Returns true if the observing router can write to the set.
bool set_is_usable(const struct picture *p, const char *set);
// Returns the number of replica sets that the router may be unable to reach, or SIZE_MAX if it serves no client.
size_t router_handicap(const struct picture *p, const struct daemon_state *router);
// Describes the observing router's own fault, such as "mongos-1 is cut off the network". Returns NULL if it has none.
const char *observer_fault_text(struct arena *a, const struct picture *p);

#endif
