#include "common/base/invariant.h"

#include <stdlib.h>

#include "common/base/log.h"

void invariant_failed(const char *condition, const char *file, int line) {
  log_event(LOG_FATAL, "ASSERT", "Invariant failure", "expr:s file:s line:d", condition, file, line);
  abort();
}
