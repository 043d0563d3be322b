// Reads the input as a .bson file of `shardlet plan --dump`, and then as a file of any format.
#include "tests/fuzz/plan_input.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
  static const char first[] = "\x0c\0\0\0\x10"
                              "a\0\1\0\0\0"; // {a: 1}
  analyze_input(true, first, sizeof first, data, size);
  analyze_input(true, "", 0, data, size);
  return 0;
}
