// Decodes any bytes as a compressed column of a time series bucket. A decoded column must be a valid document.
#include <stdlib.h>

#include "common/bson/column.h"
#include "common/bson/doc.h"

enum { MAX_ROWS = 1000, MAX_BYTES = 1 << 20, MAX_STEPS = 100000 };

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
  struct column_limits limits = {.rows = MAX_ROWS, .bytes = MAX_BYTES, .steps = MAX_STEPS};
  struct error err = {0};
  bson_t values = BSON_INITIALIZER;
  bool ok = column_decode(data, size, &limits, &values, &err);
  if (ok ? !doc_validate(bson_get_data(&values), values.len, NULL) : !err.code) abort();
  bson_destroy(&values);
  return 0;
}
