#include "common/base/strict.h"

static bool strict;
static int64_t latest_stamp;

bool strict_mode(void) {
  return strict;
}

void strict_mode_set(bool on) {
  strict = on;
}

void strict_mode_adopt(int64_t stamp) {
  if (stamp <= latest_stamp) return;
  latest_stamp = stamp;
  strict_mode_set(stamp % 2 == 1);
}

int64_t strict_mode_stamp(void) {
  return latest_stamp;
}
