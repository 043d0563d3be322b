// Arbiters.
//
// Raft needs the log on every voter, so an arbiter is a secondary with priority 0 that stores the data and hides it. Its
// internal state is SECONDARY, and only the replies to clients say ARBITER. It counts for every commit, but not for a
// client's write concern. No function here yields.
#ifndef SHARDLET_REPL_ARBITER_H
#define SHARDLET_REPL_ARBITER_H

#include "common/repl/repl.h"

// The field of hello that is present, and false, if arbiter_lowers_default() is true.
#define IMPLICIT_MAJORITY_FIELD "isImplicitDefaultMajorityWC"

struct vote_counts { // of Raft's current voters
  int32_t voters, majority;
  int32_t writable;       // the voters that are not arbiters
  int32_t write_majority; // the number of writable voters that w: "majority" requires
};

bool repl_is_arbiter(const struct repl *r);
bool arbiter_is_at(const struct repl *r, const char *host);
struct vote_counts arbiter_count_votes(const struct repl *r);
// Returns true if MongoDB's implicit default write concern is w: 1 for this configuration, which may be NULL or not yet
// validated.
bool arbiter_lowers_default(const bson_t *config);
// Fails with NewReplicaSetConfigurationIncompatible if `next` is a set of a primary, an electable secondary and an arbiter,
// while the writable voters of `old` are no majority. MongoDB rejects that step, because its arbiter could elect a
// secondary that lacks majority writes. It is safe here. `next` need not be validated.
[[nodiscard]] bool arbiter_check_step(const bson_t *old, const bson_t *next, struct error *err);
// Updates r->members from r->config.
void arbiter_follow_config(struct repl *r);

#endif
