// The checks with which addShard decides whether a replica set may become a shard. They are pure functions of the
// request and of the set's `hello` reply.
#ifndef SHARDLET_CONFIGSVR_SHARD_CHECK_H
#define SHARDLET_CONFIGSVR_SHARD_CHECK_H

#include "common/base/arena.h"
#include "common/base/error.h"

struct shard_candidate {
  const char *text;      // the connection string from the request
  const char *given_set; // the set name in `text`; NULL if it has only hosts
  const char **hosts;    // the hosts in `text`
  size_t n_hosts;
  const char *primary; // the host that has replied
  // shard_candidate_check() sets these fields:
  const char *set_name;
  const char *host_string; // "<set>/<all its hosts>"
};

[[nodiscard]] bool shard_candidate_parse(struct arena *a, const char *text, struct shard_candidate *out,
                                         struct error *err);
// Sets MongoDB's error for a set of which no host has replied, and returns false. `why` is the error of the last host.
[[nodiscard]] bool shard_candidate_unreachable(const struct shard_candidate *c, const char *own_host,
                                               const struct error *why, struct error *err);
// Checks the candidate against its primary's `hello` reply. The errors have MongoDB's codes and messages.
[[nodiscard]] bool shard_candidate_check(struct arena *a, struct shard_candidate *c, const bson_t *hello,
                                         struct error *err);
// Both functions compare the candidate with a registered shard's connection string. The first returns true if they
// share the set name or a host, and the second if they are the same replica set.
bool shard_candidate_overlaps(struct arena *a, const struct shard_candidate *c, const char *host_string);
bool shard_candidate_is_set(struct arena *a, const struct shard_candidate *c, const char *host_string);
// Removes the arbiters that a member's hello lists from the candidate's hosts.
void shard_candidate_omit_arbiters(struct shard_candidate *c, const bson_t *hello);

#endif
