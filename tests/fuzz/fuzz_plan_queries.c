// Reads the input as a file of `shardlet plan --queries`. The first byte selects the start of an entry of some format.
#include "tests/fuzz/plan_input.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
  static const char *const starts[] = {
      "",
      "\x1f\x8b\x08",
      "\xff\xfe",
      "{\"t\":{\"$date\":1},\"id\":51803,\"msg\":\"\",\"attr\":{\"ns\":\"d.c\",\"command\":{\"find\":\"c\",\"filter\":",
      "{\"op\":\"update\",\"ns\":\"d.c\",\"command\":{\"q\":{\"a\":1},\"u\":",
      "{\"ns\":\"d.c\",\"cmdName\":\"aggregate\",\"cmd\":{\"pipeline\":[{\"$match\":{\"a\":1}},",
      "{\"metrics\":{\"execCount\":2},\"key\":{\"queryShape\":{\"cmdNs\":{\"db\":\"d\",\"coll\":\"c\"},\"q\":",
      "{\"collections\":[],\"findings\":[{\"kind\":\"broadcast-read\",\"ns\":\"d.c\",\"count\":1,\"shape\":"};
  if (size == 0) return 0;
  const char *start = starts[data[0] % (sizeof starts / sizeof *starts)];
  analyze_input(false, start, strlen(start), data + 1, size - 1);
  return 0;
}
