#include "common/net/remote/failover_time.h"

#include <sys/param.h>

#include "common/net/remote/realistic.h"

enum {
  MONGODB_ELECTION_TIMEOUT_MS = 10000,
  SELECT_TIMEOUT_MS = 15000,
  FAILOVER_MARGIN_MS = 5000, // the time by which MongoDB's search exceeds its default election timeout
};

int64_t failover_time_ms;
static bool implied;

void failover_time_apply_default(void) {
  if (!realistic_failures || failover_time_ms) return;
  failover_time_ms = MONGODB_ELECTION_TIMEOUT_MS;
  implied = true;
}

bool failover_time_is_implied(void) {
  return implied;
}

int64_t replica_set_search_ms(void) {
  if (!realistic_failures) return SELECT_TIMEOUT_MS + failover_time_ms;
  return MAX(SELECT_TIMEOUT_MS, failover_time_ms + FAILOVER_MARGIN_MS);
}
