#include "common/base/strict.h"

static bool strict;
static int64_t latest_stamp;

bool strict_mode(void) {
  return strict;
}

bool *strict_mode_variable(void) {
  return &strict;
}

void strict_mode_adopt(int64_t stamp) {
  if (stamp <= latest_stamp) return;
  latest_stamp = stamp;
  strict = stamp % 2 == 1;
}

int64_t strict_mode_stamp(void) {
  return latest_stamp;
}
