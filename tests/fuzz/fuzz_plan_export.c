// Reads the input as the rest of a JSON export of `shardlet plan --dump`.
#include "tests/fuzz/plan_input.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
  static const char start[] = "{\"_id\":1,\"a\":{\"$numberLong\":\"2\"}}\n{\"a\":";
  analyze_input(true, start, sizeof start - 1, data, size);
  return 0;
}
