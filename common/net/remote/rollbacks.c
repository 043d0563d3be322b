#include "common/net/remote/rollbacks.h"

#include "common/net/remote/realistic.h"

bool rollbacks_enabled;

void rollbacks_imply_realistic(void) {
  if (rollbacks_enabled) realistic_failures = true;
}
