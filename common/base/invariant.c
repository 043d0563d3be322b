#include "common/base/invariant.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/log.h"

bool slow_invariants;

__attribute__((constructor)) static void read_environment(void) {
  const char *value = getenv("SHARDLET_SLOW_INVARIANTS");
  if (value && strcmp(value, "1") == 0) slow_invariants = true;
}

void invariant_failed(const char *condition, const char *file, int line) {
  log_event(LOG_FATAL, "ASSERT", "Invariant failure", "expr:s file:s line:d", condition, file, line);
  abort();
}
