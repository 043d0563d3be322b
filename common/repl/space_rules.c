#include "common/repl/space_rules.h"

#include "common/store/files/disk_space.h"

enum { TAKEOVER_MARGIN_BYTES = 8 << 20 };

enum space_level space_level_of(uint64_t free_bytes) {
  if (free_bytes < DELETE_FREE_BYTES) return SPACE_FOR_DROPS;
  if (free_bytes < LEAST_FREE_BYTES) return SPACE_FOR_DELETES;
  return free_bytes < LEAST_FREE_BYTES + TAKEOVER_MARGIN_BYTES ? SPACE_FOR_WRITES : SPACE_FOR_TAKEOVER;
}

static bool lacks_quorum(const struct voter_space *voters, size_t n, enum space_level needed, bool with_arbiters) {
  size_t all = 0, reachable = 0, with_space = 0;
  for (const struct voter_space *v = voters; v < voters + n; v++) {
    if (v->arbiter && !with_arbiters) continue;
    all++;
    reachable += v->reachable;
    with_space += v->reachable && v->level >= needed;
  }
  size_t quorum = all < n / 2 + 1 ? all : n / 2 + 1;
  return reachable >= quorum && with_space < quorum;
}

bool space_lacks_majority(const struct voter_space *voters, size_t n, enum space_level needed) {
  return lacks_quorum(voters, n, needed, true) || lacks_quorum(voters, n, needed, false);
}

bool space_favors_transfer(const struct voter_space *voters, size_t n, enum space_level own) {
  return own < SPACE_FOR_WRITES && !space_lacks_majority(voters, n, own + 1);
}
