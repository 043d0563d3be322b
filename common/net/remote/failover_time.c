#include "common/net/remote/failover_time.h"

#include "common/net/remote/realistic.h"

enum { MONGODB_ELECTION_TIMEOUT_MS = 10000 };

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
