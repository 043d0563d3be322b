// Reads the input as the prelude of a mongodump archive, and then as the documents of its first collection.
#include "tests/fuzz/plan_input.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
  static const char start[] = "\x6d\xe2\x99\x81\5\0\0\0\0";
#define NAMESPACE "\x21\0\0\0\2db\0\2\0\0\0d\0\2collection\0\2\0\0\0c\0\0"
  static const char prelude[] = "\x6d\xe2\x99\x81\5\0\0\0\0" NAMESPACE "\xff\xff\xff\xff" NAMESPACE;
  analyze_input(true, start, sizeof start - 1, data, size);
  analyze_input(true, prelude, sizeof prelude - 1, data, size);
  return 0;
}
