#include "common/repl/members/arbiter.h"

#include "common/base/log.h"
#include "common/repl/repl_internal.h"

bool repl_is_arbiter(const struct repl *r) {
  return r->members.arbiter;
}

bool arbiter_is_at(const struct repl *r, const char *host) {
  struct config_member m;
  return r->members.has_arbiter && config_find_member(r->config, host, &m) && m.arbiter;
}

struct vote_counts arbiter_count_votes(const struct repl *r) {
  const struct members *members = consensus_members(r->consensus);
  struct vote_counts counts = {0};
  for (size_t i = 0; i < members->n; i++) {
    if (members->list[i].role != ROLE_VOTER) continue;
    counts.voters++;
    counts.writable += !arbiter_is_at(r, members->list[i].address);
  }
  counts.majority = counts.voters / 2 + 1;
  counts.write_majority = BSON_MIN(counts.majority, counts.writable);
  return counts;
}

static int count_arbiters(const bson_t *config) {
  struct config_walk walk = {0};
  struct config_member m;
  int n = 0;
  while (config_next_member(config, &walk, &m)) n += m.arbiter;
  return n;
}

static int count_voters(const bson_t *config) {
  struct config_walk walk = {0};
  struct config_member m;
  int n = 0;
  while (config_next_member(config, &walk, &m)) n += m.votes != 0;
  return n;
}

bool arbiter_lowers_default(const bson_t *config) {
  int voters = count_voters(config), arbiters = count_arbiters(config);
  return arbiters > 0 && voters - arbiters <= voters / 2 + 1;
}

static bool is_electable_pair_with_arbiter(const bson_t *config) {
  struct config_walk walk = {0};
  struct config_member m;
  while (config_next_member(config, &walk, &m))
    if (!m.votes || (!m.arbiter && m.priority == 0)) return false;
  return count_voters(config) == 3 && count_arbiters(config) == 1;
}

bool arbiter_check_step(const bson_t *old, const bson_t *next, struct error *err) {
  int voters = count_voters(old);
  return voters - count_arbiters(old) > voters / 2 || !is_electable_pair_with_arbiter(next) ||
         error_set(err, ERR_NewReplicaSetConfigurationIncompatible,
                   "The set has only one writable voter beside its arbiter, so a secondary cannot get a vote and a "
                   "priority in one step. Give it the vote with priority 0 first, or use rs.reconfigForPSASet()");
}

void arbiter_follow_config(struct repl *r) {
  r->members.has_arbiter = count_arbiters(r->config) > 0;
  bool arbiter = arbiter_is_at(r, r->self);
  if (arbiter && !r->members.arbiter)
    log_warn("REPL",
             "This member is an arbiter. Unlike MongoDB's arbiters, it stores all data and users of its replica set, "
             "so it needs the disk space and the protection of a secondary",
             NULL);
  r->members.arbiter = arbiter;
}
