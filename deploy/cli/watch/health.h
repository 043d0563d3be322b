// Puts the verdict on a replica set into words, and decides whether a router can reach the set. No function here yields.
#ifndef SHARDLET_CLI_WATCH_HEALTH_H
#define SHARDLET_CLI_WATCH_HEALTH_H

#include "common/tools/control/health.h"
#include "common/tools/observer/picture.h"

#define CONFIG_SET "config"
#define BLIND_FORMAT "%s reaches no other daemon. Either it is disconnected, or all of them are down."

struct set_verdict set_judge(struct arena *a, const struct picture *p, const char *set);
// Returns true if the set accepts writes with w: "majority". It then has a picture_primary().
bool set_is_writable(const struct picture *p, const char *set);
// Returns the name of a shard, or "the config servers".
const char *set_text(const char *set);
// Joins two strings with a space. Each may be NULL, and the result is NULL if both are.
const char *join_sentences(struct arena *a, const char *first, const char *second);
// Returns the sentences that explain why a set is not writable, and that name its foreign members and full disks.
// Returns NULL if there is nothing to report.
const char *set_condition_text(struct arena *a, const struct set_verdict *v, const char *set);
// Returns the same sentences, followed by those about lost links, old majority reads and cuts from other sets.
const char *set_verdict_text(struct arena *a, const struct set_verdict *v, const char *set);
// Names the cut from `peer`, an element of v->unreached, and its consequence. Returns NULL if the cut has both directions
// and the peer's set describes it.
const char *set_cut_text(struct arena *a, const struct set_verdict *v, const struct roster_daemon *peer);
// Returns an element of the array `sets` of `status --json`. `text` may be NULL.
const bson_t *set_verdict_row(struct arena *a, const struct set_verdict *v, const char *set, const char *text);
// Works like set_verdict_text(), but allows for members that only the observer cannot reach.
const char *set_outage_text(struct arena *a, const struct picture *p, const char *set);

// Returns a clause if a client cut separates the daemon from the writer of `watch --write`, and otherwise NULL.
const char *writer_cut_text(struct arena *a, const struct daemon_state *d);

// The following functions accept the NULL observer of a plain set.
// Returns true if the set has a primary that the router cannot reach, although the router is on the network.
bool router_misses(const struct picture *p, const struct daemon_state *router, const char *set);
// Returns true if the observing router can write to the set.
bool set_is_usable(const struct picture *p, const char *set);
// Returns the number of replica sets that the router may be unable to reach, or SIZE_MAX if it serves no client.
size_t router_handicap(const struct picture *p, const struct daemon_state *router);
// Describes a router's fault, such as "mongos-1 is cut off the network". Returns NULL if it has none.
const char *router_fault_text(struct arena *a, const struct picture *p, const struct daemon_state *router);
// Does the same for the observing router.
const char *observer_fault_text(struct arena *a, const struct picture *p);
// Returns a set of which the observing router reaches only a minority for an unknown reason, or NULL. The router may
// then be on the smaller side of a partition.
const char *observer_minority_set(const struct picture *p);

#endif
