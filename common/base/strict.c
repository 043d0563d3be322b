#include "common/base/strict.h"

static bool strict;

bool strict_mode(void) {
  return strict;
}

void strict_mode_set(bool on) {
  strict = on;
}
