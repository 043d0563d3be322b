#include "common/base/program.h"

static bool combined;

void program_set_combined(void) {
  combined = true;
}

bool program_is_combined(void) {
  return combined;
}
